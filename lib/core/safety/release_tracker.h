// release_tracker: where an operation may have set its key, and which releases it still owes (R1,
// R2, R4). It also counts the commands that each node has yet to answer.

#ifndef REDLOCK_LIB_CORE_SAFETY_RELEASE_TRACKER_H
#define REDLOCK_LIB_CORE_SAFETY_RELEASE_TRACKER_H

#include <utility>
#include <vector>

#include "core/safety/messages.h"
#include "core/safety/pending_release.h"

namespace redlock::core {

class release_tracker {
 public:
  explicit release_tracker(std::size_t nodes) : at_(nodes) {}

  // Each acquire, renewal, raise and refill is sent, perhaps written, and answered. Its key must
  // have expired by `expired_by`.
  void on_sent(node_id n) noexcept { ++at_[n].unanswered; }
  void on_written(const command& c, time_point expired_by) noexcept;
  void on_answered(node_id n) noexcept;
  void on_key_set(const command& c, time_point expired_by, time_point now) noexcept;
  // The command was lost with its connection, and may still run.
  void on_lost(node_id n, time_point expired_by) noexcept { at_[n].owed.unsure(expired_by); }
  void key_may_stand(node_id n, time_point until) noexcept { at_[n].owed.key_may_stand(until); }

  // Whether the node owes a reply that a new command of this kind must wait for (R4).
  [[nodiscard]] bool is_busy(node_id n, verb what) const noexcept;
  [[nodiscard]] node_set unanswered() const noexcept;  // owe a reply other than to a release

  // The nodes that may have the key of the current attempt.
  [[nodiscard]] node_set touched() const noexcept { return touched_; }
  void touch(node_set nodes) noexcept { touched_ = touched_ | nodes; }
  void untouch(node_id n) noexcept { touched_.erase(n); }
  node_set take_touched() noexcept { return std::exchange(touched_, {}); }

  // All attempts up to k must be released on node n. If it is `up`, the caller sends that now.
  void owe(node_id n, attempt_id k, bool up) noexcept;
  void on_released(const reply& r, bool up, nanoseconds node_timeout, time_point now) noexcept;
  void on_up(node_set nodes) noexcept;
  // Returns the nodes to which the last release is to be resent now.
  [[nodiscard]] node_set take_due(node_set up, time_point now) noexcept;
  void forget(node_set nodes) noexcept;  // their keys expire by themselves

  [[nodiscard]] node_set owing() const noexcept { return owing_; }
  [[nodiscard]] const pending_release& owed(node_id n) const noexcept { return at_[n].owed; }
  [[nodiscard]] time_point next_timer() const noexcept;

 private:
  void update_owing(node_id n) noexcept {
    at_[n].owed.settled() ? owing_.erase(n) : owing_.insert(n);
  }

  struct at_node {
    [[no_unique_address]] pending_release owed;
    std::uint16_t unanswered = 0;  // in the tail padding of `owed`
  };
  std::vector<at_node> at_;
  node_set touched_;
  node_set owing_;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_RELEASE_TRACKER_H
