// window: how many commands may be under way to one node (A2). It keeps the node busy, but lets no
// long queue form there, which would delay renewals, other clients, and the commands themselves.

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_SEND_WINDOW_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_SEND_WINDOW_H

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "client/transport/send_queue.h"
#include "core/safety/types.h"

namespace redlock::client {

class send_window {
 public:
  static constexpr std::size_t most = 8192;
  static constexpr std::size_t background_min = 16;  // however full the window is
  static constexpr std::size_t background_max = 256;

  // `least`: the first size. Only replies that come close to the timeout cut it below that.
  send_window(std::size_t least, core::nanoseconds node_timeout) noexcept
      : least_(least), node_timeout_(node_timeout) {}

  // Returns the command's place among those under way, from 1.
  std::uint32_t add(send_priority r) noexcept {
    ++of(r);
    return static_cast<std::uint32_t>(++under_way_);
  }
  void remove(send_priority r) noexcept {
    --under_way_;
    --of(r);
  }
  void on_answered(send_priority r, std::uint32_t position, core::nanoseconds took) noexcept;

  // Urgent commands have a window of their own, so they and renewals do not hold each other back.
  [[nodiscard]] bool is_full_for(send_priority r) const noexcept {
    if (r == send_priority::urgent) return of(r) >= std::max(size_, 4 * least_) && !is_lifted_;
    if (r == send_priority::renewals)
      return under_way_ - of(send_priority::urgent) >= size_ && !is_lifted_;
    if (r == send_priority::background && (background_is_due() || of(r) >= background_max))
      return !background_is_due();
    return under_way_ >= size_;
  }
  void lift_for_closing() noexcept { is_lifted_ = true; }
  [[nodiscard]] bool background_is_due() const noexcept {
    return of(send_priority::background) < background_min;
  }
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] std::size_t under_way() const noexcept { return under_way_; }
  // The share of the waiters' retries: an eighth of the least size, or that size for every 10 ms of
  // the round trip. Polling then keeps no queue on the node.
  [[nodiscard]] std::size_t size_for_retries() const noexcept {
    const auto micros =
        std::min(shortest_, core::nanoseconds{core::milliseconds{1000}}).count() / 1000;
    return std::clamp(least_ * static_cast<std::size_t>(micros) / 10'000, narrowest(), size_);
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

  void set_shortest(core::nanoseconds took) noexcept {
    shortest_ = took;
    delay_max_ = std::clamp((node_timeout_ - shortest_) / 3, node_timeout_ / 16, node_timeout_ / 4);
    in_time_ = shortest_ + std::min(std::max(shortest_, delay_min), delay_max_);
  }
  [[nodiscard]] std::size_t narrowest() const noexcept { return (least_ + 7) / 8; }
  [[nodiscard]] std::size_t& of(send_priority r) noexcept {
    return by_priority_[static_cast<std::size_t>(r)];
  }
  [[nodiscard]] std::size_t of(send_priority r) const noexcept {
    return by_priority_[static_cast<std::size_t>(r)];
  }

  const std::size_t least_;
  const core::nanoseconds node_timeout_;
  core::nanoseconds shortest_ = core::nanoseconds::max();  // the shortest round trip
  core::nanoseconds delay_max_{0}, in_time_{0};            // both follow from it
  std::size_t size_ = least_;
  std::size_t under_way_ = 0;
  std::array<std::size_t, send_priorities> by_priority_{};
  std::size_t excused_ = 0;  // of those under way, written before the window shrank
  bool is_lifted_ = false;   // for urgent commands and renewals
};

// A reply is in time if queues delayed it by no more than a round trip. The node has answered
// `place` commands within `took`, which shows how many it can answer in time.
inline void send_window::on_answered(send_priority r, std::uint32_t position,
                                     core::nanoseconds took) noexcept {
  remove(r);
  if (took < shortest_) set_shortest(took);
  const bool excused = excused_ > 0;
  if (excused) --excused_;
  const std::size_t twice = std::min(2 * std::size_t{position}, most);
  if (took <= in_time_ ? twice <= size_ : excused) return;
  const auto supported =
      static_cast<std::size_t>(in_time_ * position / std::max(took, position * command_time_min));
  if (took <= in_time_) {
    size_ = std::max(size_, std::min(supported, twice));
  } else {
    const std::size_t floor = std::min(took - shortest_ > delay_max_ ? narrowest() : least_, size_);
    if (size_ == floor && position <= floor) set_shortest(took);  // the path may have become longer
    size_ = std::max(std::clamp(supported, size_ / 2, size_), floor);
    excused_ = under_way_;
  }
}

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_SEND_WINDOW_H
