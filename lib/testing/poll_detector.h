// poll_detector: recognizes a test that polls with real sleeps, and converts them to virtual time.

#ifndef REDLOCK_LIB_TESTING_POLL_DETECTOR_H
#define REDLOCK_LIB_TESTING_POLL_DETECTOR_H

#include <algorithm>
#include <chrono>
#include <utility>

namespace redlock::testing {

// A pause only counts after a failed acquire or while a future is pending, so that a test which is
// merely slow stays deterministic. Thread safety: one thread at a time.
class poll_detector {
 public:
  using duration = std::chrono::nanoseconds;

  void on_acquire_failed() noexcept { has_failed_ = true; }

  // `pause` is the real time between two calls.
  void on_pause(duration pause, bool is_future_pending) noexcept {
    if (pause < pause_min) return;
    if (!std::exchange(has_failed_, false) && !is_future_pending) return;
    if (polled_ >= patience) owed_ = std::min(owed_ + pause, step_max);
    polled_ += std::min(pause, patience / pauses_min);
  }

  // The virtual time that should pass after a call. It is 0 if the call has ended the polling.
  [[nodiscard]] duration take_step(bool is_future_pending) noexcept {
    return has_failed_ || is_future_pending ? std::exchange(owed_, {}) : duration{0};
  }

 private:
  static constexpr duration pause_min = std::chrono::milliseconds{1};
  static constexpr duration patience = std::chrono::seconds{2};
  // These two limit the effect of a stop in a debugger.
  static constexpr int pauses_min = 8;
  static constexpr duration step_max = std::chrono::seconds{1};

  bool has_failed_ = false;  // since the last pause
  duration polled_{0};
  duration owed_{0};
};

}  // namespace redlock::testing

#endif  // REDLOCK_LIB_TESTING_POLL_DETECTOR_H
