// The library's only use of std::chrono::steady_clock, which must never judge a lease.
//
// A thread sleeps on a future. Some builds of libstdc++, such as conda-forge's, time the waits of
// a std::condition_variable by the wall clock, so that a backward step would lengthen them.

#include "redlock/detail/condition.h"

#include <algorithm>
#include <atomic>
#include <future>

namespace redlock::detail {

class condition::sleeper {
 public:
  // Returns false if it was woken before.
  bool wake() {
    if (is_woken_.exchange(true)) return false;
    waking_.set_value();
    return true;
  }

  void sleep(const std::stop_token& stop, std::chrono::nanoseconds limit) {
    const std::stop_callback on_stop(stop, [this] { wake(); });
    // The standard library adds the limit to its clock's time, which could overflow.
    woken_.wait_for(std::min<std::chrono::nanoseconds>(limit, std::chrono::years{100}));
  }

 private:
  std::atomic<bool> is_woken_ = false;
  std::promise<void> waking_;
  std::future<void> woken_ = waking_.get_future();
};

void condition::wait(std::unique_lock<std::mutex>& lock, const std::stop_token& stop,
                     std::chrono::nanoseconds limit, const std::function<bool()>& done) {
  const auto start = std::chrono::steady_clock::now();
  while (!done() && !stop.stop_requested()) {
    const auto waited = std::chrono::steady_clock::now() - start;
    if (waited >= limit) return;
    sleeper me;
    const auto place = sleepers_.insert(sleepers_.end(), &me);
    lock.unlock();
    me.sleep(stop, limit - waited);
    lock.lock();
    sleepers_.erase(place);
  }
}

void condition::notify_one() {
  for (sleeper* const s : sleepers_) {
    if (s->wake()) return;
  }
}

void condition::notify_all() {
  for (sleeper* const s : sleepers_) s->wake();
}

}  // namespace redlock::detail
