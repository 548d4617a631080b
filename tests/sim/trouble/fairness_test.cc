// Tests that waiters get their turn on every topology, and for every kind of lock, however busy the
// lock is (W13).

#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

class waiting_clients : public on_each_topology {};

TEST_P(waiting_clients, are_served_in_the_order_of_their_arrival) {
  lease held = world_.add_client().acquire(lock_keys[0]).value();
  std::vector<int> order;
  for (int i = 0; i < 3; ++i) {
    world_.add_client()
        .acquire_async(lock_keys[0], {.wait = wait_forever})
        .then([&order, i](const result<lease>& r) { order.push_back(r ? i : -1); });
  }
  world_.pass(100 * ms);
  ASSERT_EQ(outcome_of(held.release()), "ok");
  while (order.size() < 3) world_.pass(10 * ms);
  EXPECT_EQ(order, (std::vector{0, 1, 2}));
}

INSTANTIATE_TEST_SUITE_P(on, waiting_clients, ::testing::ValuesIn(all_deployments));

struct lock_request {
  bool shared = false;
  std::string owner = {};
  std::uint32_t permits = 0;

  [[nodiscard]] operation<lease> wait_in(lock_manager& locks) const {
    const lock_options how{.wait = wait_forever, .owner = owner, .permits = permits};
    return shared ? locks.acquire_shared_async(lock_keys[0], how)
                  : locks.acquire_async(lock_keys[0], how);
  }
};

// A busy manager, and the waiter that competes with it.
struct rivalry {
  std::string name;
  lock_request busy = {};
  lock_request waiter = {};
  // The number of the busy manager's users. Each acquires again as soon as it has released.
  std::size_t users = 1;
  std::size_t backlog = 0;  // Further acquires that wait in the busy manager's local queue.
  bool overlaps = false;    // True if a user releases only after its next grant, or after 300 ms.
  ns round_trip = 5 * ms;   // The waiter's round trip to the servers.

  [[nodiscard]] std::size_t holders() const { return overlaps ? 2 * users : users; }
  friend std::ostream& operator<<(std::ostream& out, const rivalry& r) { return out << r.name; }
};

class a_distant_waiter : public ::testing::TestWithParam<rivalry> {
 protected:
  void SetUp() override {
    for (path& p : world_.machines[1].paths) p.latency = GetParam().round_trip / 2;
    // A manager subscribes to wake-ups on its first wait. So let the distant manager wait once
    // before the test.
    const result<lease> other = busy_.acquire(lock_keys[1]);
    ASSERT_NE(outcome_of(distant_.acquire(lock_keys[1], {.wait = 1s})), "ok");
    for (std::size_t i = 0; i < GetParam().users + GetParam().backlog; ++i) keep_busy(nullptr);
  }
  void TearDown() override { is_over_ = true; }

  // Acquires, releases `previous`, holds the lock for 20 ms, and starts again.
  void keep_busy(const std::shared_ptr<lease>& previous) {
    GetParam().busy.wait_in(busy_).then([this, previous](result<lease> r) {
      if (!r || is_over_) return;
      ++busy_grants_;
      if (previous) *previous = {};
      const auto held = std::make_shared<lease>(*std::move(r));
      after(20 * ms, [this, held] {
        if (!GetParam().overlaps) *held = {};
        keep_busy(held);
        // The 300 ms are longer than the interval between the waiter's polls.
        after(300 * ms, [held] { *held = {}; });
      });
    });
  }

  template <class F>
  void after(ns delay, F step) {
    world_.run.at(world_.run.now() + delay, [this, step] {
      if (!is_over_) step();
    });
  }

  // Returns how many grants the busy manager gets between the waiter's join and the waiter's grant.
  // Stops counting at 30.
  std::size_t times_passed() {
    const auto outcome = std::make_shared<std::string>();
    GetParam().waiter.wait_in(distant_).then(
        [outcome](const result<lease>& r) { *outcome = outcome_of(r); });
    // This is the time for the waiter's first attempt, and for its join to reach the lead.
    world_.pass(GetParam().round_trip * 3 / 2);
    const std::size_t before = busy_grants_;
    const real deadline = world_.run.now() + 5'000 * ms;
    while (outcome->empty() && busy_grants_ < before + 30 && world_.run.now() < deadline) {
      world_.pass(ms);
    }
    EXPECT_EQ(*outcome, "ok");
    return busy_grants_ - before;
  }

  bool is_over_ = false;
  std::size_t busy_grants_ = 0;
  default_world world_{deployment_kind::standalone, 1, 100 * us};
  lock_manager& busy_ = world_.add_client();
  lock_manager& distant_ = world_.add_client();
};

TEST_P(a_distant_waiter, is_passed_at_most_twice_for_each_holder) {
  for (int round = 0; round < 7; ++round) {
    const std::size_t before = busy_grants_;
    world_.pass(500 * ms + world_.run.random.upto(20 * ms));
    ASSERT_GT(busy_grants_, before + 6) << "the lock is not busy";
    EXPECT_LE(times_passed(), 2 * GetParam().holders()) << "round " << round;
  }
}

std::vector<rivalry> rivalries() {
  const lock_request owner{.owner = "busy"};
  const lock_request permit{.permits = 2};
  const lock_request reader{.shared = true};
  return {
      {.name = "plain_behind_plain"},
      {.name = "plain_behind_a_local_backlog", .backlog = 600, .round_trip = 30 * ms},
      {.name = "plain_behind_owner", .busy = owner},
      {.name = "owner_behind_owner", .busy = owner, .waiter = {.owner = "distant"}},
      {.name = "reader_behind_owner", .busy = owner, .waiter = reader},
      {.name = "permit_behind_permits", .busy = permit, .waiter = permit, .users = 2},
      {.name = "reader_behind_permits", .busy = permit, .waiter = reader, .overlaps = true},
      {.name = "other_count_behind_permits",
       .busy = permit,
       .waiter = {.permits = 3},
       .overlaps = true},
      {.name = "permit_behind_readers", .busy = reader, .waiter = permit, .overlaps = true},
  };
}

INSTANTIATE_TEST_SUITE_P(kinds, a_distant_waiter, ::testing::ValuesIn(rivalries()),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace redlock::sim
