// How the tool prints a value with --json.

#ifndef REDLOCK_TOOLS_JSON_LINE_H
#define REDLOCK_TOOLS_JSON_LINE_H

#include <nlohmann/json.hpp>
#include <string>

namespace redlock::tool {

using json = nlohmann::ordered_json;

// Returns one line of ASCII, since names may contain bytes that a terminal would take for commands.
// Invalid UTF-8 is replaced.
[[nodiscard]] inline std::string as_line(const json& value) {
  return value.dump(-1, ' ', true, json::error_handler_t::replace) + "\n";
}

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_JSON_LINE_H
