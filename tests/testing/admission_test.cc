// More acquires at once than the nodes can answer within a node timeout (rules A).

#include <algorithm>
#include <stop_token>
#include <string>

#include "burst.h"

namespace redlock::testing {
namespace {

constexpr std::size_t many = 4000;

struct admission : at_a_distance {
  [[nodiscard]] auto free_locks(const lock_options& o = {}) {
    return [this, o](std::size_t i) { return locks.acquire_async(std::to_string(i), o); };
  }
  void silence_quorum() {
    nodes.delay(0, 1h);
    nodes.delay(1, 1h);
  }
};

TEST_F(admission, a_burst_is_granted_in_order_with_one_attempt_each) {
  const burst all(many, free_locks());
  nodes.advance(10 * round_trip);
  EXPECT_EQ(all.leases.size(), many);
  EXPECT_EQ(attempts(), many);
  EXPECT_TRUE(std::ranges::is_sorted(all.order));
}

TEST_F(admission, a_first_attempt_outlasts_a_short_wait) {
  const burst all(many, free_locks({.wait = 1ms}));
  nodes.advance(10 * round_trip);
  EXPECT_EQ(all.leases.size(), many);
}

TEST_F(admission, a_slow_minority_holds_nothing_up) {
  nodes.delay(2, 1h);
  const burst all(many, free_locks());
  nodes.advance(10 * round_trip);
  EXPECT_EQ(all.leases.size(), many);
}

TEST_F(admission, metrics_show_the_length_and_delay_of_the_queue) {
  const burst all(many, free_locks());
  nodes.advance(1ms);
  const std::uint64_t queued = locks.metrics().admission_queue;
  EXPECT_EQ(queued, many - attempts());
  EXPECT_GT(queued, many / 2);
  nodes.advance(10 * round_trip);
  EXPECT_EQ(locks.metrics().admission_queue, 0U);
  EXPECT_EQ(locks.metrics().admission_delay.total(), queued);
  EXPECT_GE(locks.metrics().admission_delay.sum(), round_trip * static_cast<int>(queued));
}

TEST_F(admission, without_a_quorum_all_tries_fail_within_two_node_timeouts) {
  silence_quorum();
  const burst all(many, free_locks());
  nodes.advance(2 * nodes.options().node_timeout);
  ASSERT_EQ(all.failures.size(), many);
  for (const failure& why : all.failures) ASSERT_EQ(why.code(), errc::no_quorum);
  const failure& last = all.failures.back();
  EXPECT_EQ(last.votes().faults, 2);
  EXPECT_NE(last.message().find("queued behind other acquires"), std::string::npos)
      << last.message();
  EXPECT_EQ(locks.metrics().admission_queue, 0U);
}

TEST_F(admission, without_a_quorum_a_wait_lasts_until_its_end) {
  silence_quorum();
  const burst all(many, free_locks({.wait = 400ms}));
  nodes.advance(399ms);
  EXPECT_EQ(all.order.size(), 0U);
  nodes.advance(nodes.options().node_timeout);
  EXPECT_EQ(all.failures.size(), many);
}

TEST_F(admission, waiters_are_served_when_the_quorum_answers_again) {
  nodes.delay(0, 200ms);
  nodes.delay(1, 200ms);
  const burst all(many, free_locks({.wait = 10s}));
  nodes.advance(150ms);
  nodes.delay(0, round_trip);
  nodes.delay(1, round_trip);
  nodes.advance(2s);
  EXPECT_EQ(all.leases.size(), many);
}

TEST_F(admission, a_queued_acquire_can_be_cancelled) {
  const burst all(many, free_locks());
  std::stop_source stop;
  const started last(locks.acquire_async("last", {.stop = stop.get_token()}));
  nodes.advance(1ms);
  stop.request_stop();
  nodes.advance(1us);
  EXPECT_EQ(error_of(last.outcome()), errc::cancelled);
  nodes.advance(10 * round_trip);
  EXPECT_EQ(attempts(), many);
}

TEST_F(admission, closing_ends_the_queued_acquires) {
  const burst all(many, free_locks());
  EXPECT_TRUE(locks.close().get());
  nodes.advance(1ms);
  ASSERT_EQ(all.failures.size(), many);
  for (const failure& why : all.failures) ASSERT_EQ(why.code(), errc::shut_down);
}

TEST_F(admission, beyond_max_locks_the_refusal_is_immediate) {
  options o = nodes.options();
  o.max_locks = many - 10;
  lock_manager small(o);
  const burst all(many, [&](std::size_t i) { return small.acquire_async(std::to_string(i)); });
  nodes.advance(1us);
  ASSERT_EQ(all.failures.size(), 10U);
  EXPECT_EQ(all.failures.front().code(), errc::limit_reached);
  nodes.advance(1s);
}

TEST_F(admission, renewals_and_releases_overtake_a_burst) {
  lease renewed = locks.acquire("renewed").value();
  lease released = locks.acquire("released").value();
  const burst all(many, free_locks());
  const started renewal(renewed.renew_async());
  const started release(released.release_async());
  nodes.advance(round_trip);
  EXPECT_TRUE(renewal.outcome());
  EXPECT_TRUE(release.outcome());
  nodes.advance(1s);
}

TEST_F(admission, a_renewal_overtakes_a_burst_of_releases) {
  lease renewed = locks.acquire("renewed").value();
  burst all(many, free_locks());
  nodes.advance(10 * round_trip);
  all.leases.clear();
  const started renewal(renewed.renew_async());
  nodes.advance(round_trip / 2);
  EXPECT_LT(locks.nodes().front().pending, many) << "the releases would delay it on the node";
  nodes.advance(round_trip / 2);
  EXPECT_TRUE(renewal.outcome());
}

TEST_F(admission, a_burst_of_releases_does_not_time_itself_out) {
  std::vector<lease> leases;
  leases.reserve(many);
  for (std::size_t node = 0; node < nodes.size(); ++node) nodes.delay(node, 0ms);
  for (std::size_t i = 0; i < many; ++i) leases.push_back(locks.acquire(std::to_string(i)).value());
  for (std::size_t node = 0; node < nodes.size(); ++node) nodes.delay(node, 40ms);
  std::vector<started<void>> releases;
  releases.reserve(many);
  for (lease& one : leases) releases.emplace_back(one.release_async());
  nodes.advance(1s);
  for (const started<void>& one : releases) ASSERT_TRUE(one.outcome());
}

TEST_F(admission, without_a_quorum_a_burst_of_releases_ends_within_two_node_timeouts) {
  burst all(many, free_locks());
  nodes.advance(10 * round_trip);
  silence_quorum();
  all.leases.clear();
  nodes.advance(2 * nodes.options().node_timeout);
  EXPECT_EQ(locks.metrics().unconfirmed_releases, many);
}

TEST_F(admission, closing_sends_all_releases_at_once) {
  const burst all(many, free_locks());
  nodes.advance(10 * round_trip);
  const clock::time_point before = nodes.now();
  EXPECT_TRUE(locks.close().get());
  EXPECT_EQ(nodes.now() - before, round_trip);
}

TEST_F(admission, a_woken_waiter_skips_the_queue) {
  lease held = rival.acquire("wanted").value();
  const started waiter(locks.acquire_async("wanted", {.wait = 10s}));
  nodes.advance(9 * round_trip);
  const burst all(4 * many, free_locks());
  const started release(held.release_async());
  nodes.advance(3 * round_trip);
  EXPECT_TRUE(waiter.outcome());
  EXPECT_GT(locks.metrics().admission_queue, many);
  nodes.advance(1s);
}

TEST_F(admission, first_attempts_do_not_queue_behind_the_retries_of_waiters) {
  const burst held(many, [&](std::size_t i) { return rival.acquire_async(std::to_string(i)); });
  nodes.advance(10 * round_trip);
  const burst waiting(many, free_locks({.wait = 400ms, .retry_delay = 1ms, .retry_max = 1ms}));
  nodes.advance(300ms);
  const started other(locks.acquire_async("other"));
  nodes.advance(2 * round_trip);
  EXPECT_TRUE(other.outcome());
  nodes.advance(200ms);
  EXPECT_EQ(waiting.failures.size(), many);
}

}  // namespace
}  // namespace redlock::testing
