// Waits on a condition variable in the time of a lock_manager, real or virtual.

#ifndef REDLOCK_LIB_API_RUNTIME_TIMED_WAIT_H
#define REDLOCK_LIB_API_RUNTIME_TIMED_WAIT_H

#include <condition_variable>
#include <functional>
#include <mutex>
#include <stop_token>

#include "platform/virtual_loop.h"

namespace redlock::detail {

// The text for a failure that virtual_loop::longest_wait() has caused.
inline constexpr const char* wait_limit_text =
    "a single-threaded test cluster ends a wait after one virtual hour";

// Returns when `done`, on `stop`, or after `limit`, which may be wait_forever. `lock` is held on
// entry, on return, and during `done`. `virtual_time` is null in real time.
void timed_wait(platform::virtual_loop* virtual_time, std::condition_variable_any& changed,
                std::unique_lock<std::mutex>& lock, const std::stop_token& stop, nanoseconds limit,
                const std::function<bool()>& done);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_RUNTIME_TIMED_WAIT_H
