#include "platform/uv/wall_clock.h"

namespace redlock::platform::uv {

std::chrono::system_clock::time_point wall_time() noexcept {
  return std::chrono::system_clock::now();
}

}  // namespace redlock::platform::uv
