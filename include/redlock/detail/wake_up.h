// wake_up: a condition variable for one waiter, which may destroy it as soon as it has the mutex.

#ifndef REDLOCK_DETAIL_WAKE_UP_H
#define REDLOCK_DETAIL_WAKE_UP_H

#include <condition_variable>
#include <cstdint>
#include <mutex>

#include "redlock/detail/export.h"

namespace redlock::detail {

// Both calls need the same mutex locked. It alone publishes data, so a program's race detector sees
// the order even if the library is built without one.
class REDLOCK_API wake_up {
 public:
  void wait(std::unique_lock<std::mutex>& lock) noexcept;  // May return spuriously.
  void notify_and_unlock(std::unique_lock<std::mutex>& lock) noexcept;

 private:
  std::uint32_t is_awaited_ = 0;      // The futex on Linux.
  std::condition_variable notified_;  // Only for the portable build.
};

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_WAKE_UP_H
