// refill_backoff: when a lease offers its key again to nodes that may lack it, between two rounds
// (N8). A part of the operation.

#ifndef REDLOCK_LIB_CORE_SAFETY_REFILL_BACKOFF_H
#define REDLOCK_LIB_CORE_SAFETY_REFILL_BACKOFF_H

#include "core/safety/types.h"

namespace redlock::core {

class refill_backoff {
 public:
  // The pause counts from the reply, so that refills are at least a round trip apart. Nodes that
  // fail during a pause share it.
  void on_failed(node_id n, time_point now) noexcept {
    missing_.insert(n);
    if (due_at_ > now) return;
    due_at_ = now + first_pause * (1 << doublings_);
    if (doublings_ < doublings_max) ++doublings_;
  }

  void on_reconnected(node_id n) noexcept {
    missing_.insert(n);
    due_at_ = {};
    doublings_ = 0;
  }

  void on_confirmed(node_id n) noexcept { missing_.erase(n); }

  [[nodiscard]] node_set missing() const noexcept { return missing_; }
  [[nodiscard]] time_point due_at() const noexcept { return due_at_; }

 private:
  static constexpr milliseconds first_pause{50};
  static constexpr std::uint8_t doublings_max = 20;

  time_point due_at_{};
  node_set missing_;
  std::uint8_t doublings_ = 0;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_REFILL_BACKOFF_H
