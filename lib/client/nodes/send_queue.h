// send_queue: the commands that wait to be written to one node, their order, and how many may be
// under way. A node that falls behind, or stops for a while, gets no more than it can answer in
// time. The rest wait here, where they can still be taken back. [Otherwise thousands of waiters
// keep each other from ever getting a lock: all are answered, but too late.]

#ifndef REDLOCK_LIB_CLIENT_NODES_SEND_QUEUE_H
#define REDLOCK_LIB_CLIENT_NODES_SEND_QUEUE_H

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "core/safety/messages.h"
#include "util/ring.h"

namespace redlock::client {

enum class rank : std::uint8_t {
  urgent,      // first releases, TIME and INFO: the window never holds them back
  renewals,    // before acquires, so that holders keep their locks
  acquires,    // and inspections
  background,  // refills, and releases sent again: a few at a time, but always some
};
inline constexpr std::size_t ranks = 4;

// How many commands may be under way. As in TCP, the window grows by one for each answer in time,
// and halves after a late one.
class window {
 public:
  static constexpr std::size_t least = 256;  // which even a busy master answers in 10 ms
  static constexpr std::size_t most = 8192;
  static constexpr std::size_t background_min = 16;  // however full the window is
  static constexpr std::size_t background_max = 256;

  // `delay_max`: the longest time that commands may delay each other.
  explicit window(core::nanoseconds delay_max) noexcept : delay_max_(delay_max) {}

  void on_written(rank r) noexcept {
    ++under_way_;
    if (r == rank::background) ++background_under_way_;
  }
  void on_lost(rank r) noexcept {
    --under_way_;
    if (r == rank::background) --background_under_way_;
  }
  void on_answered(rank r, core::nanoseconds took) noexcept;

  [[nodiscard]] bool is_full_for(rank r) const noexcept {
    if (r == rank::urgent || (r == rank::background && background_is_due())) return false;
    return under_way_ >= size_ ||
           (r == rank::background && background_under_way_ >= background_max);
  }
  [[nodiscard]] bool background_is_due() const noexcept {
    return background_under_way_ < background_min;
  }
  [[nodiscard]] std::size_t size() const noexcept { return size_; }

  // Forgets what it learned from the lost connection.
  void start_anew() noexcept {
    size_ = least;
    shortest_ = core::nanoseconds::max();
    excused_ = 0;
  }

 private:
  const core::nanoseconds delay_max_;
  core::nanoseconds shortest_ = core::nanoseconds::max();  // the shortest round trip
  std::size_t size_ = least;
  std::size_t under_way_ = 0;
  std::size_t background_under_way_ = 0;
  std::size_t excused_ = 0;  // of these, written before the window was halved
};

inline void window::on_answered(rank r, core::nanoseconds took) noexcept {
  on_lost(r);
  shortest_ = std::min(shortest_, took);
  const bool excused = excused_ > 0;
  if (excused) --excused_;
  if (took - shortest_ <= delay_max_) {
    size_ = std::min(size_ + 1, most);
  } else if (!excused) {
    size_ = std::max(size_ / 2, least);
    excused_ = under_way_;
  }
}

// T: a command.
template <class T>
class send_queue {
 public:
  void push(rank r, T command) {
    waiting_[index(r)].push(std::move(command));
    ++size_;
  }

  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }

  // The first rank that has commands; but if background commands are due, only urgent ones go
  // before them. REQUIRES: not empty.
  [[nodiscard]] rank next(bool background_is_due) const noexcept {
    const bool urgent = !waiting_[index(rank::urgent)].empty();
    const bool background = !waiting_[index(rank::background)].empty();
    if (!urgent && background && background_is_due) return rank::background;
    std::size_t r = 0;
    while (waiting_[r].empty()) ++r;
    return static_cast<rank>(r);
  }
  // The oldest command of a rank. REQUIRES: there is one.
  [[nodiscard]] const T& front(rank r) noexcept { return waiting_[index(r)].front(); }
  T pop(rank r) noexcept {
    --size_;
    return waiting_[index(r)].pop();
  }

 private:
  static constexpr std::size_t index(rank r) noexcept { return static_cast<std::size_t>(r); }

  std::array<util::ring<T>, ranks> waiting_;
  std::size_t size_ = 0;  // of all
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_NODES_SEND_QUEUE_H
