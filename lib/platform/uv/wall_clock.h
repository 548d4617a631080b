// The system's wall clock, which must never judge a lease.

#ifndef REDLOCK_LIB_PLATFORM_UV_WALL_CLOCK_H
#define REDLOCK_LIB_PLATFORM_UV_WALL_CLOCK_H

#include <chrono>

namespace redlock::platform::uv {

[[nodiscard]] std::chrono::system_clock::time_point wall_time() noexcept;

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_WALL_CLOCK_H
