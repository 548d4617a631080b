// release_tracker: where an operation may have set its key, and which releases it still owes (R1,
// R2, R4). It also counts the commands that each node has yet to answer.

#ifndef REDLOCK_LIB_CORE_SAFETY_RELEASE_TRACKER_H
#define REDLOCK_LIB_CORE_SAFETY_RELEASE_TRACKER_H

#include <utility>
#include <vector>

#include "core/safety/messages.h"

namespace redlock::core {

// pending_release: the release that one node has yet to confirm (R1, R2, R4).
//
//            owe()          no final answer
//   settled ───────► asked ─────────────────────► waiting
//                      ▲        on_timer()           │
//                      └─────────────────────────────┘
//
// Without a connection, owe() leads to waiting. A final answer, or the expiry of the keys, settles
// it from either state. If the keys expire while the node owes its answer, the state is `silent`.
// One release covers all attempts up to its own. It is resent after pauses that double.
class pending_release {
 public:
  // A command that may set or extend the key was emitted; the key must have expired by `until`.
  void extend_key_expiry(time_point until) noexcept {
    keys_expire_at_ = std::max(keys_expire_at_, until);
  }

  // Such a command was lost with its connection, and may still be executed: no answer is final
  // before `until`. Otherwise a late acquire would leave a key for a whole TTL.
  void on_command_lost(time_point until) noexcept {
    extend_key_expiry(until);
    lost_keys_expire_at_ = std::max(lost_keys_expire_at_, until);
  }

  // The node has confirmed the key of attempt k, which now stands until `until`. If its release was
  // given up because the key should have expired, it is owed again.
  void on_key_set(attempt_id k, time_point until, time_point now) noexcept;

  // All attempts up to k are to be released. The caller sends the release now if the node is `up`.
  // REQUIRES: k is greater than in all earlier calls.
  void request(attempt_id k, bool up) noexcept;

  // What became of the release of attempt k.
  void on_answer(attempt_id k, answer a, bool up, nanoseconds first_pause, time_point now) noexcept;

  // Nothing is owed any more: it is confirmed, or the keys expire by themselves.
  void finish() noexcept;

  // The node takes commands again: a release that waited for that is due.
  void on_up() noexcept;
  // Whether to send the release of last() again.
  [[nodiscard]] bool on_timer(bool up, time_point now) noexcept;

  [[nodiscard]] attempt_id last() const noexcept { return last_; }
  [[nodiscard]] bool is_pending(attempt_id k) const noexcept {
    return !is_finished() && k == last_;
  }
  [[nodiscard]] bool is_finished() const noexcept {
    return stage_ == stage::finished || stage_ == stage::silent;
  }
  // The node has yet to answer; until then it is asked for nothing else (R4).
  [[nodiscard]] bool awaits_reply() const noexcept {
    return stage_ == stage::sent || stage_ == stage::silent;
  }
  [[nodiscard]] time_point next_timer() const noexcept;  // `never` when settled

 private:
  enum class stage : std::uint8_t { finished, sent, waiting, silent };

  time_point resend_at_ = never;      // waiting: when to ask again; `never`: once the node is up
  time_point keys_expire_at_{};       // when every key must have expired
  time_point lost_keys_expire_at_{};  // when the keys of lost commands must have expired
  attempt_id last_ = 0;               // the last that was owed
  stage stage_ = stage::finished;
  std::uint8_t tries_ = 0;  // without a final answer
};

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
  void on_lost(node_id n, time_point expired_by) noexcept {
    at_[n].release.on_command_lost(expired_by);
  }
  void extend_key_expiry(node_id n, time_point until) noexcept {
    at_[n].release.extend_key_expiry(until);
  }

  // Whether the node owes a reply that a new command of this kind must wait for (R4).
  [[nodiscard]] bool is_busy(node_id n, verb what) const noexcept;
  [[nodiscard]] node_set unanswered() const noexcept;  // owe a reply other than to a release

  // The nodes that may have the key of the current attempt.
  [[nodiscard]] node_set possible_keys() const noexcept { return possible_keys_; }
  void add_possible_keys(node_set nodes) noexcept { possible_keys_ = possible_keys_ | nodes; }
  void remove_possible_key(node_id n) noexcept { possible_keys_.erase(n); }
  node_set take_possible_keys() noexcept { return std::exchange(possible_keys_, {}); }

  // All attempts up to k must be released on node n. If it is `up`, the caller sends that now.
  void request(node_id n, attempt_id k, bool up) noexcept;
  void on_released(const reply& r, bool up, nanoseconds first_pause, time_point now) noexcept;
  void on_up(node_set nodes) noexcept;
  // Returns the nodes to which the last release is to be resent now.
  [[nodiscard]] node_set take_due(node_set up, time_point now) noexcept;
  void forget(node_set nodes) noexcept;  // their keys expire by themselves

  [[nodiscard]] node_set unconfirmed() const noexcept { return unconfirmed_; }
  [[nodiscard]] const pending_release& release_on(node_id n) const noexcept {
    return at_[n].release;
  }
  [[nodiscard]] time_point next_timer() const noexcept;

 private:
  void update_unconfirmed(node_id n) noexcept {
    if (at_[n].release.is_finished()) {
      unconfirmed_.erase(n);
    } else {
      unconfirmed_.insert(n);
    }
  }

  struct at_node {
    [[no_unique_address]] pending_release release;
    std::uint16_t unanswered = 0;  // in the tail padding of `owed`
  };
  std::vector<at_node> at_;
  node_set possible_keys_;
  node_set unconfirmed_;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_RELEASE_TRACKER_H
