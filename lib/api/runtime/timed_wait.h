// The library's only use of std::chrono::steady_clock, which must never judge a lease.

#ifndef REDLOCK_LIB_API_RUNTIME_TIMED_WAIT_H
#define REDLOCK_LIB_API_RUNTIME_TIMED_WAIT_H

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <stop_token>

namespace redlock::detail {

// Blocks until `done`, `stop`, or the end of `limit`.
void timed_wait(std::condition_variable_any& changed, std::unique_lock<std::mutex>& lock,
                const std::stop_token& stop, std::chrono::nanoseconds limit,
                const std::function<bool()>& done);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_RUNTIME_TIMED_WAIT_H
