// redlock nodes --prometheus: reports the masters within a time limit, whatever state they are in.

#ifndef REDLOCK_TOOLS_PROBE_H
#define REDLOCK_TOOLS_PROBE_H

#include "redlock/options.h"

namespace redlock::tool {

// Prints the metrics, and returns the exit code. It ends the process if a check is still running.
[[nodiscard]] int probe(const options& o);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_PROBE_H
