// scheduler: the client's view of its event loop: the time, timers, jobs and random numbers.

#ifndef REDLOCK_LIB_CLIENT_SCHEDULER_H
#define REDLOCK_LIB_CLIENT_SCHEDULER_H

#include <cstdint>
#include <utility>

#include "client/timeout_clock.h"
#include "client/timer_queue.h"
#include "core/safety/jitter.h"
#include "platform/event_loop.h"

namespace redlock::client {

// Thread safety: now() and post() from any thread; all else on the loop thread.
class scheduler {
 public:
  explicit scheduler(platform::event_loop& loop) noexcept : loop_(loop), jitter_(draw_base()[0]) {}

  [[nodiscard]] platform::event_loop& loop() const noexcept { return loop_; }
  [[nodiscard]] timer_queue& timers() noexcept { return timers_; }
  [[nodiscard]] timeout_clock& timeouts() noexcept { return timeouts_; }
  void set_timeout(timer& t, core::time_point at) { timers_.set(t, at, timer_kind::timeout); }

  [[nodiscard]] core::time_point now() const noexcept { return loop_.now(); }
  // How far this machine's wall clock is ahead of now(), which was just read as `at`.
  [[nodiscard]] core::nanoseconds wall_ahead_of(core::time_point at) const noexcept {
    return loop_.wall_now().time_since_epoch() - at.time_since_epoch();
  }

  // Runs f later on the loop thread. False once the loop is closed.
  template <class F>
  bool post(F f) {
    platform::job j(std::move(f));
    return loop_.post(j);
  }

  // Cheap and predictable: only for pauses.
  [[nodiscard]] std::uint64_t jitter() noexcept { return jitter_(); }

  // The random part of a token (T1). Each one is read anew: bytes that were kept for later would be
  // the same in all copies of a process that is restored from a snapshot.
  [[nodiscard]] core::operation_id draw_base() noexcept {
    core::operation_id base;
    loop_.fill_random(base);
    return base;
  }

 private:
  platform::event_loop& loop_;
  timer_queue timers_;
  timeout_clock timeouts_;
  core::jitter jitter_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_SCHEDULER_H
