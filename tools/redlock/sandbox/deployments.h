// deployments: starts a Sentinel deployment or a cluster that grants locks at once.
//
// A client would guard each new master for a minute. Here the markers are written with an old date
// instead. That is safe only because the servers are brand new: no earlier owner or lock exists.

#ifndef REDLOCK_TOOLS_DEPLOYMENTS_H
#define REDLOCK_TOOLS_DEPLOYMENTS_H

#include <string>
#include <vector>

#include "sandbox/server_set.h"

namespace redlock::tool {

// The silence after which a master counts as failed.
inline constexpr int failure_timeout_ms = 3'000;

// By default, a master waits 5 s for more replicas before it sends its data.
inline constexpr const char* prompt_sync = "repl-diskless-sync-delay 0\n";

// Each starts its masters, then a replica for each, and returns the value of REDLOCK_NODES. They
// throw as the waits of server_set do.

// Also starts three Sentinels, which monitor all groups.
[[nodiscard]] std::string start_sentinel_groups(server_set& servers, unsigned groups);
[[nodiscard]] std::string start_cluster(server_set& servers, unsigned shards);

// Writes an old marker for each tag. REQUIRES: the master's replica is attached, since the first
// one changes master_replid.
void write_old_markers(server_set& servers, const server& master, std::uint64_t epoch,
                       const std::vector<std::string>& tags);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_DEPLOYMENTS_H
