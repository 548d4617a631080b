// time_driver: decides when the virtual time of a cluster moves, and which thread runs its events
// and the user's callbacks. redlock/testing.h states the rules.

#ifndef REDLOCK_LIB_TESTING_TIME_DRIVER_H
#define REDLOCK_LIB_TESTING_TIME_DRIVER_H

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

#include "testing/timeline.h"

namespace redlock::testing {

// poll_detector: recognizes a test that polls with real sleeps, and converts them to virtual time.
//
// A pause only counts after a failed acquire or while a future is pending, so that a test which is
// merely slow stays deterministic. Thread safety: one thread at a time.
class poll_detector {
 public:
  using duration = std::chrono::nanoseconds;

  void on_acquire_failed() noexcept { has_failed_ = true; }

  // `pause` is the real time between two calls.
  void on_pause(duration pause, bool is_future_pending) noexcept {
    if (pause < pause_min) return;
    if (!std::exchange(has_failed_, false) && !is_future_pending) return;
    if (polled_ >= patience) owed_ = std::min(owed_ + pause, step_max);
    polled_ += std::min(pause, patience / pauses_min);
  }

  // The virtual time that should pass after a call. It is 0 if the call has ended the polling.
  [[nodiscard]] duration take_step(bool is_future_pending) noexcept {
    return has_failed_ || is_future_pending ? std::exchange(owed_, {}) : duration{0};
  }

 private:
  static constexpr duration pause_min = std::chrono::milliseconds{1};
  static constexpr duration patience = std::chrono::seconds{2};
  // These two limit the effect of a stop in a debugger.
  static constexpr int pauses_min = 8;
  static constexpr duration step_max = std::chrono::seconds{1};

  bool has_failed_ = false;  // since the last pause
  duration polled_{0};
  duration owed_{0};
};

// Events are library code: they run one at a time and never block. Callbacks are user code: they
// run between events with no mutex locked, and may call any member.
// Thread safety: any thread. REQUIRES: owned by a shared_ptr, and shut down by its owner.
class time_driver : public std::enable_shared_from_this<time_driver> {
 public:
  using instant = timeline::instant;
  using condition = std::function<bool()>;

  [[nodiscard]] instant now() const noexcept { return now_; }

  void schedule(instant at, platform::job event);
  // The callbacks of one client start in order, and never run on two threads at once.
  void defer(std::size_t client, platform::job callback);
  // Runs the events that are due, and then `change` as if it were one.
  void apply(const std::function<void()>& change);

  // Jumps from event to event.
  void advance(
      instant until, const condition& done = [] { return false; });

  // Overrides whether a second thread has called so far.
  void set_shared(bool is_shared) noexcept { is_shared_ = is_shared; }
  // Until abandon(), only advance() and wait() move the time.
  void set_manual() noexcept { is_manual_ = true; }

  // As in platform::virtual_loop.
  void wait(const condition& done, instant until);
  [[nodiscard]] std::chrono::nanoseconds longest_wait();
  void count_external_waits(int change);

  void on_acquire_failed();

  // The user can no longer call advance(), so the watchdog also looks after callbacks.
  void abandon();
  // Ends the watchdog, and drops the events.
  void shut_down();

 private:
  using real_clock = std::chrono::steady_clock;
  enum class pace : std::uint8_t { jump, real_if_shared, background };
  struct queued_callback {
    std::size_t client;
    platform::job job;
  };
  struct running_callback {
    std::size_t client;
    std::thread::id thread;
    real_clock::time_point since;
  };
  class call_scope;
  class event_scope;

  void drive(const condition& done, instant until, pace how);
  void run_due_events();
  [[nodiscard]] bool run_callbacks(const condition& done);
  [[nodiscard]] bool move_time(instant until, pace how, bool waits_for_callbacks);
  [[nodiscard]] instant sleep_briefly();
  void break_busy_loop();
  void break_polling_loop();
  void watch();

  // These need mutex_.
  void note_caller();
  void wake_watchdog();
  [[nodiscard]] bool has_stalled_future() const;
  [[nodiscard]] bool needs_watchdog() const;
  [[nodiscard]] bool has_unfinished_callbacks();
  [[nodiscard]] std::deque<queued_callback>::iterator next_callback();

  const std::thread::id first_thread_ = std::this_thread::get_id();
  std::atomic<bool> is_shared_ = false;  // a second thread of the user has called
  std::atomic<bool> is_manual_ = false;
  std::atomic<instant> now_{};
  std::atomic<std::uint64_t> instant_calls_ = 0;  // since a call last took time

  std::mutex event_mutex_;  // locked before mutex_
  std::atomic<std::thread::id> event_thread_{};

  std::mutex mutex_;  // guards the rest
  timeline timeline_;
  std::deque<queued_callback> callbacks_;
  std::list<running_callback> running_;
  real_clock::time_point slept_until_;
  real_clock::time_point last_call_ = real_clock::now();  // its start or its end
  poll_detector polling_;
  std::uint64_t activity_ = 0;  // changes with each call by the user, and each external result
  int calls_ = 0;               // in progress
  int external_waits_ = 0;
  bool is_abandoned_ = false;
  bool is_shut_down_ = false;
  std::condition_variable watchdog_needed_;
  std::thread watchdog_;  // drives while the user waits outside the library; started on demand
};

}  // namespace redlock::testing

#endif  // REDLOCK_LIB_TESTING_TIME_DRIVER_H
