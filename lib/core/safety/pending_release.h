// pending_release: the release that one node has yet to confirm (R1, R2, R4).
//
//            owe()          no final answer
//   settled ───────► asked ─────────────────────► waiting
//                      ▲        on_timer()            │
//                      └─────────────────────────────┘
//
// Without a connection, owe() leads to waiting. A final answer, or the expiry of the keys, settles
// it from either state. If the keys expire while the node owes its answer, the state is `silent`.
// One release covers all attempts up to its own. It is resent after 1, 2, 4, … node timeouts.

#ifndef REDLOCK_LIB_CORE_SAFETY_PENDING_RELEASE_H
#define REDLOCK_LIB_CORE_SAFETY_PENDING_RELEASE_H

#include "core/safety/types.h"

namespace redlock::core {

class pending_release {
 public:
  // A command that may set or extend the key was emitted; the key must have expired by `until`.
  void key_may_stand(time_point until) noexcept { until_ = std::max(until_, until); }

  // Such a command was lost with its connection, and may still be executed: no answer is final
  // before `until`. Otherwise a late acquire would leave a key for a whole TTL.
  void unsure(time_point until) noexcept {
    key_may_stand(until);
    unsure_until_ = std::max(unsure_until_, until);
  }

  // The node has confirmed the key of attempt k, which now stands until `until`. If its release was
  // given up because the key should have expired, it is owed again.
  void on_key_set(attempt_id k, time_point until, time_point now) noexcept;

  // All attempts up to k are to be released. The caller sends the release now if the node is `up`.
  // REQUIRES: k is greater than in all earlier calls.
  void owe(attempt_id k, bool up) noexcept;

  // What became of the release of attempt k.
  void on_answer(attempt_id k, answer a, bool up, nanoseconds node_timeout,
                 time_point now) noexcept;

  // Nothing is owed any more: it is confirmed, or the keys expire by themselves.
  void settle() noexcept;

  // The node takes commands again: a release that waited for that is due.
  void on_up() noexcept;
  // Whether to send the release of last() again.
  [[nodiscard]] bool on_timer(bool up, time_point now) noexcept;

  [[nodiscard]] attempt_id last() const noexcept { return last_; }
  [[nodiscard]] bool owes(attempt_id k) const noexcept { return !settled() && k == last_; }
  [[nodiscard]] bool settled() const noexcept {
    return stage_ == stage::settled || stage_ == stage::silent;
  }
  // The node has yet to answer; until then it is asked for nothing else (R4).
  [[nodiscard]] bool is_asked() const noexcept {
    return stage_ == stage::asked || stage_ == stage::silent;
  }
  [[nodiscard]] time_point next_timer() const noexcept;  // `never` when settled

 private:
  enum class stage : std::uint8_t { settled, asked, waiting, silent };

  time_point again_ = never;   // waiting: when to ask again; `never`: once the node is up
  time_point until_{};         // when every key must have expired
  time_point unsure_until_{};  // when the keys of lost commands must have expired
  attempt_id last_ = 0;        // the last that was owed
  stage stage_ = stage::settled;
  std::uint8_t tries_ = 0;  // without a final answer
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_PENDING_RELEASE_H
