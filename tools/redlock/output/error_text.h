// What the library says is wrong, in the words of the command line.

#ifndef REDLOCK_TOOLS_ERROR_TEXT_H
#define REDLOCK_TOOLS_ERROR_TEXT_H

#include <string>
#include <string_view>

#include "exit_code.h"
#include "redlock/failure.h"

namespace redlock::tool {

// Makes the library's messages say "--stop-margin" for "lock_options::stop_margin". Call it before
// any other use of the library.
void name_options_as_flags() noexcept;

// The message, made safe for a terminal.
[[nodiscard]] std::string error_text(const failure& why);

// The same, beginning with what it is about: "nightly/report: held by other: …".
[[nodiscard]] std::string error_text(std::string_view resource, const failure& why);

// Ends the tool with it.
[[nodiscard]] failed failed_on(std::string_view resource, const failure& why);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_ERROR_TEXT_H
