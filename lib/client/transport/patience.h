// patience: how long a server that has answered late may be silent, before the client gives it
// another connection (A8). A slow server still does the work of each abandoned set-up, so a fleet
// that never waits longer can keep it slow for ever.

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_PATIENCE_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_PATIENCE_H

#include <algorithm>

#include "core/safety/types.h"

namespace redlock::client {

class patience {
 public:
  static constexpr core::nanoseconds longest = std::chrono::seconds{60};

  // The server has answered after a timeout.
  void on_late_answer(core::nanoseconds lateness, core::time_point now) noexcept {
    lateness_ = std::max(lateness_, lateness);
    late_at_ = now;
  }
  // The server has answered in time. A command that was sent before the late answer proves nothing,
  // since it may merely have arrived just before the server's turn.
  void on_timely_answer(core::time_point sent) noexcept {
    if (sent > late_at_) lateness_ = {};
  }

  // Zero unless the server is known to be slow.
  [[nodiscard]] core::nanoseconds length() const noexcept {
    return std::min(2 * lateness_, longest);
  }

 private:
  core::nanoseconds lateness_{0};  // The longest wait for an answer since the last timely one.
  core::time_point late_at_{};
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_PATIENCE_H
