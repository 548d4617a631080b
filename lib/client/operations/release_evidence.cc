#include "client/operations/release_evidence.h"

namespace redlock::client {

bool release_evidence::on_reply(const core::reply& r, const core::lock_fsm& lock,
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

core::node_set release_evidence::unexplained(const core::held_lease& lease,
                                             const lane_nodes& nodes) const noexcept {
  core::node_set lost;
  for (const core::node_id n : missing_& lease.confirmed_nodes() & nodes.view().up) {
    const bool was_guarded = nodes.table().guard_status(n).until > lease.confirmed_at();
    if (!was_guarded && !nodes[n].may_be_unguarded_successor(lease.confirmed_at())) lost.insert(n);
  }
  // A waiter that one node has woken can take the key over on the others, before the release
  // gets there (T2). That excuses all nodes but the one that woke it.
  if (with_waiters_.empty()) return lost;
  return (with_waiters_ - lost).empty() ? with_waiters_ : core::node_set{};
}

}  // namespace redlock::client
