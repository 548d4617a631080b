// round_timeout: moves the timeout of an open round. It comes later while the round's commands wait
// behind others of the same client (A2), and earlier if only suspected nodes owe a reply (A6). The
// round's start and its yes votes never change, so no validity depends on this.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_ROUND_TIMEOUT_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_ROUND_TIMEOUT_H

#include "client/topology/node_pool.h"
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
class round_timeout {
 public:
  // When to call on_timeout(); `never` without an open round.
  [[nodiscard]] core::time_point due(const core::lock_fsm& lock) const noexcept {
    return is_moved() && lock.round().is_open() ? until_ : lock.next_timeout();
  }

  // After each input. The other nodes get at least as long again as the quorum has taken, since a
  // stall may have delayed them all.
  void on_input(const core::lock_fsm& lock, const node_pool& nodes, core::time_point now) noexcept {
    if (lock.round().is_late()) until_ = {};
    if (is_moved() || !awaits_minority(lock) || !nodes.suspects_early()) return;
    const core::nanoseconds grace =
        std::max<core::nanoseconds>(now - lock.round().start(), core::milliseconds{1});
    if (now + grace < lock.round().deadline()) until_ = now + grace;
  }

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

  // May put due() off: for a node that is not suspected, or that answers but was not asked yet.
  void on_timeout(const core::lock_fsm& lock, const node_pool& nodes, core::lane_id lane,
                  core::time_point now) noexcept {
    const core::quorum_round& round = lock.round();
    if (due(lock) < round.deadline()) {
      until_ = nodes.suspected_at(lane, round.awaited(), round.start());
      if (!awaits_minority(lock) || until_ > round.deadline()) until_ = round.deadline();
      if (until_ < round.deadline() || now < until_) return;
    }
    if (!applies(lock, now)) return;
    const core::node_set answering = nodes.answering_nodes(lane);
    const core::node_set unwritten = lock.round().votes().pending() - written_;
    if (!(unwritten & answering).empty()) prolong(lock, answering, now);
  }

 private:
  [[nodiscard]] bool is_moved() const noexcept { return until_ != core::time_point{}; }
  // True if a quorum has replied without settling the round. Nothing would retry an adoption, and a
  // round that raises its fence (F2) waits for the quorum itself.
  [[nodiscard]] static bool awaits_minority(const core::lock_fsm& lock) noexcept {
    const core::quorum_round& round = lock.round();
    if (!round.is_open()) return false;
    if (round.has_won()) return lock.state() == core::lock_state::releasing;
    return !round.votes().no().empty() && round.votes().has_quorum_of_replies() &&
           !round.is_late() && (lock.state() == core::lock_state::acquiring || lock.is_held());
  }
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
    // A repeated release is late because of its node, not because of a backlog.
    return c.what == core::verb::release && c.attempt == lock.context().attempt && !c.is_resent;
  }

  core::time_point until_{};  // replaces the round's deadline, unless it is the epoch
  core::node_set written_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_ROUND_TIMEOUT_H
