// send_queue: the commands that wait to be written to one node, and their order. They can still be
// withdrawn here.

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_SEND_QUEUE_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_SEND_QUEUE_H

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/safety/types.h"
#include "util/deadline_queue.h"
#include "util/ring.h"

namespace redlock::client {

enum class rank : std::uint8_t {
  urgent,      // first releases, joins, leaves, TIME and INFO: only their own kind holds them back
  renewals,    // and last extensions: before acquires, so that holders keep their locks
  acquires,    // and inspections
  background,  // refills, and releases sent again: a few at a time, but always some
};
inline constexpr std::size_t ranks = 4;

// T: a command.
template <class T>
class send_queue {
 public:
  // Renewals leave in the order of `due`, the other ranks in arrival order.
  void push(rank r, const T& command, core::time_point due = {}) {
    r == rank::renewals ? renewals_.push(command, due) : waiting_[index(r)].push(command);
    ++size_;
  }

  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] std::size_t size_of(rank r) const noexcept {
    return r == rank::renewals ? renewals_.size() : waiting_[index(r)].size();
  }
  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }

  // The first rank that has commands; but if background commands are due, only urgent ones go
  // before them. REQUIRES: not empty.
  [[nodiscard]] rank next(bool background_is_due) const noexcept {
    const bool urgent = !waiting_[index(rank::urgent)].empty();
    const bool background = !waiting_[index(rank::background)].empty();
    if (!urgent && background && background_is_due) return rank::background;
    std::size_t r = 0;
    while (size_of(static_cast<rank>(r)) == 0) ++r;
    return static_cast<rank>(r);
  }
  // The next command of a rank. REQUIRES: there is one.
  [[nodiscard]] const T& front(rank r) noexcept {
    return r == rank::renewals ? renewals_.front() : waiting_[index(r)].front();
  }
  T pop(rank r) noexcept {
    --size_;
    return r == rank::renewals ? renewals_.pop() : waiting_[index(r)].pop();
  }

 private:
  static constexpr std::size_t index(rank r) noexcept { return static_cast<std::size_t>(r); }

  std::array<util::ring<T>, ranks> waiting_;  // that of the renewals stays empty
  util::deadline_queue<T, core::time_point> renewals_;
  std::size_t size_ = 0;  // of all
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_SEND_QUEUE_H
