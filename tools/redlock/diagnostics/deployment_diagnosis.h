// deployment_diagnosis: what speaks against the witnesses and the slot layout of a Sentinel group
// or a cluster. diagnosis.h judges its masters. No I/O.

#ifndef REDLOCK_TOOLS_DEPLOYMENT_DIAGNOSIS_H
#define REDLOCK_TOOLS_DEPLOYMENT_DIAGNOSIS_H

#include <map>
#include <string>
#include <vector>

#include "diagnostics/diagnosis.h"
#include "diagnostics/topology_poll.h"

namespace redlock::tool {

// Finds nothing for a standalone node.
[[nodiscard]] std::vector<finding> diagnose_deployment(const endpoint& e, const topology_poll& s);

// True if this INFO shows a cluster node that takes a promoted replica for a replica again when an
// earlier PONG of it arrives late. False if it shows no version.
//
// Redis from 7.2.8 logs that it ignores the message, but still saves the role. Valkey 8.1.1
// and 9.0.3 drop it only once they have seen the old master rejoin. Valkey 9.1 always does (its PR
// 2811).
[[nodiscard]] bool heeds_late_pong(std::map<std::string, std::string> info);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_DEPLOYMENT_DIAGNOSIS_H
