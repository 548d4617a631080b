// backlog_allowance: puts off the timeout of a release, renewal or last extension while its
// commands wait behind others of the same client (A2). It changes neither the round's start nor its
// votes, so no validity depends on it.

#ifndef REDLOCK_LIB_CLIENT_LOCKS_BACKLOG_ALLOWANCE_H
#define REDLOCK_LIB_CLIENT_LOCKS_BACKLOG_ALLOWANCE_H

#include "client/nodes/node_pool.h"
#include "core/safety/lock_fsm.h"

namespace redlock::client {

// The time from which the commands of the open round are of no use.
[[nodiscard]] inline core::time_point last_useful_time(const core::lock_fsm& lock) noexcept {
  if (lock.is_pending()) return lock.round().deadline();
  if (lock.round().kind() == core::round_kind::release) return core::never;
  const core::time_point until = lock.lease().valid_until();
  return lock.is_held() ? until - lock.context().config->stop_margin : until;
}

// For one round: the session starts with a new one whenever a round opens.
class backlog_allowance {
 public:
  // The round does not time out before this time.
  [[nodiscard]] core::time_point until() const noexcept { return until_; }

  // A late write that the round may wait for gets a whole timeout.
  void on_write(const core::lock_fsm& lock, const core::command& c, const node_pool& nodes,
                core::lane_id lane, core::time_point now) noexcept {
    if (!applies(lock, now) || !is_request(lock, c)) return;
    written_.insert(c.node);
    const core::lease_config& config = *lock.context().config;
    if (written_.size() >= config.quorum && now - lock.round().start() > config.node_timeout / 4) {
      prolong(lock, nodes.answering_nodes(lane), now);
    }
  }

  // The round's timeout is due. It waits on for an answering node that has not been asked yet.
  void on_timeout(const core::lock_fsm& lock, const node_pool& nodes, core::lane_id lane,
                  core::time_point now) noexcept {
    if (!applies(lock, now)) return;
    const core::node_set answering = nodes.answering_nodes(lane);
    const core::node_set unwritten = lock.round().votes().pending() - written_;
    if (!(unwritten & answering).empty()) prolong(lock, answering, now);
  }

 private:
  // Only if the round can still be won.
  void prolong(const core::lock_fsm& lock, core::node_set answering,
               core::time_point now) noexcept {
    const core::lease_config& config = *lock.context().config;
    const core::ballot& votes = lock.round().votes();
    if ((votes.yes() | (votes.pending() & answering)).size() < config.quorum) return;
    until_ = now + config.effective_timeout();
  }
  // Attempts and adoptions wait before their round opens (A1). The deadline of a late renewal is
  // that of its retry (N3).
  [[nodiscard]] static bool applies(const core::lock_fsm& lock, core::time_point now) noexcept {
    return !lock.is_pending() && lock.round().is_open() && !lock.round().is_late() &&
           now < last_useful_time(lock);
  }
  [[nodiscard]] static bool is_request(const core::lock_fsm& lock,
                                       const core::command& c) noexcept {
    if (lock.round().kind() != core::round_kind::release) return lock.round().includes(c);
    return c.what == core::verb::release && c.attempt == lock.context().attempt;
  }

  core::time_point until_{};
  core::node_set written_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_LOCKS_BACKLOG_ALLOWANCE_H
