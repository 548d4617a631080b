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
                              core::time_point now) noexcept {
    if (awaited_.empty() || r.to.attempt != lock.context().attempt ||
        r.to.queue == core::queueing::drop_reservation) {
      return false;
    }
    const core::vote said = core::vote_of(r.answer);
    // An earlier copy of the release may have deleted the key or woken a waiter unseen. After the
    // validity, the key may simply have expired.
    if (said == core::vote::fault || r.to.is_resent || r.to.is_retried ||
        now >= lock.lease().valid_until()) {
      awaited_ = {};
      return false;
    }
    if (said == core::vote::no) missing_.insert(r.to.node);
    if (r.waiting > 0) with_waiters_.insert(r.to.node);
    awaited_.erase(r.to.node);
    return awaited_.empty() && lock.context().blocks_quorum(missing_);
  }

  // Returns the nodes that had confirmed the key, and lack it for no known reason.
  // REQUIRES: on_reply() has just returned true.
  [[nodiscard]] core::node_set unexplained(const core::held_lease& lease,
                                           const lane_nodes& nodes) const noexcept {
    core::node_set lost;
    for (const core::node_id n : missing_& lease.confirmed_nodes() & nodes.view().up) {
      const bool was_guarded = nodes.table().guard_status(n).until > lease.confirmed_at();
      if (!was_guarded && !nodes[n].may_be_unguarded_successor(lease.confirmed_at()))
        lost.insert(n);
    }
    // A waiter that one node has woken can take the key over on the others, before the release
    // gets there (T2). That excuses all nodes but the one that woke it.
    if (with_waiters_.empty()) return lost;
    return (with_waiters_ - lost).empty() ? with_waiters_ : core::node_set{};
  }

 private:
  core::node_set awaited_;  // Empty before the release, and once no verdict can follow.
  core::node_set missing_;
  core::node_set with_waiters_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_RELEASE_EVIDENCE_H
