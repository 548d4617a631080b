// timeout_clock: the time against which nodes time out (A4). It lags behind the real clock, so that
// the client's own pauses are not blamed on the nodes.

#ifndef REDLOCK_LIB_CLIENT_TIMEOUT_CLOCK_H
#define REDLOCK_LIB_CLIENT_TIMEOUT_CLOCK_H

#include "core/safety/types.h"

namespace redlock::client {

class timeout_clock {
 public:
  // A timeout at this time or earlier is due.
  [[nodiscard]] core::time_point now() const noexcept {
    return read_until_ < resumes_at_ ? std::min(read_until_, stopped_at_) : read_until_;
  }
  // The earliest real time at which now() can reach `at`.
  [[nodiscard]] core::time_point reaches(core::time_point at) const noexcept {
    return at > stopped_at_ ? std::max(at, resumes_at_) : at;
  }

  // The client has read all replies that arrived before `until`.
  void on_read(core::time_point until) noexcept { read_until_ = std::max(read_until_, until); }

  // Commands that were queued at `queued` or later have been written by `written`. If that took
  // long, the clock stops until the nodes have had a whole timeout. A stop is never prolonged, or a
  // client that is always slow would time nothing out.
  void on_written(core::time_point queued, core::time_point written,
                  core::nanoseconds timeout) noexcept {
    if (written - queued <= timeout / 4 || written < resumes_at_) return;
    stopped_at_ = queued;
    resumes_at_ = written + timeout;
  }

 private:
  core::time_point read_until_{};
  core::time_point stopped_at_{};
  core::time_point resumes_at_{};
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TIMEOUT_CLOCK_H
