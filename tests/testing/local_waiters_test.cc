// Acquires of one manager that can be granted together (W12), or by one grant (E9).

#include <algorithm>
#include <stop_token>

#include "burst.h"

namespace redlock::testing {
namespace {

struct local_waiters : at_a_distance {
  [[nodiscard]] auto same_lock(const lock_options& o) {
    return [this, o](std::size_t /*i*/) { return locks.acquire_async("job", o); };
  }
};

TEST_F(local_waiters, get_all_free_permits_in_one_round_trip) {
  for (const nanoseconds wait : {0s, 5s}) {
    const std::uint64_t before = attempts();
    const burst all(32, same_lock({.wait = wait, .permits = 32}));
    nodes.advance(round_trip);
    EXPECT_EQ(all.leases.size(), 32U);
    EXPECT_EQ(attempts() - before, 32U);
  }
}

TEST_F(local_waiters, take_a_released_permit_right_behind_its_release) {
  burst all(100, same_lock({.wait = 5s, .permits = 10}));
  for (int wave = 0; wave < 10; ++wave) {
    nodes.advance(2 * round_trip);
    ASSERT_EQ(all.leases.size(), 10U) << wave;
    all.leases.clear();
  }
  EXPECT_EQ(attempts(), 100U);
}

TEST_F(local_waiters, are_all_woken_for_the_permits_of_another_manager) {
  burst held(10, [&](std::size_t) { return rival.acquire_async("job", {.permits = 10}); });
  nodes.advance(round_trip);
  const burst all(100, same_lock({.wait = 1s, .permits = 10}));
  nodes.advance(9 * round_trip);
  EXPECT_LE(attempts(), 2 * 10U) << "no more compete than there are permits";
  held.leases.clear();
  nodes.advance(3 * round_trip);
  EXPECT_EQ(all.leases.size(), 10U);
  nodes.advance(1s);
}

TEST_F(local_waiters, of_one_owner_cost_one_attempt) {
  for (const nanoseconds wait : {0ms, 1ms, 5000ms}) {
    const std::uint64_t before = attempts();
    const burst all(500, same_lock({.wait = wait, .owner = "me"}));
    nodes.advance(round_trip);
    EXPECT_EQ(all.leases.size(), 500U);
    EXPECT_EQ(attempts() - before, 1U);
  }
}

TEST_F(local_waiters, of_one_owner_share_a_refusal_only_if_they_came_before_the_attempt) {
  block("job", 10s);
  const burst all(500, same_lock({.owner = "me"}));
  nodes.advance(2 * round_trip);
  ASSERT_EQ(all.failures.size(), 500U);
  EXPECT_EQ(all.failures.back().code(), errc::held_by_other);
  EXPECT_EQ(attempts(), 2U);
}

TEST_F(local_waiters, of_one_owner_wait_as_one) {
  lease held = rival.acquire("job").value();
  const burst all(500, same_lock({.wait = 5s, .owner = "me"}));
  nodes.advance(9 * round_trip);
  EXPECT_TRUE(held.release());
  nodes.advance(2 * round_trip);
  EXPECT_EQ(all.leases.size(), 500U);
  EXPECT_LE(attempts(), 3U);
}

TEST_F(local_waiters, of_one_owner_each_keep_their_own_wait) {
  block("job", 1s);
  std::stop_source stop;
  const started first(
      locks.acquire_async("job", {.wait = 5s, .owner = "me", .stop = stop.get_token()}));
  const started brief(locks.acquire_async("job", {.wait = 100ms, .owner = "me"}));
  const started patient(locks.acquire_async("job", {.wait = 5s, .owner = "me"}));
  nodes.advance(99ms);
  EXPECT_FALSE(brief.has_ended());
  nodes.advance(1ms);
  EXPECT_EQ(error_of(brief.outcome()), errc::held_by_other);
  stop.request_stop();
  nodes.advance(2s);
  EXPECT_EQ(error_of(first.outcome()), errc::cancelled);
  EXPECT_TRUE(patient.outcome());
}

TEST_F(local_waiters, of_one_owner_keep_their_own_retry_policy_without_fairness) {
  options o = nodes.options();
  o.fairness = false;
  lock_manager polling(o);
  block("job", 500ms);
  const started slow(polling.acquire_async("job", {.wait = 1h,
                                                   .policy = retry_policy::fixed,
                                                   .retry_delay = 1min,
                                                   .retry_max = 1min,
                                                   .owner = "me"}));
  const started quick(polling.acquire_async("job", {.wait = 1s, .owner = "me"}));
  nodes.advance(1s);
  EXPECT_TRUE(quick.outcome());
}

TEST_F(local_waiters, of_one_owner_end_with_their_wait_beside_one_with_another_retry_policy) {
  options o = nodes.options();
  o.fairness = false;
  lock_manager polling(o);
  block("job", 10s);
  const started first(polling.acquire_async("job", {.wait = 5s, .owner = "me"}));
  const started brief(polling.acquire_async("job", {.wait = 200ms, .owner = "me"}));
  const started other(
      polling.acquire_async("job", {.wait = 5s, .policy = retry_policy::fixed, .owner = "me"}));
  nodes.advance(200ms);
  ASSERT_TRUE(brief.has_ended());
  EXPECT_EQ(error_of(brief.outcome()), errc::held_by_other);
}

TEST_F(local_waiters, of_one_owner_learn_that_no_quorum_answers) {
  nodes.stop(0);
  nodes.stop(1);
  const started first(locks.acquire_async("job", {.wait = 1s, .owner = "me"}));
  const started brief(locks.acquire_async("job", {.wait = 200ms, .owner = "me"}));
  nodes.advance(200ms);
  EXPECT_EQ(error_of(brief.outcome()), errc::no_quorum);
}

TEST_F(local_waiters, of_one_owner_may_end_as_soon_as_they_follow) {
  block("job", 10s);
  const started first(locks.acquire_async("job", {.wait = 5s, .owner = "me"}));
  nodes.advance(5 * round_trip);
  EXPECT_EQ(error_of(locks.acquire("job", {.wait = 1s, .max_attempts = 1, .owner = "me"})),
            errc::held_by_other);
}

TEST_F(local_waiters, report_dead_nodes_as_an_outage) {  // W15
  stop_all();
  const started first(locks.acquire_async("job", {.wait = 1min}));
  for (const nanoseconds wait : {0ms, 10ms, 2000ms}) {
    EXPECT_EQ(error_of(locks.acquire("job", {.wait = wait})), errc::no_quorum);
    EXPECT_EQ(error_of(locks.acquire("job", {.wait = wait, .max_attempts = 1})), errc::no_quorum);
  }
}

TEST_F(local_waiters, report_silent_nodes_as_an_outage_before_the_first_has_timed_out) {
  nodes.delay(0, 1h);
  nodes.delay(1, 1h);
  const burst all(32, same_lock({.wait = 20ms}));
  nodes.advance(1s);
  EXPECT_EQ(std::ranges::count(all.failures, errc::no_quorum, &failure::code), 32);
}

TEST_F(local_waiters, report_a_local_holder_also_in_an_outage) {
  const lease held = locks.acquire("job").value();
  stop_all();
  EXPECT_EQ(error_of(locks.acquire("job", {.wait = 1s})), errc::held_by_other);
}

TEST_F(local_waiters, do_not_take_the_refusal_of_a_lone_node_for_contention) {  // G4
  nodes.stop(0);
  nodes.delay(1, 1h);
  const burst all(2, same_lock({}));
  nodes.advance(1s);
  EXPECT_EQ(std::ranges::count(all.failures, errc::no_quorum, &failure::code), 2);
}

}  // namespace
}  // namespace redlock::testing
