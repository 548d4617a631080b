// replicas: whether a client could use each replica of a deployment after a failover.

#ifndef REDLOCK_TOOLS_REPLICAS_H
#define REDLOCK_TOOLS_REPLICAS_H

#include <vector>

#include "diagnostics/diagnosis.h"

namespace redlock::tool {

inline constexpr const char* unsynced_replica_text =
    "is not in sync with the master, which can hold up a failover for failover-timeout";

struct replica_diagnosis {
  std::vector<finding> findings;
  // Some replica of a cluster does not show cluster-replica-no-failover yes.
  bool may_fail_over = false;
};

// Connects to each replica of `o.nodes[entry]` as to a master, and writes nothing.
[[nodiscard]] replica_diagnosis diagnose_replicas(const options& o, std::size_t entry,
                                                  const topology_poll& s);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_REPLICAS_H
