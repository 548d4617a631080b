// shared_mutex: readers and writers of one resource in the shape of std::shared_timed_mutex, for
// std::shared_lock and std::unique_lock.
//
//   redlock::shared_mutex catalogue(locks, "catalogue");
//   std::shared_lock reading(catalogue, 2s);
//   if (reading && catalogue.held()) …
//
// It promises as little as redlock::mutex: mutex.h says what. Where you can, use
// lock_manager::acquire_shared() and acquire().

#ifndef REDLOCK_SHARED_MUTEX_H
#define REDLOCK_SHARED_MUTEX_H

#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "redlock/mutex.h"

namespace redlock {

// As a std::shared_mutex it is not recursive, and a thread unlocks what it has locked. Each reader
// has a lease of its own. Writers of one object wait for each other in this process, as those of a
// mutex.
//
// The manager must outlive it. After fork() it must not be used in the child.
//
// Thread safety: every member from any threads at once, except destruction.
class REDLOCK_API shared_mutex {
 public:
  // `o`: as for a mutex; `owner` and `permits` are not used either.
  shared_mutex(lock_manager& locks, std::string_view resource, const lock_options& o = {});
  shared_mutex(const shared_mutex&) = delete;
  shared_mutex& operator=(const shared_mutex&) = delete;
  ~shared_mutex();  // releases what is locked. REQUIRES: no thread waits for it

  // For a writer. All as mutex has them.
  void lock() { alone_.lock(); }
  [[nodiscard]] bool try_lock() { return alone_.try_lock(); }
  template <class Rep, class Period>
  [[nodiscard]] bool try_lock_for(const std::chrono::duration<Rep, Period>& d) {
    return alone_.try_lock_for(d);
  }
  template <class Clock, class Duration>
  [[nodiscard]] bool try_lock_until(const std::chrono::time_point<Clock, Duration>& t) {
    return alone_.try_lock_until(t);
  }
  void unlock() noexcept { alone_.unlock(); }

  // For readers. They wait, fail and throw in the same way.
  void lock_shared();
  [[nodiscard]] bool try_lock_shared();
  template <class Rep, class Period>
  [[nodiscard]] bool try_lock_shared_for(const std::chrono::duration<Rep, Period>& d) {
    return share(mutex::saturated(d)).has_value();
  }
  template <class Clock, class Duration>
  [[nodiscard]] bool try_lock_shared_until(const std::chrono::time_point<Clock, Duration>& t) {
    return share(alone_.until(t)).has_value();
  }
  // REQUIRES: this thread has locked it so, else it ends the process.
  void unlock_shared() noexcept;

  // Whether this thread's reading lock is still held or, if it has none, the writer's.
  [[nodiscard]] bool held() const noexcept;

  // Why the last call that failed did so, of all threads' calls on this object.
  [[nodiscard]] std::optional<failure> last_failure() const { return alone_.last_failure(); }

 private:
  [[nodiscard]] result<void> share(nanoseconds wait);

  mutex alone_;
  mutable std::mutex guard_;  // of readers_; never held while a node is asked or user code runs
  std::vector<std::pair<std::thread::id, lease>> readers_;
};

}  // namespace redlock

#endif  // REDLOCK_SHARED_MUTEX_H
