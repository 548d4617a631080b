// The subcommands. Each has the file of its name, with its request, its flags and its run().

#ifndef REDLOCK_TOOLS_COMMANDS_H
#define REDLOCK_TOOLS_COMMANDS_H

#include "arguments/command.h"

namespace redlock::tool {

[[nodiscard]] command run_command();
[[nodiscard]] command acquire_command();
[[nodiscard]] command renew_command();
[[nodiscard]] command release_command();
[[nodiscard]] command status_command();
[[nodiscard]] command list_command();
[[nodiscard]] command top_command();
[[nodiscard]] command nodes_command();
[[nodiscard]] command doctor_command();
[[nodiscard]] command bench_command();
[[nodiscard]] command sandbox_command();
[[nodiscard]] command fault_command();

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_COMMANDS_H
