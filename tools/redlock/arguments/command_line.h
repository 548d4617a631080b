// Reads the command line.

#ifndef REDLOCK_TOOLS_COMMAND_LINE_H
#define REDLOCK_TOOLS_COMMAND_LINE_H

#include <string>
#include <vector>

#include "arguments/request.h"

namespace redlock::tool {

// `all` are the words after the program's name. Throws failed(exit_code::usage).
[[nodiscard]] request parse_command_line(const std::vector<std::string>& all);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_COMMAND_LINE_H
