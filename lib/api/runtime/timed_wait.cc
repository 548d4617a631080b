#include "api/runtime/timed_wait.h"

namespace redlock::detail {

void timed_wait(std::condition_variable_any& changed, std::unique_lock<std::mutex>& lock,
                const std::stop_token& stop, std::chrono::nanoseconds limit,
                const std::function<bool()>& done) {
  changed.wait_for(lock, stop, limit, done);
}

}  // namespace redlock::detail
