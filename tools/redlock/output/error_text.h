// What the library says is wrong, in the words of the command line.

#ifndef REDLOCK_TOOLS_ERROR_TEXT_H
#define REDLOCK_TOOLS_ERROR_TEXT_H

#include <string>
#include <string_view>

#include "exit_code.h"

namespace redlock::tool {

// The message, made safe for a terminal, with options where it has the names of fields:
// "--stop-margin" for "lock_options::stop_margin".
[[nodiscard]] std::string error_text(const failure& why);

// The same, beginning with what it is about: "nightly/report: held by other: …".
[[nodiscard]] std::string error_text(std::string_view resource, const failure& why);

// Ends the tool with it.
[[nodiscard]] failed failed_on(std::string_view resource, const failure& why);

// A message about nodes without a vote, with the flags for the options that it suggests.
[[nodiscard]] std::string with_flags(std::string message);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_ERROR_TEXT_H
