// Parsing of node URIs.

#include <optional>
#include <utility>

#include "api/config/deployment_uri.h"
#include "api/config/topology.h"
#include "api/config/uri.h"
#include "api/messages/connection_string_errors.h"
#include "redlock/options.h"
#include "util/key_text.h"
#include "util/text.h"
#include "util/user_input.h"

namespace redlock {
namespace {

using detail::percent_decode;
using detail::reject_uri;

// Takes what is before the separator off the front, if there is one.
std::optional<std::string_view> take_until(std::string_view& rest, char separator, bool last) {
  const std::size_t at = last ? rest.rfind(separator) : rest.find(separator);
  if (at == std::string_view::npos) return {};
  const std::string_view front = rest.substr(0, at);
  rest.remove_prefix(at + 1);
  return front;
}

// Takes the first separator, and what follows it, off the end. Returns what followed it.
std::string_view take_after(std::string_view& rest, char separator) {
  std::string_view tail = rest;
  const auto front = take_until(tail, separator, false);
  if (!front) return {};
  rest = *front;
  return tail;
}

[[noreturn]] void reject_slash() {
  reject_uri("there is a '/' before the '@': percent-encode '/' in a user name or password as %2F");
}

// Whether the text before an '@' could also be an address with a query: "host:1?password=a".
bool could_end_in_query(std::string_view text) {
  std::string_view address = text.substr(0, text.find('?'));
  address.remove_prefix(address.find_last_of("@]") + 1);
  const std::string_view port = take_after(address, ':');
  return port.find_first_not_of("0123456789") == port.npos && detail::has_known_parameter(text);
}

void parse_credentials(endpoint& e, std::string_view& rest) {
  // Split at the last '@', since people forget to encode one in a password.
  std::string_view authority = rest.substr(0, rest.find('/'));
  auto user = take_until(authority, '@', true);
  if (!user) return;
  detail::check_no_bus_port(rest, user->size());
  if (could_end_in_query(*user)) {
    reject_uri("percent-encode '@' in a parameter as %40, and '?' in a password as %3F");
  }
  rest.remove_prefix(user->size() + 1);
  e.password = percent_decode(take_after(*user, ':'), "password");
  e.username = percent_decode(*user, "user name");
}

void check_no_key(std::string_view host) {
  if (util::looks_like_key(host)) reject_uri("the host looks like a key");
}

void check_host(std::string_view host, bool is_ipv6) {
  if (host.empty()) {
    reject_uri(
        "the host is missing, as after an unset variable: write redis://HOST:PORT, with localhost "
        "for this machine");
  }
  check_no_key(host);
  std::string_view allowed = "abcdefghijklmnopqrstuvwxyz0123456789.-_:%";
  if (!is_ipv6) allowed.remove_suffix(2);
  const std::size_t bad = util::lower_case(host).find_first_not_of(allowed);
  if (bad == host.npos && !host.starts_with('-')) return;
  const std::string_view rest = host.substr(bad == host.npos ? 0 : bad);
  if (util::leading_blank(rest) != 0) {
    reject_uri("the host has white space in it: separate nodes by commas");
  }
  if (util::leading_quote(rest) != 0) reject_uri("the host has a quote in it");
  reject_uri(
      "the host has a character that is not valid in a host name: use letters, digits, '.', '_' "
      "and, except at the start, '-'");
}

// Only a URI with a scheme may leave the port empty.
void parse_host(endpoint& e, std::string_view rest, bool has_scheme) {
  if (rest.starts_with('[')) {
    rest.remove_prefix(1);
    const auto host = take_until(rest, ']', false);
    if (!host) reject_uri("']' is missing after the IPv6 address");
    if (!rest.empty() && !rest.starts_with(':')) reject_uri("only ':' and a port may follow ']'");
    e.host = *host;
    check_host(e.host, host->find(':') != host->rfind(':'));
    // RFC 6874 writes the zone as %25eth0, but %251 is the interface with the index 251.
    const std::size_t zone = e.host.find('%');
    if (zone != rest.npos && host->substr(zone).starts_with("%25") && e.host[zone + 3] >= 'A') {
      e.host.erase(zone + 1, 2);
    }
  } else {
    const std::string_view host = rest.substr(0, rest.find(':'));
    rest.remove_prefix(host.size());
    if (rest.find(':', 1) != rest.npos) {
      reject_uri(
          "there are several ':': put an IPv6 address in brackets, '@' after a password, and "
          "commas between nodes");
    }
    e.host = percent_decode(host, "host");
    check_host(e.host, false);
  }
  if (rest.empty() || (rest == ":" && has_scheme)) return;
  if (util::leading_quote(rest.substr(rest.size() - 1)) != 0)
    reject_uri("a quote follows the port");
  e.port = static_cast<std::uint16_t>(detail::uri_number(rest.substr(1), "the port", 1, 65535));
}

// Other clients list the Sentinels or seeds with commas.
void parse_hosts(endpoint& e, std::string_view list, bool has_scheme) {
  if (e.topology == topology::standalone || !list.contains(',')) {
    return parse_host(e, list, has_scheme);
  }
  if (list.ends_with(',')) reject_uri("the host is missing after a comma");
  parse_host(e, util::trim_blanks(util::take_word(list, ',')), false);
  while (!list.empty()) {
    e.more_addresses.push_back(detail::parse_address(util::trim_blanks(util::take_word(list, ',')),
                                                     detail::default_port(e.topology)));
  }
}

// Other clients write "GROUP", "GROUP/DB" or "DB/GROUP". Returns the database's part.
std::string_view take_group(endpoint& e, std::string_view path) {
  const auto is_number = [](std::string_view text) {
    return text.find_first_not_of("0123456789") == text.npos;
  };
  if (is_number(path)) return path;
  std::string_view group = path;
  std::string_view database = take_after(group, '/');
  if (is_number(group)) std::swap(group, database);
  if (is_number(group) || !is_number(database) || group.contains('/')) {
    reject_uri("the path must be /GROUP, /DB or /GROUP/DB; ?master=GROUP takes any name");
  }
  e.master_name = percent_decode(group, "group name");
  return database;
}

void parse_redis(endpoint& e, std::string_view rest, bool has_scheme) {
  parse_credentials(e, rest);
  if (const std::size_t at = rest.find('@');
      at != rest.npos && !detail::has_known_parameter(rest.substr(0, at))) {
    reject_slash();
  }
  if (rest.contains('#') && detail::has_password_parameter(rest)) {
    reject_uri("percent-encode '#' in a password as %23");
  }
  const std::string_view fragment = take_after(rest, '#');
  if (fragment == "insecure") {
    reject_uri(
        "'#insecure' is not supported: remove it, and trust the server's certificate with --tls-ca "
        "or tls_options::ca_file");
  }
  if (fragment.find_first_of("/=") != fragment.npos) {
    reject_uri("settings after '#' are not supported");
  }
  const std::string_view query = take_after(rest, '?');
  // A key in base64 may have a '/' in it, and would then pass for a short host and a path.
  check_no_key(rest.substr(0, rest.find_first_of(".:,-_")));
  std::string_view path = take_after(rest, '/');
  if (!has_scheme && !path.empty() && (rest.ends_with(':') || path.starts_with('/'))) {
    reject_uri("the scheme must be followed by ://");
  }
  if (path.ends_with('/')) path.remove_suffix(1);
  parse_hosts(e, rest, has_scheme);
  std::optional<int> database;
  if (e.topology == topology::sentinel) path = take_group(e, path);
  if (!path.empty()) database = detail::database_number(path);
  detail::apply_parameters(e, query, database);
  if (e.topology == topology::sentinel && e.master_name.empty()) {
    e.master_name = percent_decode(fragment, "group name");  // as Lettuce writes it
  }
}

void parse_unix(endpoint& e, std::string_view rest, bool has_authority) {
  if (has_authority) {
    parse_credentials(e, rest);
    if (!rest.starts_with('/') && rest.contains('@')) reject_slash();
  }
  const std::string_view query = take_after(rest, '?');
  e.unix_path = percent_decode(rest, "path");
  if (!e.unix_path.starts_with('/')) {
    reject_uri("the path of a unix socket must be absolute, but does not start with '/'");
  }
  if (e.unix_path.size() > unix_path_bytes_max) {
    reject_uri("the path of a unix socket must be at most 107 bytes long, but is " +
               std::to_string(e.unix_path.size()) + " bytes long");
  }
  if (e.unix_path.contains('\0')) reject_uri("the path has a zero byte in it");
  detail::apply_parameters(e, query, {});
}

// Symfony and others write a socket as "redis:///run/redis.sock".
bool names_socket(std::string_view rest) {
  rest = rest.substr(0, rest.find('?'));
  const std::size_t path = rest.find('/');
  return path != rest.npos && (path == 0 || rest[path - 1] == '@') &&
         rest.find('@', path) == rest.npos && rest.ends_with(".sock");
}

// Removes "+sentinel", "-sentinel" or the same for "cluster" from the scheme.
topology take_topology(std::string& prefix) {
  for (const std::string_view suffix :
       {"+sentinel://", "-sentinel://", "+cluster://", "-cluster://"}) {
    if (!prefix.ends_with(suffix)) continue;
    prefix.replace(prefix.size() - suffix.size(), suffix.size(), "://");
    return suffix[1] == 's' ? topology::sentinel : topology::cluster;
  }
  return topology::standalone;
}

bool scheme_uses_tls(const std::string& prefix) {
  for (const char* plain : {"", "redis://", "valkey://", "tcp://"}) {
    if (prefix == plain) return false;
  }
  for (const char* secure : {"rediss://", "valkeys://", "redis+ssl://", "redis+tls://", "tls://",
                             "ssl://", "valkey+ssl://", "valkey+tls://"}) {
    if (prefix == secure) return true;
  }
  if (prefix.contains("sentinel") || prefix.contains("cluster")) {
    reject_uri(detail::topology_forms);
  }
  if (prefix.starts_with("http")) {
    reject_uri("a REST endpoint cannot be used: it must start with redis://, rediss:// or unix:");
  }
  reject_uri("unknown scheme: it must start with redis://, rediss:// or unix:");
}

}  // namespace

topology detail::topology_of(std::string_view uri) {
  std::string scheme = util::lower_case(scheme_prefix(uri));
  return take_topology(scheme);
}

endpoint detail::parse_uri(std::string_view uri) {
  endpoint e = parse_incomplete_uri(uri);
  // Lettuce, whose scheme this is, takes a lone name before the '@' for the password.
  const bool is_lettuce = util::lower_case(scheme_prefix(uri)).ends_with("-sentinel://");
  if (is_lettuce && e.password.empty()) e.password = std::exchange(e.username, {});
  if (topology_error(e).empty()) return e;
  if (e.password.empty()) e.password = std::exchange(e.username, {});  // the message may show it
  reject_uri(topology_error(e));
}

endpoint detail::parse_incomplete_uri(std::string_view uri) {
  for (std::size_t i = 1; i < uri.size(); ++i) {
    if (std::string_view(" \t\r\n,;|").contains(uri[i - 1]) &&
        !detail::scheme_prefix(uri.substr(i)).empty()) {
      reject_uri("there are several: separate nodes by commas, each a URI of its own");
    }
  }
  const std::string_view prefix = detail::scheme_prefix(uri);
  const std::string_view rest = uri.substr(prefix.size());
  endpoint e;
  if (uri.starts_with("//")) {
    parse_redis(e, uri.substr(2), false);
  } else if (uri.starts_with('/') || detail::has_socket_scheme(uri)) {
    parse_unix(e, rest, prefix.ends_with("//"));
  } else if (prefix.empty() && uri.contains("://")) {
    reject_uri("it must start with redis://, rediss:// or unix:");
  } else {
    std::string scheme = util::lower_case(prefix);
    e.topology = take_topology(scheme);
    e.port = default_port(e.topology);
    e.tls = scheme_uses_tls(scheme);
    if (!prefix.empty() && names_socket(rest)) {
      parse_unix(e, rest, true);
    } else {
      parse_redis(e, rest, !prefix.empty());
    }
  }
  return e;
}

server_address detail::parse_address(std::string_view text, std::uint16_t default_port) {
  endpoint e;
  e.port = default_port;
  parse_host(e, text, false);
  return {e.host, e.port};
}

std::optional<endpoint> detail::try_uri(std::string_view uri) {
  try {
    return parse_uri(uri);
  } catch (const lock_error&) {
    return {};
  }
}

endpoint::endpoint(std::string_view uri) {
  detail::reject_foreign_login(uri);
  try {
    *this = detail::parse_uri(uri);
  } catch (const lock_error&) {
    detail::reject_foreign_deployment(uri);
    detail::reject_foreign_address(uri);
    throw;
  }
}

std::string endpoint::name() const {
  if (!unix_path.empty()) return "unix:" + unix_path;
  std::string address = server_address{host, port}.name();
  if (topology == topology::standalone) return address;
  return topology == topology::cluster ? "cluster:" + address
                                       : "sentinel:" + address + "/" + master_name;
}

std::string server_address::name() const {
  const bool v6 = host.contains(':');
  return (v6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

}  // namespace redlock
