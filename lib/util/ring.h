// ring: a first-in first-out queue that keeps its memory, so that a steady flow does not allocate.
// After a burst, it frees the extra memory.

#ifndef REDLOCK_LIB_UTIL_RING_H
#define REDLOCK_LIB_UTIL_RING_H

#include <cstddef>
#include <utility>
#include <vector>

#include "util/check.h"

namespace redlock::util {

template <class T>
class ring {
 public:
  [[nodiscard]] bool empty() const noexcept { return count_ == 0; }
  [[nodiscard]] std::size_t size() const noexcept { return count_; }
  [[nodiscard]] std::size_t capacity() const noexcept { return cells_.size(); }

  // REQUIRES: not empty.
  [[nodiscard]] T& front() noexcept {
    check(count_ > 0);
    return cells_[first_];
  }

  // Returns the element at position i, counted from the front. REQUIRES: i < size().
  [[nodiscard]] T& operator[](std::size_t i) noexcept {
    check(i < count_);
    return cells_[at(i)];
  }

  template <class From = T>
  void push(From&& value) {
    if (count_ == capacity_) grow();
    cells_[at(count_)] = std::forward<From>(value);
    ++count_;
  }

  // REQUIRES: not empty.
  T pop() noexcept {
    T value = std::move(front());
    first_ = at(1);
    if (--count_ == 0) {
      first_ = 0;  // Reuse the first few cells, which are still in the CPU's cache.
      if (capacity_ > retained_max) shrink();
    }
    return value;
  }

 private:
  static constexpr std::size_t retained_max = 1024;

  // Returns the index in cells_ of the element at position i. The capacity is a power of 2.
  [[nodiscard]] std::size_t at(std::size_t i) const noexcept {
    return (first_ + i) & (capacity_ - 1);
  }

  [[gnu::noinline]] void shrink() noexcept {
    std::vector<T>().swap(cells_);
    capacity_ = 0;
  }

  [[gnu::noinline]] void grow() {
    std::vector<T> larger(cells_.empty() ? 16 : 2 * cells_.size());
    for (std::size_t i = 0; i < count_; ++i) {
      larger[i] = std::move(cells_[at(i)]);
    }
    cells_ = std::move(larger);
    capacity_ = cells_.size();
    first_ = 0;
  }

  std::vector<T> cells_;
  std::size_t capacity_ = 0;  // A copy of cells_.size(), which would need a division.
  std::size_t first_ = 0;
  std::size_t count_ = 0;
};

}  // namespace redlock::util

#endif  // REDLOCK_LIB_UTIL_RING_H
