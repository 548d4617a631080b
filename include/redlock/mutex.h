/// @file
/// A distributed lock with the interface of std::timed_mutex.

#ifndef REDLOCK_MUTEX_H
#define REDLOCK_MUTEX_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "redlock/detail/condition.h"
#include "redlock/failure.h"
#include "redlock/lock_manager.h"

namespace redlock {

/// The lock on one resource, for std::unique_lock, std::scoped_lock and std::lock.
///
///     redlock::mutex invoice(locks, "invoice/42", {.ttl = 10s});
///     std::unique_lock lock(invoice, 2s);
///     if (lock) …
///
/// It promises less than std::timed_mutex, so prefer lock_manager::acquire() or
/// lock_manager::with():
/// - If the lock is lost, the critical section keeps running beside the next holder, unless it
///   checks held() or watches stop_token().
/// - `std::unique_lock::owns_lock()` means that lock() returned, not that the lock is still held.
/// - unlock() cannot report that the lock had been lost.
/// - Locking can fail: lock() throws where a std::mutex would wait.
/// - try_lock() contacts the nodes. It takes a round trip, up to one node timeout, and longer
///   during the manager's first contact or under overload.
///
/// Like std::mutex, it is not recursive: a thread that locks it twice waits for itself. Threads
/// that share one object wait for each other in this process, in no order, and only one at a time
/// waits on the nodes. Two objects for one resource exclude each other like two processes. With
/// lock_options::permits, that many objects can be locked at once.
///
/// Requires: the lock_manager outlives the mutex. A child must not use it after `fork()`.
///
/// Thread safety: all members from any threads at once, except destruction. Any thread may unlock.
class REDLOCK_API mutex {
 public:
  /// Creates an unlocked mutex, without contacting a node. The arguments are checked on locking.
  ///
  /// `o.wait` and `o.max_attempts` are ignored, since each call says how long it waits. `o.owner`
  /// makes the lock re-entrant, but not the mutex. `o.stop` ends all waits for this mutex.
  /// `o.give_up_after` limits each call that locks, including its wait for other threads. With that
  /// limit, several threads may wait on the nodes at once.
  mutex(lock_manager& locks, std::string_view resource, const lock_options& o = {});
  mutex(const mutex&) = delete;
  mutex& operator=(const mutex&) = delete;

  /// Releases the lock if the mutex is locked. Requires: no thread waits for it.
  ~mutex();

  /// Locks the mutex. It waits without a limit, both for other holders and for a reachable quorum.
  ///
  /// Throws: lock_error with one of these codes:
  /// - `bad_configuration`, `cancelled`, `shut_down`, `invalid_argument`, `limit_reached`: as for
  ///   lock_manager::acquire().
  /// - `held_by_other`, `no_quorum`, `too_slow`: lock_options::give_up_after has passed.
  /// - `would_deadlock`: called on the thread of options::loop, where try_lock() returns false.
  /// - `lost`, `too_slow`: with an owner, the lock that it would share has ended or is about to.
  ///   `lost` also means that the lease ended before the call could return.
  void lock();

  /// Tries to lock without waiting, but retries a split vote (see lock_options::wait).
  ///
  /// It returns false if another thread or client has the lock, and for any other failure but
  /// those below, such as an outage. last_failure() gives the cause.
  ///
  /// Throws: lock_error with `bad_configuration` or `invalid_argument`, which no retry can mend.
  [[nodiscard]] bool try_lock();

  /// Like try_lock(), but waits for up to `d`. It does not wait if `d` is 0 or less.
  template <class Rep, class Period>
  [[nodiscard]] bool try_lock_for(const std::chrono::duration<Rep, Period>& d) {
    return try_for(saturated(d));
  }

  /// Like try_lock_for() with the time from now until `t`.
  ///
  /// Setting that clock during the wait has no effect. In a testing::cluster, `t` may come from the
  /// virtual clock or from a real one.
  template <class Clock, class Duration>
  [[nodiscard]] bool try_lock_until(const std::chrono::time_point<Clock, Duration>& t) {
    return try_for(until(t));
  }

  /// Unlocks the mutex, whether the lock is still held or was lost. It never waits for a node.
  ///
  /// Stop callbacks run on this thread, as in lease::release().
  ///
  /// Requires: the mutex is locked. Otherwise the process aborts.
  void unlock() noexcept;

  /// True if the mutex is locked and its lease is still held. See lease::held().
  [[nodiscard]] bool held() const noexcept;

  /// Returns lease::stop_token() while locked, or else a token that can never be stopped.
  [[nodiscard]] std::stop_token stop_token() const noexcept;

  /// Returns lease::fence() while locked, or else 0.
  ///
  /// Throws: lock_error with `invalid_argument` if it is locked without lock_options::fenced.
  [[nodiscard]] std::uint64_t fence() const;

  /// Returns the failure of the latest failed call on this object, by any thread.
  [[nodiscard]] std::optional<failure> last_failure() const;

 private:
  friend class shared_mutex;
  using seconds = std::chrono::duration<long double>;
  using wide_time = std::chrono::time_point<clock, std::chrono::duration<long double, std::nano>>;

  // Nanoseconds end after 292 years.
  template <class Rep, class Period>
  static nanoseconds saturated(const std::chrono::duration<Rep, Period>& d) {
    constexpr nanoseconds longest = std::chrono::hours{24 * 365 * 100};
    if (seconds(d) >= seconds(longest)) return wait_forever;
    if (!(seconds(d) > seconds(0))) return nanoseconds{0};
    return std::chrono::ceil<nanoseconds>(d);
  }

  // As long doubles: the difference of two time points may not fit their own type.
  template <class Clock, class Duration>
  [[nodiscard]] nanoseconds until(const std::chrono::time_point<Clock, Duration>& t) const {
    return saturated(seconds(t.time_since_epoch()) - seconds(Clock::now().time_since_epoch()));
  }
  template <class Duration>
  [[nodiscard]] nanoseconds until(const std::chrono::time_point<clock, Duration>& t) const {
    return time_left(t);
  }
  [[nodiscard]] nanoseconds time_left(wide_time deadline) const;

  [[nodiscard]] lock_options options(nanoseconds wait) const;
  [[nodiscard]] static bool was_taken(const result<void>& tried);
  [[nodiscard]] bool try_for(nanoseconds wait);
  [[nodiscard]] result<void> take(nanoseconds wait);
  [[nodiscard]] result<bool> take_turn(nanoseconds wait);
  void clear(bool& flag) noexcept;

  lock_manager& locks_;
  const std::string resource_;
  const lock_options options_;

  mutable std::mutex guard_;  // of all below; never held while a node is asked or user code runs
  detail::condition turn_ended_;
  bool is_acquiring_ = false;  // a thread has the turn to wait for the lock
  bool is_locked_ = false;
  lease lease_;
  std::optional<failure> last_failure_;
};

/// Another name for mutex, which meets the requirements of both standard types.
using timed_mutex = mutex;

}  // namespace redlock

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_MUTEX_H
