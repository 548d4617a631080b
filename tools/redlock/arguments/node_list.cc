// Passes node lists to the library's parser, and turns its errors into usage errors.

#include "arguments/node_list.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <optional>

#include "api/config/node_entries.h"
#include "exit_code.h"
#include "output/text.h"
#include "redlock/failure.h"

namespace redlock::tool {
namespace {

// The value as one URI, if its user name, password or socket path contains a comma.
std::optional<detail::node_entry> uri_with_comma(const std::string& value) {
  if (value.ends_with(',')) return {};
  try {
    detail::node_entry entry = detail::parse_entry(value);
    const endpoint& e = entry.node;
    const std::string login = e.username + e.password;
    const bool has_scheme = value.contains("://");
    const bool in_login = login.contains(',') && (has_scheme || !login.contains('@'));
    const bool in_path =
        value.starts_with("unix:") && e.unix_path.contains(',') && !e.unix_path.contains(':');
    if (value.contains(',') && (in_login || in_path)) return entry;
  } catch (const lock_error&) {
    // It may be a list; otherwise the list parser reports the cause.
  }
  return {};
}

// If a value is a single URI, its commas need no encoding. Throws lock_error.
std::vector<detail::node_entry> entries_in(const std::string& value) {
  const auto single = uri_with_comma(value);
  return single ? std::vector{*single} : detail::parse_entries(value);
}

[[noreturn]] void refuse_value(const std::string& option, const lock_error& e) {
  throw failed(exit_code::usage,
               fmt::format("{}: {}", option, printable_message(e.why().message())));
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
  return nodes_in("--node", given);
}

std::vector<endpoint> nodes_in(const std::string& option, const std::vector<std::string>& values) {
  std::vector<detail::node_entry> entries;
  for (std::size_t i = 0; i < values.size(); ++i) {
    try {
      const auto more = entries_in(values[i]);
      entries.insert(entries.end(), more.begin(), more.end());
    } catch (const lock_error& e) {
      refuse_value(fmt::format("{} {}", option, i + 1), e);
    }
  }
  try {
    return detail::nodes_of(entries);
  } catch (const lock_error& e) {
    refuse_value(option, e);
  }
}

bool may_have_password(const std::string& value) {
  try {
    // Other clients take a lone name before the '@' for the password.
    return std::ranges::any_of(entries_in(value), [](const detail::node_entry& e) {
      return !(e.node.username + e.node.password + e.node.sentinel_password).empty();
    });
  } catch (const lock_error&) {
    return true;
  }
}

}  // namespace redlock::tool
