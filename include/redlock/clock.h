/// @file
/// The clock that leases are measured on.

#ifndef REDLOCK_CLOCK_H
#define REDLOCK_CLOCK_H

#include <chrono>

#include "redlock/detail/export.h"

namespace redlock {

/// The clock of every lease and deadline: CLOCK_BOOTTIME, or on macOS CLOCK_MONOTONIC_RAW.
///
/// It meets the standard's Clock requirements, never goes back, and keeps counting while the
/// machine is suspended. On std::chrono::steady_clock, a lease would still look valid after a
/// laptop or VM has slept.
///
/// Thread safety: any thread.
struct REDLOCK_API clock {
  using duration = std::chrono::nanoseconds;          ///< The clock's resolution.
  using rep = duration::rep;                          ///< The type of a tick count.
  using period = duration::period;                    ///< The length of a tick, in seconds.
  using time_point = std::chrono::time_point<clock>;  ///< An instant on this clock.
  static constexpr bool is_steady = true;             ///< The clock never goes back.

  /// Returns the current time.
  [[nodiscard]] static time_point now() noexcept;
};

}  // namespace redlock

#endif  // REDLOCK_CLOCK_H
