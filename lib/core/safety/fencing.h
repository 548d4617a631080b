// fencing: chooses a fence that is greater than that of every earlier grant (F1, F2).
//
// Each node increases its counter when it grants the lock, and returns the value. The fence is the
// highest of these, and counts once a quorum has accepted exactly that value. Every later quorum
// then includes a node that returns a greater one.

#ifndef REDLOCK_LIB_CORE_SAFETY_FENCING_H
#define REDLOCK_LIB_CORE_SAFETY_FENCING_H

#include <vector>

#include "core/safety/types.h"

namespace redlock::core {

class fencing {
 public:
  explicit fencing(std::size_t nodes) : counters_(nodes) {}

  // An attempt begins.
  void begin() noexcept {
    std::ranges::fill(counters_, 0);
    number_ = hint_ = 0;
    asked_ = {};
  }
  // All nodes get the hint that `read` returned when the attempt was first written.
  template <class Clock>
  [[nodiscard]] std::uint64_t hint(Clock read) noexcept {
    if (hint_ == 0) hint_ = read();
    return hint_;
  }

  void raise(std::uint64_t number) noexcept { number_ = std::max(number_, number); }
  void ask_again() noexcept { asked_ = {}; }  // forgets the raises that have no reply
  // The node has the key, and its counter shows `number`.
  void on_number(node_id n, std::uint64_t number) noexcept {
    counters_[n] = number;
    raise(number);
    asked_.erase(n);
  }

  [[nodiscard]] std::uint64_t number() const noexcept { return number_; }
  // The nodes that have accepted exactly number().
  [[nodiscard]] node_set agreed() const noexcept {
    node_set nodes;
    for (node_id n = 0; n < counters_.size(); ++n) {
      if (number_ != 0 && counters_[n] == number_) nodes.insert(n);
    }
    return nodes;
  }
  // Returns those of `nodes` that need a raise now, and notes that they were asked.
  [[nodiscard]] node_set take_behind(node_set nodes) noexcept {
    const node_set behind = nodes - agreed() - asked_;
    asked_ = asked_ | behind;
    return behind;
  }

 private:
  std::vector<std::uint64_t> counters_;  // 0: unknown
  std::uint64_t number_ = 0;
  std::uint64_t hint_ = 0;
  node_set asked_;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_FENCING_H
