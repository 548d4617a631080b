// round_timeout: decides when an open round really times out. The timeout is later than the round's
// deadline if the round's commands have waited behind other commands of the same client (A2). It is
// earlier if only suspected nodes still owe a reply (A6). Moving the timeout affects no lease's
// validity, since it changes neither the round's start nor its yes votes.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_ROUND_TIMEOUT_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_ROUND_TIMEOUT_H

#include "client/topology/node_pool.h"
#include "core/safety/lock_fsm.h"

namespace redlock::client {

// Returns the time from which the commands of the open round can no longer help.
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

  // Call this after each input. If a quorum has replied but the round is undecided, it sets an
  // earlier timeout, to check whether the remaining nodes are suspected.
  //
  // The check waits for as long again as the quorum took to reply, since a stall may have delayed
  // all nodes.
  void on_input(const core::lock_fsm& lock, const node_pool& nodes, core::time_point now) noexcept {
    if (lock.round().is_late()) until_ = {};
    if (is_moved() || !awaits_minority(lock) || !nodes.suspects_early()) return;
    const core::nanoseconds grace =
        std::max<core::nanoseconds>(now - lock.round().start(), core::milliseconds{1});
    if (now + grace < lock.round().deadline()) until_ = now + grace;
  }

  // Restarts the timeout if the round's request has now been written to at least a quorum, and this
  // write comes more than a quarter of a node timeout after the round's start.
  void on_write(const core::lock_fsm& lock, const core::command& c, const node_pool& nodes,
                core::lane_id lane, core::time_point now) noexcept {
    if (!applies(lock, now) || !is_request(lock, c)) return;
    written_.insert(c.node);
    const core::lease_config& config = *lock.context().config;
    if (written_.size() >= config.quorum && now - lock.round().start() > config.node_timeout / 4) {
      // The client has just read its sockets, so silence can be judged by the real time. The clock
      // for timeouts may lag, and would let the writes to a minority prolong the round repeatedly.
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
    // A node whose connection has broken may never get this round's request (A7).
    const core::node_set unwritten = round.votes().pending() - written_ - round.cut_off();
    if (!(unwritten & answering).empty()) prolong(lock, answering, now);
  }

 private:
  [[nodiscard]] bool is_moved() const noexcept { return until_ != core::time_point{}; }
  // True if a quorum has replied, but the round still waits for other nodes. Such a round may time
  // out early (A6).
  //
  // Always false for an adoption, since nothing would retry it after an early timeout. Also false
  // while the round is raising its fence, since it then waits for nodes within the quorum (F2).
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
  // True if late writes may extend this round. They do not extend an attempt or adoption, since
  // those wait for room before their round opens (A1). Nor do they extend a renewal whose timeout
  // was already reported (N3).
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
