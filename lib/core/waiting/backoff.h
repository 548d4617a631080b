// The retry policies, which decide how long an acquire pauses between attempts. They read no clock,
// and get their random numbers as arguments.

#ifndef REDLOCK_LIB_CORE_WAITING_BACKOFF_H
#define REDLOCK_LIB_CORE_WAITING_BACKOFF_H

#include <algorithm>
#include <optional>

#include "core/safety/types.h"

namespace redlock::core {

// A retry policy and its parameters, as described for lock_options in options.h.
struct backoff {
  retry_policy policy = retry_policy::hybrid;
  nanoseconds delay{0};  // At least 1 ms.
  nanoseconds max{0};    // At least `delay`.
  nanoseconds spin_interval = milliseconds{5};
  nanoseconds spin_budget = milliseconds{200};
  std::uint32_t spin_tries = 0;  // With 0, only spin_budget limits the spinning.
  nanoseconds short_hold = milliseconds{50};
  nanoseconds long_hold = milliseconds{200};
  pause_function own = nullptr;  // The user's function, for retry_policy::custom.
  void* context = nullptr;       // The user's argument for that function.

  friend bool operator==(const backoff&, const backoff&) = default;

  // True if the policy needs to know how long the resource is usually held.
  [[nodiscard]] bool needs_hold_times() const noexcept {
    return policy == retry_policy::adaptive || policy == retry_policy::custom;
  }
};

// pacing: computes the successive pauses of one operation.
class pacing {
 public:
  // Returns the next pause, which is at least 1 ms, or nothing if the policy gives up.
  [[nodiscard]] std::optional<nanoseconds> next(const backoff& how, const pause_request& at,
                                                std::uint64_t random) noexcept;

 private:
  [[nodiscard]] std::optional<nanoseconds> spin(const backoff& how, const pause_request& at,
                                                std::uint64_t random) noexcept;
  [[nodiscard]] nanoseconds exponential(const backoff& how, std::uint64_t random) noexcept;
  [[nodiscard]] nanoseconds hybrid(const backoff& how, const pause_request& at,
                                   std::uint64_t random) noexcept;

  std::uint32_t spun_ = 0;        // The number of short pauses so far.
  std::uint32_t backed_off_ = 0;  // The number of exponential pauses so far.
};

// Returns a random pause of 1 to 20 ms, for clients that would otherwise all retry at the same
// moment.
[[nodiscard]] nanoseconds soon(std::uint64_t random) noexcept;

// hold_times: estimates how long a resource is usually held, from what this process sees of it. The
// estimate affects only the pauses of the adaptive and custom retry policies.
class hold_times {
 public:
  // Records who holds the resource now. `holder` is any number that identifies the holder, or 0 if
  // it is free.
  void saw(std::uint64_t holder, time_point now) noexcept {
    if (holder == holder_) return;
    if (holder_ != 0) note(now - since_);
    holder_ = holder;
    since_ = now;
  }

  // Returns the 99th percentile of the recent hold times, or 0 before a whole hold has been seen.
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

  std::array<nanoseconds, samples_max> times_{};  // A ring buffer of the latest hold times.
  std::size_t next_ = 0;                          // Where the next hold time goes in it.
  std::size_t count_ = 0;
  std::uint64_t holder_ = 0;  // The current holder, which was first seen at since_.
  time_point since_{};
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_BACKOFF_H
