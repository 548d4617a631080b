// release_evidence: finds out from the replies to a release whether the lease had lost its quorum
// of keys while it was valid. A short hold has no renewal that could notice that. The result is
// only used for a warning, so any doubt means silence.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_RELEASE_EVIDENCE_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_RELEASE_EVIDENCE_H

#include "client/topology/lane_nodes.h"
#include "core/safety/lock_fsm.h"

namespace redlock::client {

class release_evidence {
 public:
  // A held lease is being released on these nodes.
  void start(core::node_set asked) noexcept { awaited_ = asked; }

  // Takes the reply to any release. Returns true once all nodes have answered the lease's release,
  // and too many lacked the key. An earlier verdict could miss the reply that shows a hand-over.
  [[nodiscard]] bool on_reply(const core::reply& r, const core::lock_fsm& lock,
                              core::time_point now) noexcept;

  // Returns the nodes that had confirmed the key, and lack it for no known reason.
  // REQUIRES: on_reply() has just returned true.
  [[nodiscard]] core::node_set unexplained(const core::held_lease& lease,
                                           const lane_nodes& nodes) const noexcept;

 private:
  core::node_set awaited_;  // Empty before the release, and once no verdict can follow.
  core::node_set missing_;
  core::node_set with_waiters_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_RELEASE_EVIDENCE_H
