// fencing: which number a grant gets, so that it is greater than that of every grant before (F1,
// F2). A part of the operation.
//
// Each node keeps a counter beside the lock. Whoever takes the lock there raises it, and is told
// the number. The grant has the greatest number of its quorum, and counts once a quorum has
// accepted exactly that: so any later quorum has a node that gives a greater one. [Where each node
// keeps its own, a later grant whose quorum lacks the greatest could have less.]

#ifndef REDLOCK_LIB_CORE_SAFETY_FENCING_H
#define REDLOCK_LIB_CORE_SAFETY_FENCING_H

#include <algorithm>
#include <cstdint>
#include <vector>

#include "core/safety/types.h"

namespace redlock::core {

class fencing {
 public:
  explicit fencing(std::size_t nodes) : at_(nodes) {}

  // An attempt begins, under a token that no node has seen.
  void begin() noexcept {
    std::ranges::fill(at_, 0);
    number_ = 0;
    asked_ = {};
  }

  // The grant's is to be at least this.
  void raise(std::uint64_t number) noexcept { number_ = std::max(number_, number); }
  // What was asked for before, and has had no answer, does not count.
  void ask_again() noexcept { asked_ = {}; }

  // It has the key, and its counter shows this.
  void on_number(node_id n, std::uint64_t number) noexcept {
    at_[n] = number;
    number_ = std::max(number_, number);
    asked_.erase(n);
  }

  // The grant's, so far.
  [[nodiscard]] std::uint64_t number() const noexcept { return number_; }
  // Who has accepted exactly that.
  [[nodiscard]] node_set agreed() const noexcept {
    node_set who;
    for (node_id n = 0; n < at_.size(); ++n) {
      if (number_ != 0 && at_[n] == number_) who.insert(n);
    }
    return who;
  }
  // Of these, those that are to be raised to it now. They count as asked.
  [[nodiscard]] node_set take_behind(node_set of) noexcept {
    const node_set now = of - agreed() - asked_;
    asked_ = asked_ | now;
    return now;
  }

 private:
  std::vector<std::uint64_t> at_;  // 0: unknown
  std::uint64_t number_ = 0;
  node_set asked_;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_FENCING_H
