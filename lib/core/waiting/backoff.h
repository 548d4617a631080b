// How long to pause before the next attempt. No clock; the randomness is an argument.

#ifndef REDLOCK_LIB_CORE_WAITING_BACKOFF_H
#define REDLOCK_LIB_CORE_WAITING_BACKOFF_H

#include <algorithm>
#include <optional>

#include "core/safety/types.h"

namespace redlock::core {

// The policy and its numbers, within the limits of options.h.
struct backoff {
  retry_policy policy = retry_policy::hybrid;
  nanoseconds delay{0};  // at least 1 ms
  nanoseconds max{0};    // at least delay
  nanoseconds spin_interval = milliseconds{5};
  nanoseconds spin_budget = milliseconds{200};
  std::uint32_t spin_tries = 0;  // 0: no limit but the budget
  nanoseconds short_hold = milliseconds{50};
  nanoseconds long_hold = milliseconds{200};
  pause_function own = nullptr;  // of retry_policy::custom
  void* context = nullptr;

  friend bool operator==(const backoff&, const backoff&) = default;

  // Whether the policy depends on how long the resource is usually held.
  [[nodiscard]] bool needs_hold_times() const noexcept {
    return policy == retry_policy::adaptive || policy == retry_policy::custom;
  }
};

// The pauses of one operation, one after the other.
class pacing {
 public:
  // The next pause; `nullopt` if the policy gives up. At least 1 ms; at most about `max`, or 1.5
  // times delay (fixed), or 1.5 times spin_interval, or what the user's function says.
  [[nodiscard]] std::optional<nanoseconds> next(const backoff& how, const pause_request& at,
                                                std::uint64_t random) noexcept;

 private:
  [[nodiscard]] std::optional<nanoseconds> spin(const backoff& how, const pause_request& at,
                                                std::uint64_t random) noexcept;
  [[nodiscard]] nanoseconds exponential(const backoff& how, std::uint64_t random) noexcept;
  [[nodiscard]] nanoseconds hybrid(const backoff& how, const pause_request& at,
                                   std::uint64_t random) noexcept;

  std::uint32_t spun_ = 0;
  std::uint32_t backed_off_ = 0;
};

// A short random pause, for when an obstacle has gone for all clients at once.
[[nodiscard]] nanoseconds soon(std::uint64_t random) noexcept;

// hold_times: how long a resource is usually held, as one process sees it; for
// retry_policy::adaptive. This is a guess, and affects only the pauses between attempts.
class hold_times {
 public:
  // `holder` was seen to have the resource: any number that identifies it, or 0 for nobody.
  void saw(std::uint64_t holder, time_point now) noexcept {
    if (holder == holder_) return;
    if (holder_ != 0) note(now - since_);
    holder_ = holder;
    since_ = now;
  }

  // The time that 99 of 100 holds did not exceed, of the last `kept`; 0 if no hold was seen from
  // its beginning to its end yet.
  [[nodiscard]] nanoseconds usual() const noexcept {
    if (count_ == 0) return nanoseconds{0};
    auto sorted = times_;
    const auto end = sorted.begin() + static_cast<std::ptrdiff_t>(count_);
    const auto nearest_rank = static_cast<std::ptrdiff_t>((count_ * 99 + 99) / 100 - 1);
    std::nth_element(sorted.begin(), sorted.begin() + nearest_rank, end);
    return sorted[static_cast<std::size_t>(nearest_rank)];
  }

 private:
  static constexpr std::size_t samples_max = 128;

  void note(nanoseconds held) noexcept {
    times_[next_] = std::max(held, nanoseconds{1});
    next_ = (next_ + 1) % samples_max;
    count_ = std::min(count_ + 1, samples_max);
  }

  std::array<nanoseconds, samples_max> times_{};
  std::size_t next_ = 0;
  std::size_t count_ = 0;
  std::uint64_t holder_ = 0;
  time_point since_{};
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_BACKOFF_H
