// burst: many acquires that are started at once, and their results.

#ifndef REDLOCK_TESTS_TESTING_BURST_H
#define REDLOCK_TESTS_TESTING_BURST_H

#include <deque>
#include <vector>

#include "on_cluster.h"

namespace redlock::testing {

struct burst {
  // make(i) returns an operation.
  template <class F>
  burst(std::size_t count, F make) {
    for (std::size_t i = 0; i < count; ++i) {
      make(i).then([this, i](result<lease> r) {
        order.push_back(i);
        r ? leases.push_back(*std::move(r)) : failures.push_back(r.error());
      });
    }
  }
  burst(const burst&) = delete;
  burst& operator=(const burst&) = delete;

  std::vector<std::size_t> order;  // in which they ended
  std::deque<lease> leases;
  std::vector<failure> failures;
};

// Three nodes that are 10 ms away, with managers that are connected and know the scripts.
struct at_a_distance : on_cluster {
  static constexpr nanoseconds round_trip = 10ms;

  at_a_distance() {
    for (lock_manager* const m : {&locks, &rival}) {
      EXPECT_TRUE(was_granted(m->acquire("warm")));
      EXPECT_TRUE(was_granted(m->acquire_shared("warm shared")));
    }
    for (std::size_t node = 0; node < nodes.size(); ++node) nodes.delay(node, round_trip);
    attempts_before_ = locks.metrics().attempts;
  }
  [[nodiscard]] std::uint64_t attempts() const {
    return locks.metrics().attempts - attempts_before_;
  }

 private:
  std::uint64_t attempts_before_ = 0;
};

}  // namespace redlock::testing

#endif  // REDLOCK_TESTS_TESTING_BURST_H
