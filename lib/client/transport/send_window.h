// send_window: decides how many commands may await a reply from one node (A2). The window is large
// enough to keep the node busy. It is small enough that no long queue forms there, which would
// delay renewals and other clients.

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
  static constexpr std::size_t most = 8192;  // The largest size of the window.
  // This many background commands may be under way even if the window is full, so that refills
  // never starve.
  static constexpr std::size_t background_min = 16;
  // At most this many background commands are under way, so that they leave room for others.
  static constexpr std::size_t background_max = 256;

  // `least` is the initial size, and normally also the minimum. The window shrinks further only if
  // a reply exceeds the shortest round trip by more than the acceptable queueing delay, delay_max_.
  send_window(std::size_t least, core::nanoseconds node_timeout) noexcept
      : least_(least), node_timeout_(node_timeout) {}

  // Counts a command as under way. Returns its position, which is the number of commands now under
  // way, including this one.
  std::uint32_t add(send_priority r) noexcept {
    ++of(r);
    return static_cast<std::uint32_t>(++under_way_);
  }
  // Stops counting a command, without adapting the size.
  void remove(send_priority r) noexcept {
    --under_way_;
    --of(r);
  }
  // Stops counting a command, and adapts the size to the time that its reply `took`.
  void on_answered(send_priority r, std::uint32_t position, core::nanoseconds took) noexcept;

  // Urgent commands have a window of their own, so that they and renewals cannot hold each other
  // back.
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
  // Returns how many retries of waiters may be open at once, so that they do not build a queue on
  // the node. The limit is `least_` for every 10 ms of the shortest round trip. It is at least an
  // eighth of `least_`, and at most size().
  [[nodiscard]] std::size_t size_for_retries() const noexcept {
    const auto micros =
        std::min(shortest_, core::nanoseconds{core::milliseconds{1000}}).count() / 1000;
    return std::clamp(least_ * static_cast<std::size_t>(micros) / 10'000, narrowest(), size_);
  }

  // Returns the longest reply time that this client's own load can cause. A slower reply has
  // another cause, such as a slow command of another client.
  [[nodiscard]] core::nanoseconds slowest_own_reply() const noexcept {
    return std::min(shortest_, node_timeout_ * 3 / 4) + node_timeout_ / 4;
  }

  // Forgets the measurements of a connection that has ended.
  void start_anew() noexcept {
    size_ = least_;
    shortest_ = core::nanoseconds::max();
    excused_ = 0;
  }

 private:
  // A reply that is at most this much slower than the fastest reply counts as in time, unless
  // delay_max_ is smaller. Without this allowance, the time that the client spends on a batch would
  // look like queueing on a nearby node.
  static constexpr core::nanoseconds delay_min = core::milliseconds{4};

  // The least time that a node is assumed to need for one command. This caps the measured
  // throughput, since a node that was idle answers one batch at a rate that it cannot sustain.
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
  core::nanoseconds shortest_ = core::nanoseconds::max();  // The shortest round trip so far.
  // Both are computed from shortest_. delay_max_ is the longest acceptable queueing delay. A reply
  // that takes longer than in_time_ is late.
  core::nanoseconds delay_max_{0}, in_time_{0};
  std::size_t size_ = least_;
  std::size_t under_way_ = 0;  // The number of commands that await a reply.
  std::array<std::size_t, send_priorities> by_priority_{};
  // The number of unanswered commands that were written before the window last shrank. Their late
  // replies do not shrink the window again.
  std::size_t excused_ = 0;
  // True during a shutdown, when urgent commands and renewals ignore the window.
  bool is_lifted_ = false;
};

// Adapts the window to the node's throughput, which is `position` commands per `took`. The target
// size is the number of commands that the node can answer within in_time_. A reply within in_time_
// can only widen the window. A later reply can only narrow it.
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
    // If replies are late even in the smallest window, the network path may have become longer.
    // Take this reply's time as the new shortest round trip.
    if (size_ == floor && position <= floor) set_shortest(took);
    size_ = std::max(std::clamp(supported, size_ / 2, size_), floor);
    excused_ = under_way_;
  }
}

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_SEND_WINDOW_H
