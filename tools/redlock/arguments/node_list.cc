// Passes node lists to the library's parser, and turns its errors into usage errors.

#include "arguments/node_list.h"

#include <fmt/format.h>

#include <cstdlib>
#include <optional>

#include "exit_code.h"
#include "output/text.h"
#include "redlock/failure.h"

namespace redlock::tool {
namespace {

// The value as one URI, if its user name, password or socket path contains a comma.
std::optional<endpoint> uri_with_comma(const std::string& value) {
  const auto has = [](const std::string& text, char c) { return text.find(c) != text.npos; };
  if (value.ends_with(',')) return {};
  try {
    const endpoint e(value);
    const std::string login = e.username + e.password;
    const bool has_scheme = value.find("://") != value.npos;
    const bool in_login = has(login, ',') && (has_scheme || !has(login, '@'));
    const bool in_path =
        value.starts_with("unix:") && has(e.unix_path, ',') && !has(e.unix_path, ':');
    if (has(value, ',') && (in_login || in_path)) return e;
  } catch (const lock_error&) {
    // It may be a list; otherwise the list parser reports the cause.
  }
  return {};
}

}  // namespace

std::vector<endpoint> node_list(const std::vector<std::string>& given) {
  const char* set = std::getenv(nodes_variable);
  const std::string variable = set != nullptr ? set : "";
  if (given.empty() && variable.empty()) {
    throw failed(exit_code::usage, fmt::format("no nodes: give --node URI, or set {} to a list of "
                                               "them, separated by commas",
                                               nodes_variable));
  }
  try {
    if (given.empty()) return options::from_environment().nodes;
  } catch (const lock_error& e) {
    throw failed(exit_code::usage, printable_message(e.why().message()));
  }
  std::vector<endpoint> nodes;
  for (std::size_t i = 0; i < given.size(); ++i) {
    // If a --node is a single URI, its commas need no encoding.
    const auto single = uri_with_comma(given[i]);
    const auto more =
        single ? std::vector{*single} : nodes_in(fmt::format("--node {}", i + 1), given[i]);
    nodes.insert(nodes.end(), more.begin(), more.end());
  }
  return nodes;
}

std::vector<endpoint> nodes_in(const std::string& option, const std::string& list) {
  try {
    return parse_nodes(list);
  } catch (const lock_error& e) {
    throw failed(exit_code::usage,
                 fmt::format("{}: {}", option, printable_message(e.why().message())));
  }
}

}  // namespace redlock::tool
