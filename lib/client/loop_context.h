// loop_context: the services that the client takes from its event loop: the time, timers, posted
// jobs and random numbers.

#ifndef REDLOCK_LIB_CLIENT_LOOP_CONTEXT_H
#define REDLOCK_LIB_CLIENT_LOOP_CONTEXT_H

#include <cstdint>
#include <utility>

#include "client/lease_risk.h"
#include "client/timer_queue.h"
#include "core/safety/types.h"
#include "platform/event_loop.h"
#include "platform/pause_meter.h"

namespace redlock::client {

// timeout_clock: the clock against which nodes time out (A4). It lags behind the real clock until
// the client has read the pending replies, so that the client's own pauses are not blamed on the
// nodes.
class timeout_clock {
 public:
  // A timeout that is set for this time or earlier is due.
  [[nodiscard]] core::time_point now() const noexcept {
    return read_until_ < resumes_at_ ? std::min(read_until_, stopped_at_) : read_until_;
  }
  // Returns the earliest real time at which now() can reach `at`.
  [[nodiscard]] core::time_point reaches(core::time_point at) const noexcept {
    return at > stopped_at_ ? std::max(at, resumes_at_) : at;
  }

  // The client has read all replies that arrived before `until`.
  void on_read(core::time_point until) noexcept { read_until_ = std::max(read_until_, until); }

  // Pauses this clock after a late write, so that the nodes get a whole `timeout` to answer. A
  // write is late if it comes more than `timeout` / 4 after its commands were queued.
  //
  // A late write during the pause is ignored. Otherwise a client that is always slow would never
  // time anything out.
  void on_written(core::time_point queued, core::time_point written,
                  core::nanoseconds timeout) noexcept {
    if (written - queued <= timeout / 4 || written < resumes_at_) return;
    stopped_at_ = queued;
    resumes_at_ = written + timeout;
  }

 private:
  core::time_point read_until_{};  // All replies up to this time have been read.
  // After a late write, now() does not pass stopped_at_ until the real time is resumes_at_. This
  // gives the nodes time to answer that write.
  core::time_point stopped_at_{};
  core::time_point resumes_at_{};
};

// Thread safety: now(), post() and pauses() may be called from any thread, everything else only on
// the loop thread.
class loop_context {
 public:
  explicit loop_context(platform::event_loop& loop) noexcept
      : event_loop_(loop), jitter_(draw_base()[0]) {}

  [[nodiscard]] platform::event_loop& event_loop() const noexcept { return event_loop_; }
  [[nodiscard]] timer_queue& timers() noexcept { return timers_; }
  [[nodiscard]] timeout_clock& timeouts() noexcept { return timeouts_; }
  [[nodiscard]] platform::pause_meter& pauses() noexcept { return pauses_; }
  void set_timeout(timer& t, core::time_point at) { timers_.set(t, at, timer_kind::timeout); }

  // True while the driver works through very many deadlines that are due at once.
  [[nodiscard]] bool is_behind() const noexcept { return is_behind_; }
  void set_behind(bool is_behind) noexcept { is_behind_ = is_behind; }

  [[nodiscard]] lease_risk& leases() noexcept { return leases_; }

  [[nodiscard]] core::time_point now() const noexcept { return event_loop_.now(); }
  // Returns this machine's wall clock minus its monotonic clock. `at` must be a recent result of
  // now().
  [[nodiscard]] core::nanoseconds wall_ahead_of(core::time_point at) const noexcept {
    return event_loop_.wall_now().time_since_epoch() - at.time_since_epoch();
  }

  // Runs f later on the loop thread. Returns false if the loop is closed.
  template <class F>
  bool post(F f) {
    platform::job j(std::move(f));
    return event_loop_.post(j);
  }

  // Returns a cheap random number. It is predictable, so use it only for pauses.
  [[nodiscard]] std::uint64_t jitter() noexcept { return jitter_(); }

  // Returns the random part of a token (T1). It reads the system's random source on every call,
  // since buffered bytes would be the same in all copies of a process restored from a snapshot.
  [[nodiscard]] core::operation_id draw_base() noexcept {
    core::operation_id base;
    event_loop_.fill_random(base);
    return base;
  }

 private:
  platform::event_loop& event_loop_;
  timer_queue timers_;
  timeout_clock timeouts_;
  platform::pause_meter pauses_;
  core::jitter jitter_;
  bool is_behind_ = false;
  lease_risk leases_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_LOOP_CONTEXT_H
