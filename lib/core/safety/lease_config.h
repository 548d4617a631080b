// lease_config: the settings that exclusion depends on, and the times that follow from them.

#ifndef REDLOCK_LIB_CORE_SAFETY_LEASE_CONFIG_H
#define REDLOCK_LIB_CORE_SAFETY_LEASE_CONFIG_H

#include "core/safety/types.h"

namespace redlock::core {

// An attempt or adoption is granted only within this time of its start (G8). Renewals rely on all
// clients having the same limit (N9).
inline constexpr milliseconds default_attempt_limit{5000};

// How far the clocks of a client and a node may drift apart during `ttl`, rounded up.
[[nodiscard]] nanoseconds drift_of(milliseconds ttl, double drift_factor) noexcept;

// The limits of options.h are already checked.
struct lease_config {
  std::size_t nodes = 1;
  std::size_t quorum = 1;
  nanoseconds node_timeout{0};
  nanoseconds resend_pause = nanoseconds::max();  // the first of a release, up to a timeout (R4)
  milliseconds max_ttl{0};                        // that the guards cover (D6)
  double drift_factor = 0.01;
  milliseconds attempt_limit = default_attempt_limit;

  milliseconds ttl{0};
  nanoseconds renew_every{0};  // 0: only on request
  nanoseconds max_hold{0};     // 0: no limit
  nanoseconds min_validity{0};
  nanoseconds stop_margin{0};
  bool fenced = false;
  lock_mode mode = lock_mode::exclusive;
  permit_count permits = 0;  // of lock_mode::permit

  friend bool operator==(const lease_config&, const lease_config&) = default;

  [[nodiscard]] nanoseconds drift(milliseconds of) const noexcept {
    return drift_of(of, drift_factor);
  }
  // A grant must leave more validity than this (G3).
  [[nodiscard]] nanoseconds least_validity() const noexcept {
    return std::max(min_validity, stop_margin);
  }
  // How long a round waits for a node.
  [[nodiscard]] nanoseconds effective_timeout() const noexcept;
  // Until when a key is certain to exist, if it was requested at `start` and confirmed (G2).
  [[nodiscard]] time_point valid_until(time_point start, milliseconds key_ttl) const noexcept;
  // By when a key must have expired, if its command was written at `written` (R2).
  [[nodiscard]] time_point expired_by(time_point written, milliseconds key_ttl) const noexcept;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_LEASE_CONFIG_H
