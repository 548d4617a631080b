// lease_validity: whether a lease is held, and until when (rules C4, N4, R4, R5 and H2).

#ifndef REDLOCK_LIB_API_LEASE_LEASE_VALIDITY_H
#define REDLOCK_LIB_API_LEASE_LEASE_VALIDITY_H

#include <algorithm>
#include <atomic>
#include <optional>

#include "redlock/clock.h"

namespace redlock::detail {

// States only move from left to right, and may be skipped. A lease is never held again (N4).
//
//   pending -> held -> expired -> lost, released, detached or dropped
//
// Thread safety: any thread, without blocking (H2). State and deadline share one atomic word, and
// every access is sequentially consistent. An extension that races with the expiry or the end
// therefore either comes first or fails, and all threads agree on which.
class lease_validity {
 public:
  enum class state : clock::rep {
    held = 1,      // stored as the deadline, which is positive
    expired = 0,   // a thread saw the deadline pass; the loop has yet to report the loss
    pending = -1,  // not granted yet
    lost = -2,     // ended by the loop: a loss, or the manager closing
    released = -3,
    detached = -4,
    dropped = -5,  // the handle was destroyed
  };

  // Returns the deadline if the lease is held at now(), else the epoch. The caller expires the
  // lease itself, so the answer never waits for the loop (C4).
  template <class Now>
  [[nodiscard]] clock::time_point poll(Now now) noexcept {
    for (clock::rep word = word_.load(); word > 0;) {
      if (now() < to_time(word)) return to_time(word);
      if (word_.compare_exchange_weak(word, to_word(state::expired))) break;
    }
    return {};
  }

  // These read no clock: a lease stays `held` beyond its deadline until a thread polls it.
  [[nodiscard]] state current() const noexcept { return state{std::min<clock::rep>(word_, 1)}; }
  [[nodiscard]] clock::time_point deadline() const noexcept { return to_time(word_); }
  [[nodiscard]] bool has_ended() const noexcept { return current() <= state::lost; }

  void grant(clock::time_point deadline) noexcept;  // has no effect unless pending

  // Returns the previous deadline, or nothing if the lease is not held.
  [[nodiscard]] std::optional<clock::time_point> extend(clock::time_point deadline) noexcept;

  // Moves to the final state `how`. Returns false if the lease has already ended.
  // With `only_if_held`, it also does so if the lease is in any other state than `held`.
  [[nodiscard]] bool end(state how, bool only_if_held = false) noexcept;

 private:
  static constexpr clock::rep to_word(state s) noexcept { return static_cast<clock::rep>(s); }
  static clock::rep to_word(clock::time_point deadline) noexcept {
    return std::max(deadline.time_since_epoch().count(), to_word(state::expired));
  }
  static clock::time_point to_time(clock::rep word) noexcept {
    return clock::time_point{clock::duration{std::max<clock::rep>(word, 0)}};
  }

  std::atomic<clock::rep> word_ = to_word(state::pending);
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_LEASE_LEASE_VALIDITY_H
