#include "client/topology/clock_rate_check.h"

namespace redlock::client {

bool clock_rate_check::shows_gain(const core::clock_sample& s) noexcept {
  const core::nanoseconds elapsed = s.shown - base_.shown;
  const bool has_gained = elapsed > (s.received - base_.sent) * rate_ + tolerance;
  if (has_gained || elapsed < (s.sent - base_.sent) * rate_) base_ = s;
  return has_gained;
}

}  // namespace redlock::client
