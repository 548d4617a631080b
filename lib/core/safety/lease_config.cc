#include "core/safety/lease_config.h"

#include <cmath>

namespace redlock::core {

nanoseconds drift_of(milliseconds ttl, double drift_factor) noexcept {
  const auto whole = static_cast<double>(nanoseconds{ttl}.count());
  return nanoseconds{static_cast<std::int64_t>(std::ceil(whole * drift_factor))} + milliseconds{2};
}

nanoseconds lease_config::effective_timeout() const noexcept {
  return std::min<nanoseconds>(node_timeout, nanoseconds{ttl} / 2);
}

time_point lease_config::valid_until(time_point start, milliseconds key_ttl) const noexcept {
  return start + key_ttl - drift(key_ttl);
}

// The TTL starts only when the node runs the command. The result allows one timeout for that delay.
time_point lease_config::expired_by(time_point written, milliseconds key_ttl) const noexcept {
  return written + effective_timeout() + key_ttl + drift(key_ttl);
}

}  // namespace redlock::core
