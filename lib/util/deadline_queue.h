// deadline_queue: a queue that gives out the element with the earliest deadline, and equal ones in
// arrival order. Like a ring, it keeps its memory except after a burst.

#ifndef REDLOCK_LIB_UTIL_DEADLINE_QUEUE_H
#define REDLOCK_LIB_UTIL_DEADLINE_QUEUE_H

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "util/check.h"

namespace redlock::util {

template <class T, class Deadline>
class deadline_queue {
 public:
  [[nodiscard]] bool empty() const noexcept { return heap_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return heap_.size(); }

  // REQUIRES: not empty.
  [[nodiscard]] const T& front() const noexcept {
    check(!empty());
    return heap_.front().value;
  }

  void push(T value, Deadline due) {
    heap_.push_back({due, arrivals_++, std::move(value)});
    std::push_heap(heap_.begin(), heap_.end(), is_later{});
  }

  // REQUIRES: not empty.
  T pop() noexcept {
    check(!empty());
    std::pop_heap(heap_.begin(), heap_.end(), is_later{});
    T value = std::move(heap_.back().value);
    heap_.pop_back();
    if (empty() && heap_.capacity() > kept_max) std::vector<entry>().swap(heap_);
    return value;
  }

 private:
  static constexpr std::size_t kept_max = 1024;

  struct entry {
    Deadline due;
    std::uint64_t arrival;
    T value;
  };
  struct is_later {
    bool operator()(const entry& a, const entry& b) const noexcept {
      return a.due != b.due ? a.due > b.due : a.arrival > b.arrival;
    }
  };

  std::vector<entry> heap_;
  std::uint64_t arrivals_ = 0;
};

}  // namespace redlock::util

#endif  // REDLOCK_LIB_UTIL_DEADLINE_QUEUE_H
