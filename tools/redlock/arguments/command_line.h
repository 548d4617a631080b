// Reads the command line, and chooses the subcommand.

#ifndef REDLOCK_TOOLS_COMMAND_LINE_H
#define REDLOCK_TOOLS_COMMAND_LINE_H

#include <string>
#include <vector>

#include "arguments/command.h"

namespace redlock::tool {

// `all` are the words after the program's name. Throws failed(exit_code::usage).
[[nodiscard]] action parse_command_line(const std::vector<command>& commands,
                                        const std::vector<std::string>& all);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_COMMAND_LINE_H
