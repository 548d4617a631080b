// witness_memory: whether a witness could go back to an earlier master, which the promise excludes.

#ifndef REDLOCK_TOOLS_WITNESS_MEMORY_H
#define REDLOCK_TOOLS_WITNESS_MEMORY_H

#include "diagnostics/diagnosis.h"
#include "diagnostics/topology_poll.h"

namespace redlock::tool {

// Has each Sentinel of `o.nodes[entry]` rewrite its configuration file if it `may_rewrite`, or asks
// each node of a cluster for its version. Other findings report a server that does not answer.
[[nodiscard]] findings_and_notes diagnose_witness_memory(const options& o, std::size_t entry,
                                                         const topology_poll& s, bool may_rewrite);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_WITNESS_MEMORY_H
