// release_tracker: records where an operation may have set its key, and decides when to resend a
// release that is not confirmed (R1, R2, R4). It also counts the commands that each node has yet to
// answer.

#ifndef REDLOCK_LIB_CORE_SAFETY_RELEASE_TRACKER_H
#define REDLOCK_LIB_CORE_SAFETY_RELEASE_TRACKER_H

#include <utility>
#include <vector>

#include "core/safety/messages.h"

namespace redlock::core {

// pending_release: the release that one node has yet to confirm. The release of attempt k also
// covers all earlier attempts. It is resent after pauses that double, until the node gives a final
// answer or the keys must have expired.
class pending_release {
 public:
  // Notes that a command may set or extend the key, and that the key will have expired by `until`.
  void extend_key_expiry(time_point until) noexcept {
    keys_expire_at_ = std::max(keys_expire_at_, until);
  }

  // Notes that a command that sets or extends the key was lost with its connection. The command
  // could still run after a release, and leave a key for a whole TTL. That key must have expired by
  // `until`. Before that time, no answer to a release is final.
  void on_command_lost(time_point until) noexcept {
    extend_key_expiry(until);
    lost_keys_expire_at_ = std::max(lost_keys_expire_at_, until);
  }

  // Notes that the node has set the key of attempt k, and that the key lasts until `until`. The
  // client may have assumed that this key had expired, and stopped resending its release. In that
  // case the release becomes due again.
  void on_key_set(attempt_id k, time_point until, time_point now) noexcept;

  // Asks for all attempts up to k to be released. If the node is `up`, the caller sends the release
  // now. REQUIRES: k is greater than in all earlier calls.
  void request(attempt_id k, bool up) noexcept;

  // Takes the result of the release of attempt k, and plans a resend if it is not final.
  void on_answer(attempt_id k, answer a, bool up, nanoseconds first_pause, time_point now) noexcept;

  // Stops resending, because the release is confirmed or the keys expire by themselves.
  void finish() noexcept;

  // The node is connected again. A release that was waiting for the connection becomes due.
  void on_up() noexcept;
  // Returns true if the release of last() must be sent again now.
  [[nodiscard]] bool on_timer(bool up, time_point now) noexcept;

  [[nodiscard]] attempt_id last() const noexcept { return last_; }
  [[nodiscard]] bool is_pending(attempt_id k) const noexcept {
    return !is_finished() && k == last_;
  }
  [[nodiscard]] bool is_finished() const noexcept {
    return stage_ == stage::finished || stage_ == stage::silent;
  }
  // True while the node has not answered the release. Until then, the node gets no further acquire,
  // so that a stopped node collects no backlog (R4).
  [[nodiscard]] bool awaits_reply() const noexcept {
    return stage_ == stage::sent || stage_ == stage::silent;
  }
  // When to call on_timer(); `never` once the release is finished.
  [[nodiscard]] time_point next_timer() const noexcept;

 private:
  // `sent`: the release awaits its reply. `waiting`: the release will be resent. `silent`: the
  // release still awaits its reply, but the keys have expired, so it will not be resent.
  enum class stage : std::uint8_t { finished, sent, waiting, silent };

  time_point resend_at_ = never;  // When to resend; `never` to wait until the node is up.
  time_point keys_expire_at_{};   // When all keys on this node must have expired.
  // A command that was lost with its connection may still set a key. Such a key must have expired
  // by this time.
  time_point lost_keys_expire_at_{};
  attempt_id last_ = 0;  // The latest attempt whose release was requested.
  stage stage_ = stage::finished;
  std::uint8_t tries_ = 0;  // How often the release has had no final answer.
};

class release_tracker {
 public:
  explicit release_tracker(std::size_t nodes) : at_(nodes) {}

  // An acquire, renewal, raise or refill has been queued for node n.
  void on_sent(node_id n) noexcept { ++at_[n].unanswered; }
  // An acquire, renewal, raise or refill is being written. Any key that it sets must have expired
  // by `expired_by`.
  void on_written(const command& c, time_point expired_by) noexcept;
  // An acquire, renewal, raise or refill for node n has got its result.
  void on_answered(node_id n) noexcept;
  // The node has said yes to `c`, or may have run it unnoticed, and so may have set or extended the
  // key. That key must have expired by `expired_by`.
  void on_key_set(const command& c, time_point expired_by, time_point now) noexcept;
  // A command was lost with its connection, and may still run on node n.
  void on_lost(node_id n, time_point expired_by) noexcept {
    at_[n].release.on_command_lost(expired_by);
  }
  void extend_key_expiry(node_id n, time_point until) noexcept {
    at_[n].release.extend_key_expiry(until);
  }

  // True if a new command of this kind must wait, because node n still owes a reply (R4).
  [[nodiscard]] bool is_busy(node_id n, verb what) const noexcept;
  // Returns the nodes that owe a reply to a command other than a release.
  [[nodiscard]] node_set unanswered() const noexcept;

  // Returns the nodes that may have the key of the current attempt.
  [[nodiscard]] node_set possible_keys() const noexcept { return possible_keys_; }
  void add_possible_keys(node_set nodes) noexcept { possible_keys_ = possible_keys_ | nodes; }
  void remove_possible_key(node_id n) noexcept { possible_keys_.erase(n); }
  node_set take_possible_keys() noexcept { return std::exchange(possible_keys_, {}); }

  // Asks for all attempts up to k to be released on node n. If it is `up`, the caller sends the
  // release now.
  void request(node_id n, attempt_id k, bool up) noexcept;
  void on_released(const reply& r, bool up, nanoseconds first_pause, time_point now) noexcept;
  void on_up(node_set nodes) noexcept;
  // Returns the nodes to which the last release must be resent now.
  [[nodiscard]] node_set take_due(node_set up, time_point now) noexcept;
  // Gives up the releases on these nodes, and leaves their keys to expire.
  void forget(node_set nodes) noexcept;

  // Returns the nodes whose release is not finished.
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
    // The number of unanswered commands other than releases. It fits in the padding of `release`.
    std::uint16_t unanswered = 0;
  };
  std::vector<at_node> at_;  // The state of each node.
  node_set possible_keys_;
  node_set unconfirmed_;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_RELEASE_TRACKER_H
