// lease_config: the settings that exclusion depends on, and the deadlines computed from them.

#ifndef REDLOCK_LIB_CORE_SAFETY_LEASE_CONFIG_H
#define REDLOCK_LIB_CORE_SAFETY_LEASE_CONFIG_H

#include "core/safety/types.h"

namespace redlock::core {

// An attempt or adoption is granted only within this time of its start (G8). All clients must use
// the same limit, because each client waits this long before it counts a restarted node's votes on
// renewals (N9).
inline constexpr milliseconds default_attempt_limit{5000};

// The steps into which the grid of renewals divides their interval (N6). Each number of steps is a
// power of two, so that a finer grid has all times of a coarser one.
inline constexpr std::uint16_t renewal_steps_min = 64;
inline constexpr std::uint16_t renewal_steps_max = 1024;

// Returns how far the clocks of a client and a node may drift apart during `ttl`, rounded up.
[[nodiscard]] nanoseconds drift_of(milliseconds ttl, double drift_factor) noexcept;

// The API layer has already checked these values against the limits in options.h.
struct lease_config {
  std::size_t nodes = 1;
  std::size_t quorum = 1;
  nanoseconds node_timeout{0};
  nanoseconds connect_timeout{0};  // How long a call waits for connections that are being made.
  // The pause before an unconfirmed release is first resent. The node timeout caps it (R4).
  nanoseconds resend_pause = nanoseconds::max();
  milliseconds max_ttl{0};  // The longest TTL of a lease. The guards cover at least that (D6).
  double drift_factor = 0.01;
  milliseconds attempt_limit = default_attempt_limit;

  milliseconds ttl{0};
  nanoseconds renew_every{0};   // The interval of automatic renewals; 0 turns them off.
  nanoseconds max_hold{0};      // How long renewals may keep the lock; 0 means no limit.
  nanoseconds min_validity{0};  // The validity that the user needs at the grant.
  nanoseconds stop_margin{0};   // How long before the expiry the stop signal fires.
  bool fenced = false;
  lock_mode mode = lock_mode::exclusive;
  permit_count permits = 0;  // The size of the semaphore; 0 for other locks.
  std::uint16_t renewal_steps = renewal_steps_min;

  friend bool operator==(const lease_config&, const lease_config&) = default;

  [[nodiscard]] nanoseconds drift(milliseconds of) const noexcept {
    return drift_of(of, drift_factor);
  }
  // A lock is granted only if more than this much validity is left (G3).
  [[nodiscard]] nanoseconds least_validity() const noexcept {
    return std::max(min_validity, stop_margin);
  }
  // How long a round waits for a node: the node timeout, but at most half the TTL.
  [[nodiscard]] nanoseconds effective_timeout() const noexcept;
  // Returns the time until which a node's key is certain to exist. The node must have confirmed the
  // request that set or extended the key, and `start` is when that request began (G2).
  [[nodiscard]] time_point valid_until(time_point start, milliseconds key_ttl) const noexcept;
  // By when a key must have expired, if its command was written at `written` (R2).
  [[nodiscard]] time_point expired_by(time_point written, milliseconds key_ttl) const noexcept;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_LEASE_CONFIG_H
