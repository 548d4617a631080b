// clock_rate_check: notices a server's clock that provably gains more than drift_factor on the
// client's. A delay can hide a gain, but cannot feign one. The result is only used for a warning.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_CLOCK_RATE_CHECK_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_CLOCK_RATE_CHECK_H

#include <algorithm>

#include "core/safety/guard.h"

namespace redlock::client {

class clock_rate_check {
 public:
  explicit clock_rate_check(double drift_factor) noexcept
      : rate_(1 + std::max(drift_factor, least_factor)) {}

  // Forgets the earlier samples.
  void start_from(const core::clock_sample& s) noexcept { base_ = s; }

  // Returns true if the clock has gained too much since an earlier sample. Each gain counts once.
  [[nodiscard]] bool shows_gain(const core::clock_sample& s) noexcept;

 private:
  static constexpr double least_factor = 0.001;  // Sound clocks differ by less.
  static constexpr core::milliseconds tolerance{50};

  double rate_;
  core::clock_sample base_;  // The earlier sample that gives the strictest bound.
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_CLOCK_RATE_CHECK_H
