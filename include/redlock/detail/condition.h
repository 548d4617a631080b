// condition: a condition variable whose waits end at a stop request, and ignore the wall clock.

#ifndef REDLOCK_DETAIL_CONDITION_H
#define REDLOCK_DETAIL_CONDITION_H

#include <chrono>
#include <functional>
#include <list>
#include <mutex>
#include <stop_token>

namespace redlock::detail {

// All calls need the same mutex locked.
class condition {
 public:
  // Blocks until `done`, `stop`, or the end of `limit`.
  void wait(std::unique_lock<std::mutex>& lock, const std::stop_token& stop,
            std::chrono::nanoseconds limit, const std::function<bool()>& done);
  void notify_one();
  void notify_all();

 private:
  class sleeper;
  std::list<sleeper*> sleepers_;
};

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_CONDITION_H
