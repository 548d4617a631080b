// The arguments of this process, which every local user can read, as with ps(1).

#ifndef REDLOCK_TOOLS_PROCESS_ARGUMENTS_H
#define REDLOCK_TOOLS_PROCESS_ARGUMENTS_H

#include <string>
#include <vector>

namespace redlock::tool {

// Returns the arguments after the program's name. In `argv`, overwrites each value of --node and
// --change-to that may have a password. Call it before any fork, since a child gets a copy.
[[nodiscard]] std::vector<std::string> take_arguments(int argc, char** argv);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_PROCESS_ARGUMENTS_H
