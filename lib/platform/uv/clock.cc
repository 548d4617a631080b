// redlock::clock, read from the system.

#include "redlock/clock.h"

#include <ctime>

#include "platform/uv/system.h"

namespace redlock {

clock::time_point clock::now() noexcept {
  timespec t{};
  clock_gettime(platform::uv::os::lease_clock, &t);
  return time_point{std::chrono::seconds{t.tv_sec} + std::chrono::nanoseconds{t.tv_nsec}};
}

}  // namespace redlock
