// In virtual time, the waiting thread runs the loop instead of sleeping.

#include "api/runtime/timed_wait.h"

#include <algorithm>

namespace redlock::detail {

void timed_wait(platform::virtual_loop* virtual_time, std::condition_variable_any& changed,
                std::unique_lock<std::mutex>& lock, const std::stop_token& stop, nanoseconds limit,
                const std::function<bool()>& done) {
  if (virtual_time == nullptr) {
    limit == wait_forever ? changed.wait(lock, stop, done)
                          : changed.wait_for(lock, stop, limit, done);
    return;
  }
  const clock::time_point start = virtual_time->now();
  const clock::time_point until =
      start + std::min({limit, virtual_time->longest_wait(), platform::never - start});
  const auto is_over = [&] { return done() || stop.stop_requested(); };
  while (!is_over() && virtual_time->now() < until) {
    lock.unlock();
    virtual_time->wait(
        [&is_over, mutex = lock.mutex()] {
          const std::lock_guard guard(*mutex);
          return is_over();
        },
        until);
    lock.lock();
  }
}

}  // namespace redlock::detail
