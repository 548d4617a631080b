// reconnect_backoff: the pause before the next attempt to connect. It doubles with each failure,
// and half of it is random, so that clients that lost a server together do not return together.

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_RECONNECT_BACKOFF_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_RECONNECT_BACKOFF_H

#include <algorithm>
#include <cstdint>

#include "core/waiting/backoff.h"

namespace redlock::client {

class reconnect_backoff {
 public:
  // 5 ms to 1 s.
  [[nodiscard]] nanoseconds next(std::uint64_t random) noexcept {
    constexpr nanoseconds shortest = std::chrono::milliseconds{10};
    constexpr nanoseconds longest = std::chrono::milliseconds{1000};
    const nanoseconds most = std::min(longest, shortest * (1 << std::min(failures_++, 7U)));
    return core::between(most / 2, most, random);
  }

  [[nodiscard]] std::uint32_t failures() const noexcept { return failures_; }  // in a row
  void reset() noexcept { failures_ = 0; }

 private:
  std::uint32_t failures_ = 0;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_RECONNECT_BACKOFF_H
