// The order in which waiting managers get a lock. Virtual time has no stalls, so it is exact here.

#include <algorithm>
#include <deque>
#include <numeric>
#include <optional>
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

// Managers that each hold the lock for 5 ms, and wait for it again as soon as they have released
// it.
class steady_demand : public ::testing::Test {
 protected:
  steady_demand() {
    nodes_.manual_time();
    for (std::size_t node = 0; node < nodes_.size(); ++node) nodes_.delay(node, 1ms);
  }

  void add_users(std::size_t count, const lock_options& o) {
    how_ = o;
    for (std::size_t i = 0; i < count; ++i) users_.emplace_back(nodes_.options());
  }

  // Lets 1 ms pass.
  void tick() {
    for (user& u : users_) {
      if (u.acquire && u.acquire->has_ended() && ++u.held_ms == 5) {
        u.turns += u.acquire->outcome() ? 1 : 0;
        u.held_ms = 0;
        u.acquire.reset();
      }
      if (!u.acquire) u.acquire.emplace(u.locks.acquire_async("r", how_));
    }
    nodes_.advance(1ms);
  }

  void expect_equal_turns(int at_least) const {
    const auto [fewest, most] = std::ranges::minmax_element(users_, {}, &user::turns);
    EXPECT_GE(fewest->turns, at_least);
    EXPECT_LE(most->turns - fewest->turns, most->turns / 10);
  }

  cluster nodes_{3};

 private:
  struct user {
    explicit user(const options& o) : locks(o) {}
    lock_manager locks;
    std::optional<started<lease>> acquire;
    int held_ms = 0;
    int turns = 0;
  };
  lock_options how_;
  std::deque<user> users_;
};

TEST_F(steady_demand, for_permits_is_served_in_turn) {  // W5
  add_users(6, {.wait = 1h, .permits = 2});
  for (int ms = 0; ms < 1'000; ++ms) tick();
  expect_equal_turns(30);
}

// The lock is free once a second, but the woken waiter often takes it first.
TEST_F(steady_demand, leaves_turns_for_a_client_that_does_not_queue) {  // W11
  add_users(2, {.wait = 1h});
  options unfair = nodes_.options();
  unfair.fairness = false;
  lock_manager outsider(unfair);
  for (int ms = 0; ms < 100; ++ms) tick();
  int turns = 0;
  std::optional<started<lease>> attempt;
  for (int ms = 0; ms < 60'000 && turns < 5; ++ms) {
    if (attempt && attempt->has_ended()) {
      turns += attempt->outcome() ? 1 : 0;
      attempt.reset();
    }
    if (!attempt) attempt.emplace(outsider.acquire_async("r", {.max_attempts = 1}));
    tick();
  }
  EXPECT_EQ(turns, 5);
  expect_equal_turns(300);
}

using waiters = on_cluster;

TEST_F(waiters, without_wakeups_are_served_before_those_that_queued_later) {  // W6
  options without = nodes.options();
  without.wakeups = false;
  lock_manager polling(without);
  for (const lock_options& kind : {lock_options{}, {.owner = "a"}, {.permits = 1}}) {
    lease held = rival.acquire("r", kind).value();
    const lock_options how{.wait = 1h, .permits = kind.permits};
    {
      const started<lease> first(polling.acquire_async("r", how));
      nodes.advance(100ms);
      const started<lease> second(locks.acquire_async("r", how));
      nodes.advance(100ms);
      EXPECT_TRUE(held.release());
      nodes.advance(100ms);
      EXPECT_TRUE(first.has_ended() && first.outcome());
      EXPECT_FALSE(second.has_ended());
    }
    nodes.advance(1s);
  }
}

TEST_F(waiters, that_read_in_one_manager_enter_together_between_two_writers) {
  for (std::size_t node = 0; node < nodes.size(); ++node) nodes.delay(node, 10ms);
  lock_manager writing(nodes.options());
  lease held = rival.acquire("r").value();
  std::vector<started<lease>> readers;
  readers.reserve(50);
  while (readers.size() < 50) readers.emplace_back(locks.acquire_shared_async("r", {.wait = 1h}));
  nodes.advance(100ms);
  const started<lease> writer(writing.acquire_async("r", {.wait = 1h}));
  nodes.advance(100ms);
  EXPECT_TRUE(held.release());
  nodes.advance(1s);
  EXPECT_EQ(locks.metrics().leases, 50U);
  EXPECT_FALSE(writer.has_ended());
  readers.clear();
  nodes.advance(1s);
  EXPECT_TRUE(writer.outcome());
}

}  // namespace
}  // namespace redlock::testing
