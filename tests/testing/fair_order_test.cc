// The order in which waiting managers get a lock. Virtual time has no stalls, so it is exact here.

#include <deque>
#include <numeric>
#include <vector>

#include "on_cluster.h"

namespace redlock::testing {
namespace {

// Returns the waiters' numbers, by arrival, in the order in which they get the lock.
std::vector<int> order_of_grants(std::size_t node_count, int waiters) {
  cluster nodes(node_count);
  std::vector<int> order;
  lock_manager holder(nodes.options());
  lease held = holder.acquire("r").value();
  std::deque<lock_manager> managers;
  for (int i = 0; i < waiters; ++i) {
    lock_manager& locks = managers.emplace_back(nodes.options());
    locks.acquire_async("r", {.wait = 1h}).then([&order, i](const result<lease>& granted) {
      if (granted) order.push_back(i);
    });
    nodes.advance(10ms);
  }
  EXPECT_TRUE(held.release());
  nodes.advance(1s);
  return order;
}

TEST(waiting_managers, get_the_lock_in_the_order_of_their_arrival) {
  std::vector<int> arrivals(6);
  std::iota(arrivals.begin(), arrivals.end(), 0);
  for (const std::size_t node_count : {1U, 3U, 5U}) {
    EXPECT_EQ(order_of_grants(node_count, 6), arrivals) << node_count << " nodes";
  }
}

}  // namespace
}  // namespace redlock::testing
