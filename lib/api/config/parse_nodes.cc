// Splits a list of node URIs. Separators may also occur in passwords and socket paths, so the text
// around each one decides whether it ends a URI. The man page states the rules.

#include <algorithm>
#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/config/deployment_uri.h"
#include "api/config/node_entries.h"
#include "api/config/uri.h"
#include "api/messages/connection_string_errors.h"
#include "platform/uv/saved_text.h"
#include "redlock/options.h"
#include "util/text.h"
#include "util/user_input.h"

namespace redlock {
namespace {

using detail::node_entry;
using detail::scheme_prefix;
using detail::try_uri;

constexpr int quote_depth_max = 3;

[[noreturn]] void reject_list(const std::string& what) {
  throw lock_error(failure(errc::invalid_argument, what));
}

std::string reason_of(const lock_error& e) { return std::string(detail::explanation_of(e.why())); }

bool has_any(std::string_view text, std::string_view characters) {
  return text.find_first_of(characters) != text.npos;
}

std::size_t leading_separator(std::string_view text) {
  return text.starts_with(',') || text.starts_with(';') ? 1 : util::leading_blank(text);
}

// A text, cut around its first run of separators at or after `from`.
struct list_cut {
  explicit list_cut(std::string_view text, std::size_t from = 0) {
    while (from < text.size() && leading_separator(text.substr(from)) == 0) ++from;
    std::size_t end = from;
    while (const std::size_t n = leading_separator(text.substr(end))) end += n;
    before = text.substr(0, from);
    gap = text.substr(from, end - from);
    after = text.substr(end);
  }
  std::size_t next() const { return before.size() + gap.size(); }

  std::string_view before, gap, after;
};

// The text up to the next URI with a scheme: the most that one URI can span.
std::string_view until_next_scheme(std::string_view text) {
  for (list_cut cut(text);; cut = list_cut(text, cut.next())) {
    const std::string_view next = cut.after.substr(util::leading_quote(cut.after));
    if (cut.after.empty() || !scheme_prefix(next).empty()) return cut.before;
  }
}

bool states_port(std::string_view uri) {
  const auto node = try_uri(uri);
  return node && node->unix_path.empty() && uri.find(node->name()) != uri.npos;
}

// For a gap that an '@' follows: true if the text before the gap is a whole node, and not the first
// part of a password.
bool is_whole_node(const list_cut& cut) {
  const auto node = try_uri(cut.before);
  if (!node) return false;
  const std::string_view scheme = scheme_prefix(cut.before);
  const std::string_view body = cut.before.substr(scheme.size());
  const std::string_view login = body.substr(0, body.rfind('@') + 1);
  if (!node->password.empty() && !login.empty() && cut.after.starts_with(login)) return true;
  if (!scheme.empty() && !has_any(cut.gap, ",\n")) return false;

  const bool is_ipv4 =
      has_any(node->host, ".") && node->host.find_first_not_of("0123456789.") == body.npos;
  if (login.empty() ? is_ipv4 || body.starts_with('[') || body.starts_with("localhost:")
                    : states_port(body)) {
    return true;
  }
  const bool password_follows = has_any(cut.after.substr(0, cut.after.find('@')), ":");
  return scheme.empty() && (!has_any(body, ":") || password_follows);
}

void check_no_comma(std::string_view login) {
  if (!has_any(login, ",")) return;
  if (has_any(login, "@")) detail::check_no_bus_port(login, login.find('@'));
  reject_list(
      "a comma before '@' is ambiguous: write the comma as %2C if it is part of a user name or "
      "password, or start the next node with redis://");
}

list_cut cut_after_address(std::string_view span) {
  list_cut cut(span);
  while (has_any(cut.after, "@") && !is_whole_node(cut)) {
    cut = list_cut(span, span.find('@', cut.next()));
    check_no_comma(cut.before);
  }
  // A Sentinel group or a cluster is incomplete without a path, a query or a fragment. So a comma
  // before those separates its hosts.
  const std::size_t hosts = std::max(cut.before.rfind('@') + 1, scheme_prefix(span).size());
  while (detail::topology_of(span) != topology::standalone && !cut.after.empty() &&
         has_any(cut.gap, ",") && !has_any(cut.before.substr(hosts), "/?#")) {
    cut = list_cut(span, cut.next());
  }
  return cut;
}

list_cut cut_after_socket(std::string_view span) {
  const std::size_t path = span.find('/', scheme_prefix(span).size());
  if (path == span.npos) return list_cut(span);
  if (has_any(span.substr(0, path), "@")) check_no_comma(span.substr(0, path));
  list_cut cut(span, path);
  while (!cut.after.empty() && !has_any(cut.gap, ",\r\n") &&
         !has_any(cut.before.substr(path), "?") && !states_port(list_cut(cut.after).before)) {
    cut = list_cut(span, cut.next());
  }
  return cut;
}

std::string_view first_uri(std::string_view list) {
  const std::string_view span = until_next_scheme(list);
  const list_cut cut =
      detail::has_socket_scheme(span) ? cut_after_socket(span) : cut_after_address(span);
  const std::string_view uri = cut.before;
  if (util::number_in<unsigned>(uri.substr(uri.starts_with('/') ? 1 : 0)).value_or(0) != 0) {
    reject_list("a number alone is not a node: write host:port or host:port/db");
  }
  if (cut.after.empty()) return uri;
  if (detail::has_password_parameter(uri)) {
    reject_list(
        "the end of the password parameter is ambiguous: percent-encode separators in it (a comma "
        "is %2C), or start the next node with redis://");
  }
  if (!has_any(cut.gap, ",;") &&
      (uri.ends_with("//") || uri.ends_with('@') || uri.ends_with(':'))) {
    reject_list("the URI has white space in it");
  }
  return uri;
}

[[noreturn]] void reject_comment() {
  reject_list(
      "a comment after '#' would be read as a host: put it on a line of its own, outside the list, "
      "or write the '#' as %23 if it is part of a password or path");
}

// Refuses `uri`, which `cut` ends, if a '#' in it may begin a comment whose words would be hosts.
void check_no_comment(std::string_view uri, const endpoint& node, const list_cut& cut) {
  const std::size_t host = uri.rfind('@') + 1;
  // In "redis://a:1# ask ops@example.com", all before the '@' would be a login.
  if (const std::size_t mark = uri.find("# ");
      mark < host && try_uri(util::trim_blanks(uri.substr(0, mark))) && !states_port(uri)) {
    reject_comment();
  }
  const std::size_t mark = uri.find('#', host);
  if (mark == uri.npos || cut.after.empty()) return;
  const bool has_fragment = mark + 1 < uri.size();
  if (has_fragment && node.topology == topology::sentinel) return;  // It may name the group.
  const bool uri_follows = has_any(cut.gap, ",;\n") &&
                           !scheme_prefix(cut.after.substr(util::leading_quote(cut.after))).empty();
  if (!uri_follows || (!has_fragment && node.unix_path.empty())) reject_comment();
}

// The position of the quote that closes the one at the start of `list`. Quotes in a password or
// path, and nested ones, are passed over.
std::size_t closing_quote(std::string_view list) {
  const std::size_t opening = util::leading_quote(list);
  std::size_t found = list.npos;
  for (std::size_t i = opening; i < list.size(); ++i) {
    if (util::leading_quote(list.substr(i)) != opening || (opening == 1 && list[i] != list[0])) {
      continue;
    }
    const std::string_view after = list.substr(i + opening);
    if (after.empty() || leading_separator(after) != 0) {
      found = i;
    } else if (found != list.npos && (has_any(list.substr(i - 1, 1), ",;") ||
                                      util::trailing_blank(list.substr(0, i)) != 0)) {
      break;  // this one opens another entry
    }
  }
  if (found == list.npos) reject_list("the closing quote is missing");
  return found;
}

// Removes the brackets of a JSON or YAML array, but not those of IPv6 addresses.
std::string_view without_array_brackets(std::string_view list) {
  if (!list.starts_with('[') || !list.ends_with(']') ||
      try_uri(list.substr(0, list.find(']') + 1))) {
    return list;
  }
  return util::trim_blanks(list.substr(1, list.size() - 2));
}

void append_nodes(std::vector<node_entry>& nodes, std::string_view list, int depth) {
  if (depth > quote_depth_max) {
    reject_list("there are too many nested quotes: the limit is " +
                std::to_string(quote_depth_max));
  }
  list = without_array_brackets(util::trim_blanks(list));
  // An empty entry is often an unset shell variable, and skipping it would change the quorum.
  constexpr const char* empty_entry = "the entry is empty: the host is missing";
  if (list.empty() || leading_separator(list) != 0) reject_list(empty_entry);
  while (!list.empty()) {
    std::size_t end = 0;
    if (const std::size_t quote = util::leading_quote(list)) {
      const std::size_t closing = closing_quote(list);
      const std::string_view inner = list.substr(quote, closing - quote);
      detail::reject_foreign_login(inner);
      append_nodes(nodes, inner, depth + 1);
      end = closing + quote;
    } else {
      if (list.starts_with('#')) reject_comment();
      const std::string_view uri = first_uri(list);
      endpoint node = detail::parse_uri(uri);
      check_no_comment(uri, node, list_cut(list, uri.size()));
      nodes.push_back({std::move(node), !scheme_prefix(uri).empty()});
      end = uri.size();
    }
    const list_cut cut(list, end);
    if (cut.gap.find_first_of(",;") != cut.gap.find_last_of(",;")) reject_list(empty_entry);
    list = cut.after;
  }
}

// True for several URIs with the scheme redis or rediss, and commas between them.
bool is_plain_uri_list(std::string_view list) {
  std::size_t count = 0;
  for (std::string_view rest = list; !rest.empty(); ++count) {
    const std::string_view uri = util::trim_blanks(util::take_word(rest, ','));
    const std::string scheme = util::lower_case(scheme_prefix(uri));
    if (scheme != "redis://" && scheme != "rediss://") return false;
  }
  std::vector<node_entry> nodes;
  try {
    append_nodes(nodes, list, 0);
  } catch (const lock_error&) {
    return false;
  }
  // After a password parameter, the rest could be a part of the password.
  const std::string_view last = util::trim_blanks(list.substr(list.rfind(',') + 1));
  return count > 1 && nodes.size() == count && !last.empty() &&
         !detail::has_password_parameter(last);
}

// systemd joins a comment in an EnvironmentFile to the value before it. Only a comment that cannot
// be meant as hosts is removed, since a list that loses a node has other quorums.
std::string_view without_comment(std::string_view text) {
  const std::size_t mark = text.rfind("# ");
  if (mark == text.npos) return text;
  std::string_view words = text.substr(mark + 1);
  while (const std::size_t n = util::trailing_blank(words)) words.remove_suffix(n);
  const bool is_prose =
      util::lower_case(words).find_first_not_of("abcdefghijklmnopqrstuvwxyz ") == words.npos;
  return is_prose && is_plain_uri_list(text.substr(0, mark)) ? text.substr(0, mark) : text;
}

}  // namespace

std::vector<node_entry> detail::parse_entries(std::string_view list) {
  // A shell that reads a UTF-16 file into a variable drops the zero bytes and keeps the mark.
  if ((list.starts_with("\xFF\xFE") || list.starts_with("\xFE\xFF")) && !list.contains('\0')) {
    list.remove_prefix(2);
  }
  const std::string text(without_comment(platform::uv::to_utf8(list)));
  detail::reject_foreign_login(without_array_brackets(util::trim_blanks(text)));
  std::vector<node_entry> nodes;
  try {
    append_nodes(nodes, text, 0);
  } catch (const lock_error& e) {
    detail::reject_foreign_deployment(util::trim_blanks(text));
    detail::reject_foreign_address(text);
    reject_list("node " + std::to_string(nodes.size() + 1) + ": " + reason_of(e));
  }
  return nodes;
}

std::vector<endpoint> parse_nodes(std::string_view list) {
  return detail::nodes_of(detail::parse_entries(list));
}

options options::from_environment() {
  const char* set = std::getenv("REDLOCK_NODES");
  const std::string_view list = set != nullptr ? set : "";
  if (util::trim_blanks(list).empty()) {
    reject_list("REDLOCK_NODES is not set: it lists the nodes, separated by commas");
  }
  try {
    return {.nodes = parse_nodes(list)};
  } catch (const lock_error& e) {
    reject_list("REDLOCK_NODES, " + reason_of(e));
  }
}

}  // namespace redlock
