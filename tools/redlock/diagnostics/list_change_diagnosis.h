// list_change_diagnosis: what speaks against a change from one node list to another. No I/O.

#ifndef REDLOCK_TOOLS_LIST_CHANGE_DIAGNOSIS_H
#define REDLOCK_TOOLS_LIST_CHANGE_DIAGNOSIS_H

#include <chrono>
#include <cstddef>
#include <vector>

#include "diagnostics/diagnosis.h"
#include "diagnostics/list_change.h"

namespace redlock::tool {

// What speaks against running clients with both lists side by side. `quorum`: 0 for the majorities.
[[nodiscard]] std::vector<finding> diagnose_change(const listed_nodes& from, const listed_nodes& to,
                                                   std::size_t quorum);
// The same for their TTL limits and guards, if all clients have this options::max_ttl.
[[nodiscard]] std::vector<finding> diagnose_limits(const listed_nodes& from, const listed_nodes& to,
                                                   std::chrono::nanoseconds max_ttl);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_LIST_CHANGE_DIAGNOSIS_H
