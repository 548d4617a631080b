// send_queue: holds the commands that wait to be written to one node, and decides their order. A
// command can still be withdrawn while it is here.

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_SEND_QUEUE_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_SEND_QUEUE_H

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/safety/types.h"
#include "util/check.h"
#include "util/ring.h"

namespace redlock::client {

// The classes of commands, in the order in which they are written (A2).
enum class send_priority : std::uint8_t {
  // Releases (unless resent), joins, leaves, TIME and INFO. They have their own send window.
  urgent,
  // Renewals and last extensions. They precede acquires, so that holders keep their locks.
  renewals,
  acquires,    // Acquires and inspections.
  background,  // Refills and resent releases. Their number is limited, but they never starve.
};
inline constexpr std::size_t send_priorities = 4;

// deadline_queue: a queue that returns the element with the earliest deadline, and those with equal
// deadlines in arrival order. It keeps its memory for reuse, except after a burst.
template <class T, class Deadline>
class deadline_queue {
 public:
  [[nodiscard]] bool empty() const noexcept { return heap_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return heap_.size(); }

  // REQUIRES: not empty.
  [[nodiscard]] const T& front() const noexcept {
    util::check(!empty());
    return heap_.front().value;
  }

  void push(T value, Deadline due) {
    heap_.push_back({due, arrivals_++, std::move(value)});
    std::push_heap(heap_.begin(), heap_.end(), is_later{});
  }

  // REQUIRES: not empty.
  T pop() noexcept {
    util::check(!empty());
    std::pop_heap(heap_.begin(), heap_.end(), is_later{});
    T value = std::move(heap_.back().value);
    heap_.pop_back();
    if (empty() && heap_.capacity() > retained_max) std::vector<item>().swap(heap_);
    return value;
  }

 private:
  // A larger buffer is freed once the queue is empty.
  static constexpr std::size_t retained_max = 1024;

  struct item {
    Deadline due;
    std::uint64_t arrival;
    T value;
  };
  struct is_later {
    bool operator()(const item& a, const item& b) const noexcept {
      return a.due != b.due ? a.due > b.due : a.arrival > b.arrival;
    }
  };

  std::vector<item> heap_;
  std::uint64_t arrivals_ = 0;
};

// T is the type of a command.
template <class T>
class send_queue {
 public:
  // Renewals leave the queue in the order of `due`, and all other commands in arrival order.
  void push(send_priority r, const T& command, core::time_point due = {}) {
    if (r == send_priority::renewals) {
      renewals_.push(command, due);
    } else {
      waiting_[index(r)].push(command);
    }
    ++size_;
  }

  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] std::size_t size_of(send_priority r) const noexcept {
    return r == send_priority::renewals ? renewals_.size() : waiting_[index(r)].size();
  }
  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }

  // Returns the highest priority that has commands. With `background_is_due`, background commands
  // go ahead of all but urgent ones. REQUIRES: the queue is not empty.
  [[nodiscard]] send_priority next(bool background_is_due) const noexcept {
    const bool urgent = !waiting_[index(send_priority::urgent)].empty();
    const bool background = !waiting_[index(send_priority::background)].empty();
    if (!urgent && background && background_is_due) return send_priority::background;
    std::size_t r = 0;
    while (size_of(static_cast<send_priority>(r)) == 0) ++r;
    return static_cast<send_priority>(r);
  }
  // Returns the next command of this priority. REQUIRES: there is one.
  [[nodiscard]] const T& front(send_priority r) noexcept {
    return r == send_priority::renewals ? renewals_.front() : waiting_[index(r)].front();
  }
  T pop(send_priority r) noexcept {
    --size_;
    return r == send_priority::renewals ? renewals_.pop() : waiting_[index(r)].pop();
  }

 private:
  static constexpr std::size_t index(send_priority r) noexcept {
    return static_cast<std::size_t>(r);
  }

  // One queue for each priority. The one for renewals stays empty, since they are in renewals_.
  std::array<util::ring<T>, send_priorities> waiting_;
  deadline_queue<T, core::time_point> renewals_;
  std::size_t size_ = 0;  // The number of commands of all priorities.
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_SEND_QUEUE_H
