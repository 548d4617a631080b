/// @file
/// A distributed read-write lock with the interface of std::shared_timed_mutex.

#ifndef REDLOCK_SHARED_MUTEX_H
#define REDLOCK_SHARED_MUTEX_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "redlock/mutex.h"

namespace redlock {

/// The read-write lock on one resource, for std::shared_lock and std::unique_lock.
///
///     redlock::shared_mutex catalogue(locks, "catalogue");
///     std::shared_lock reading(catalogue, 2s);
///     if (reading && catalogue.held()) …
///
/// It has the limits of redlock::mutex, so prefer lock_manager::acquire_shared() and
/// lock_manager::acquire().
///
/// Like std::shared_mutex, it is not recursive, and a thread unlocks what it has locked. Each
/// reader has its own lease. Writers that share one object wait for each other in this process, as
/// with a mutex.
///
/// Requires: the lock_manager outlives the mutex. A child must not use it after `fork()`.
///
/// Thread safety: all members from any threads at once, except destruction.
class REDLOCK_API shared_mutex {
 public:
  /// Creates an unlocked mutex. `o` is as for redlock::mutex, but `owner` and `permits` are ignored
  /// too.
  shared_mutex(lock_manager& locks, std::string_view resource, const lock_options& o = {});
  shared_mutex(const shared_mutex&) = delete;
  shared_mutex& operator=(const shared_mutex&) = delete;

  /// Releases all of its locks. Requires: no thread waits for it.
  ~shared_mutex();

  /// Locks for writing, like mutex::lock().
  void lock() { alone_.lock(); }

  /// Tries to lock for writing, like mutex::try_lock().
  [[nodiscard]] bool try_lock() { return alone_.try_lock(); }

  /// Tries to lock for writing, like mutex::try_lock_for().
  template <class Rep, class Period>
  [[nodiscard]] bool try_lock_for(const std::chrono::duration<Rep, Period>& d) {
    return alone_.try_lock_for(d);
  }

  /// Tries to lock for writing, like mutex::try_lock_until().
  template <class Clock, class Duration>
  [[nodiscard]] bool try_lock_until(const std::chrono::time_point<Clock, Duration>& t) {
    return alone_.try_lock_until(t);
  }

  /// Releases the write lock, like mutex::unlock().
  void unlock() noexcept { alone_.unlock(); }

  /// Locks for reading. It waits and throws like mutex::lock().
  void lock_shared();

  /// Tries to lock for reading. It fails like mutex::try_lock().
  [[nodiscard]] bool try_lock_shared();

  /// Tries to lock for reading. It waits and fails like mutex::try_lock_for().
  template <class Rep, class Period>
  [[nodiscard]] bool try_lock_shared_for(const std::chrono::duration<Rep, Period>& d) {
    return mutex::was_taken(share(mutex::saturated(d)));
  }

  /// Tries to lock for reading. It waits and fails like mutex::try_lock_until().
  template <class Clock, class Duration>
  [[nodiscard]] bool try_lock_shared_until(const std::chrono::time_point<Clock, Duration>& t) {
    return mutex::was_taken(share(alone_.until(t)));
  }

  /// Releases this thread's read lock.
  ///
  /// Requires: this thread has locked the mutex for reading. Otherwise the process aborts.
  void unlock_shared() noexcept;

  /// True if this thread's read lock is still held or, if it has none, the write lock.
  [[nodiscard]] bool held() const noexcept;

  /// Returns the failure of the latest failed call on this object, by any thread.
  [[nodiscard]] std::optional<failure> last_failure() const { return alone_.last_failure(); }

 private:
  [[nodiscard]] result<void> share(nanoseconds wait);

  mutex alone_;
  mutable std::mutex guard_;  // of readers_; never held while a node is asked or user code runs
  std::vector<std::pair<std::thread::id, lease>> readers_;
};

}  // namespace redlock

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_SHARED_MUTEX_H
