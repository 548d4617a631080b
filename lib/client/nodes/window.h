// window: how many commands may be under way to one node (A2). It keeps the node busy, but lets no
// long queue form there, which would delay renewals, other clients, and the commands themselves.

#ifndef REDLOCK_LIB_CLIENT_NODES_WINDOW_H
#define REDLOCK_LIB_CLIENT_NODES_WINDOW_H

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "client/nodes/send_queue.h"
#include "core/safety/types.h"

namespace redlock::client {

class window {
 public:
  static constexpr std::size_t most = 8192;
  static constexpr std::size_t background_min = 16;  // however full the window is
  static constexpr std::size_t background_max = 256;

  window(std::size_t least, core::nanoseconds node_timeout) noexcept
      : least_(least), delay_max_(node_timeout / 4) {}

  // Returns the command's place among those under way, from 1.
  std::uint32_t on_written(rank r) noexcept {
    if (r == rank::background) ++background_under_way_;
    return static_cast<std::uint32_t>(++under_way_);
  }
  void on_lost(rank r) noexcept {
    --under_way_;
    if (r == rank::background) --background_under_way_;
  }
  void on_answered(rank r, std::uint32_t place, core::nanoseconds took) noexcept;

  [[nodiscard]] bool is_full_for(rank r) const noexcept {
    if (r == rank::urgent || (r == rank::background && background_is_due())) return false;
    return under_way_ >= size_ ||
           (r == rank::background && background_under_way_ >= background_max);
  }
  [[nodiscard]] bool background_is_due() const noexcept {
    return background_under_way_ < background_min;
  }
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] std::size_t under_way() const noexcept { return under_way_; }
  // The share of the waiters' retries: an eighth of the least size, or that size for every 10 ms of
  // the round trip. Polling then keeps no queue on the node.
  [[nodiscard]] std::size_t size_for_retries() const noexcept {
    const auto micros =
        std::min(shortest_, core::nanoseconds{core::milliseconds{1000}}).count() / 1000;
    return std::clamp(least_ * static_cast<std::size_t>(micros) / 10'000, (least_ + 7) / 8, size_);
  }

  // Forgets what it learned from the lost connection.
  void start_anew() noexcept {
    size_ = least_;
    shortest_ = core::nanoseconds::max();
    excused_ = 0;
  }

 private:
  // Beside a short round trip, the client's own work on a batch would look like a queue.
  static constexpr core::nanoseconds delay_min = core::milliseconds{4};

  // A node that was idle answers one batch faster than it can for long.
  static constexpr core::nanoseconds command_time_min = std::chrono::microseconds{8};

  const std::size_t least_;
  const core::nanoseconds delay_max_;
  core::nanoseconds shortest_ = core::nanoseconds::max();  // the shortest round trip
  std::size_t size_ = least_;
  std::size_t under_way_ = 0;
  std::size_t background_under_way_ = 0;
  std::size_t excused_ = 0;  // of those under way, written before the window shrank
};

// A reply is in time if queues delayed it by no more than a round trip. The node has answered
// `place` commands within `took`, which shows how many it can answer in time.
inline void window::on_answered(rank r, std::uint32_t place, core::nanoseconds took) noexcept {
  on_lost(r);
  shortest_ = std::min(shortest_, took);
  const core::nanoseconds in_time =
      shortest_ + std::min(std::max(shortest_, delay_min), delay_max_);
  const bool excused = excused_ > 0;
  if (excused) --excused_;
  const std::size_t twice = std::min(2 * std::size_t{place}, most);
  if (took <= in_time ? twice <= size_ : excused) return;
  const auto supported =
      static_cast<std::size_t>(in_time * place / std::max(took, place * command_time_min));
  if (took <= in_time) {
    size_ = std::max(size_, std::min(supported, twice));
  } else {
    if (size_ == least_ && place <= least_) shortest_ = took;  // the path may have become longer
    size_ = std::max(std::clamp(supported, size_ / 2, size_), least_);
    excused_ = under_way_;
  }
}

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_NODES_WINDOW_H
