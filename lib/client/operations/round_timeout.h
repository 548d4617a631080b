// round_timeout: decides when an open round really times out. The timeout is later than the round's
// deadline if the round's commands have waited behind other commands of the same client (A2). It is
// earlier if only suspected nodes still owe a reply (A6). Moving the timeout affects no lease's
// validity, since it changes neither the round's start nor its yes votes.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_ROUND_TIMEOUT_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_ROUND_TIMEOUT_H

#include "client/topology/node_pool.h"
#include "core/safety/lock_fsm.h"

namespace redlock::client {

// Returns the time at which it becomes too late for the open round's commands to be of any use.
[[nodiscard]] inline core::time_point last_useful_time(const core::lock_fsm& lock) noexcept {
  if (lock.is_pending()) return lock.round().deadline();
  if (lock.round().kind() == core::round_kind::release) return core::never;
  const core::time_point until = lock.lease().valid_until();
  return lock.is_held() ? until - lock.context().config->stop_margin : until;
}

// The session resets this object whenever a new round opens.
class round_timeout {
 public:
  // Returns when to call on_timeout(); `never` if no round is open.
  [[nodiscard]] core::time_point due(const core::lock_fsm& lock) const noexcept {
    return is_moved() && lock.round().is_open() ? until_ : lock.next_timeout();
  }

  // Call this after each input. If a quorum has replied but the round still waits for other nodes,
  // this makes due() earlier. on_timeout() then checks whether those nodes are suspected.
  //
  // The other nodes first get as much extra time as the quorum took to reply, since a stall may
  // have delayed all nodes.
  void on_input(const core::lock_fsm& lock, const node_pool& nodes, core::time_point now) noexcept {
    if (lock.round().is_late()) until_ = {};
    if (is_moved() || !awaits_minority(lock) || !nodes.suspects_early()) return;
    const core::nanoseconds grace =
        std::max<core::nanoseconds>(now - lock.round().start(), core::milliseconds{1});
    if (now + grace < lock.round().deadline()) until_ = now + grace;
  }

  // Call this when command `c` is written. A late write restarts the timeout, once the round's
  // request has been written to a quorum. A write is late if it comes more than a quarter of a node
  // timeout after the round's start.
  void on_write(const core::lock_fsm& lock, const core::command& c, const node_pool& nodes,
                core::lane_id lane, core::time_point now) noexcept {
    if (!applies(lock, now) || !is_request(lock, c)) return;
    written_.insert(c.node);
    const core::lease_config& config = *lock.context().config;
    if (written_.size() >= config.quorum && now - lock.round().start() > config.node_timeout / 4) {
      // Measure the nodes' silence against `now`, which is safe because the client has just read
      // its sockets. The timeout_clock may lag behind `now`. Silent nodes would then still count as
      // answering, and each write to a minority could prolong the round again.
      prolong(lock, nodes.lane(lane).answering(now - config.node_timeout), now);
    }
  }

  // Call this when due() is reached. It may postpone due() in two cases: an awaited node is not
  // suspected after all, or the request has yet to be written to a node that is answering.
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
    // Extend the round if an answering node has not been sent the request yet. Leave out the nodes
    // whose connection broke during the round (cut_off), since they may never get the request (A7).
    const core::node_set unwritten = round.votes().pending() - written_ - round.cut_off();
    if (!(unwritten & answering).empty()) prolong(lock, answering, now);
  }

 private:
  [[nodiscard]] bool is_moved() const noexcept { return until_ != core::time_point{}; }
  // True if a quorum has replied, but the round still waits for other nodes. Such a round may time
  // out early (A6).
  //
  // The result is false for an adoption, since nothing would retry the adoption after an early
  // timeout. It is also false while the round raises its fence, since the awaited nodes are then
  // part of the quorum (F2).
  [[nodiscard]] static bool awaits_minority(const core::lock_fsm& lock) noexcept {
    const core::quorum_round& round = lock.round();
    if (!round.is_open()) return false;
    if (round.has_won()) return lock.state() == core::lock_state::releasing;
    return !round.votes().no().empty() && round.votes().has_quorum_of_replies() &&
           !round.is_late() && (lock.state() == core::lock_state::acquiring || lock.is_held());
  }
  // Restarts the timeout, but only if the answering nodes can still complete a quorum.
  void prolong(const core::lock_fsm& lock, core::node_set answering,
               core::time_point now) noexcept {
    const core::lease_config& config = *lock.context().config;
    const core::ballot& votes = lock.round().votes();
    if ((votes.yes() | (votes.pending() & answering)).size() < config.quorum) return;
    until_ = now + config.effective_timeout();
  }
  // True if late writes may extend this round. Two kinds of round are never extended. An attempt or
  // adoption has already waited for room before its round opened (A1). A renewal that is_late() has
  // already reported its timeout (N3).
  [[nodiscard]] static bool applies(const core::lock_fsm& lock, core::time_point now) noexcept {
    return !lock.is_pending() && lock.round().is_open() && !lock.round().is_late() &&
           now < last_useful_time(lock);
  }
  // True if `c` is the open round's own request to its node.
  [[nodiscard]] static bool is_request(const core::lock_fsm& lock,
                                       const core::command& c) noexcept {
    if (lock.round().kind() != core::round_kind::release) return lock.round().includes(c);
    // A resent release must not extend the round. Its delay comes from a failure of its node, not
    // from the client's backlog.
    return c.what == core::verb::release && c.attempt == lock.context().attempt && !c.is_resent;
  }

  core::time_point until_{};  // Replaces the round's deadline, unless it is time_point{}.
  core::node_set written_;    // The nodes to which the round's request has been written.
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_ROUND_TIMEOUT_H
