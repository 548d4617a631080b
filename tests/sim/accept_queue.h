// accept_queue: a server's limited capacity for new connections. Each one takes the server a fixed
// time, as a TLS handshake does, even if its client has given up meanwhile. Like Redis, the server
// reads its other connections only when none is waiting, or when it has accepted a whole batch.

#ifndef REDLOCK_TESTS_SIM_ACCEPT_QUEUE_H
#define REDLOCK_TESTS_SIM_ACCEPT_QUEUE_H

#include <algorithm>
#include <vector>

#include "sim/run_state.h"

namespace redlock::sim {

class accept_queue {
 public:
  accept_queue() = default;  // Its capacity has no limit.
  // A batch has 1,000 connections in Redis 7.0.
  accept_queue(ns cost, int batch) noexcept : cost_(cost), batch_(batch) {}

  // True if the kernel drops a new connection, since Redis's default backlog is full.
  [[nodiscard]] bool is_full(real now) const noexcept { return empty_at_ - now > 511 * cost_; }

  // Adds a connection, and returns when the server will have accepted it.
  real add(real now) {
    if (cost_ == 0) return now;
    if (empty_at_ <= now) in_batch_ = 0;
    empty_at_ = std::max(empty_at_, now) + cost_;
    if (++in_batch_ % batch_ == 0) batch_ends_.push_back(empty_at_);
    return empty_at_;
  }

  // Returns when the server next reads its connections, unless more are added before.
  [[nodiscard]] real next_read(real now) const noexcept {
    if (empty_at_ <= now) return now;
    const auto end = std::ranges::lower_bound(batch_ends_, now);
    return end != batch_ends_.end() ? *end : empty_at_;
  }

 private:
  ns cost_ = 0;
  int batch_ = 1;
  int in_batch_ = 0;
  real empty_at_ = 0;
  std::vector<real> batch_ends_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_ACCEPT_QUEUE_H
