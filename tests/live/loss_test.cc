// Losing a lock: noticed in time, said once, and for good.

#include <string>

#include "support/live.h"
#include "support/paths.h"

namespace redlock::live {
namespace {

void expect_lost(const lease& l, const signal_log& signal) {
  EXPECT_TRUE(eventually([&] { return signal.count() > 0; }));
  EXPECT_FALSE(l.held());
  EXPECT_EQ(l.remaining(), 0s);
  EXPECT_TRUE(l.stop_token().stop_requested());
  ASSERT_TRUE(l.why().has_value());
  EXPECT_EQ(l.why()->code(), errc::lost);
}

// Rule N3.
TEST(a_lease, is_lost_when_a_majority_of_its_keys_is_deleted) {
  masters nodes(5);
  connected_manager locks(nodes.options());
  const lease held = must(locks.acquire("r", watchful()));
  ASSERT_TRUE(nodes.reach_count(key_of("r"), 5));
  signal_log signal(held);
  // A renewal between two of the deletions fills one up again; so until none does.
  EXPECT_TRUE(eventually([&] {
    for (std::size_t i = 0; i < 3; ++i) nodes.del(i, key_of("r"));
    return signal.count() > 0;
  }));
  expect_lost(held, signal);
  EXPECT_TRUE(nodes.become_empty());
  EXPECT_EQ(signal.count(), 1);
}

TEST(a_lease, stands_when_a_minority_of_its_keys_is_deleted) {
  masters nodes(5);
  connected_manager locks(nodes.options());
  const lease held = must(locks.acquire("r", watchful()));
  ASSERT_TRUE(nodes.reach_count(key_of("r"), 5));
  signal_log signal(held);
  for (int round = 0; round < 5; ++round) {
    nodes.del(1, key_of("r"));
    nodes.del(2, key_of("r"));
    EXPECT_TRUE(
        eventually([&] { return nodes.count(key_of("r")) == 5 && held.nodes_held() == 5; }));
  }
  EXPECT_TRUE(held.held());
  EXPECT_EQ(signal.count(), 0);
}

TEST(a_lease, is_lost_when_everything_is_flushed_and_sets_no_key_again) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  const lease held = must(locks.acquire("r", watchful()));
  signal_log signal(held);
  EXPECT_TRUE(eventually([&] {
    for (redis_server& node : nodes) node.command({"FLUSHALL"});
    return signal.count() > 0;
  }));
  expect_lost(held, signal);
  EXPECT_TRUE(nodes.become_empty());
  EXPECT_TRUE(throughout(300ms, [&] { return nodes.keys() == 0; }));
  EXPECT_EQ(signal.count(), 1);
}

TEST(a_lease, is_lost_to_another_value_on_a_majority_and_leaves_it_alone) {
  masters nodes(5);
  connected_manager locks(nodes.options());
  const lease held = must(locks.acquire("r", watchful()));
  ASSERT_TRUE(nodes.reach_count(key_of("r"), 5));
  signal_log signal(held);
  for (std::size_t i = 0; i < 3; ++i) nodes.set(i, key_of("r"), "thief", 60s);
  expect_lost(held, signal);
  EXPECT_TRUE(nodes.reach_count(key_of("r"), 3));
  EXPECT_EQ(nodes.count(key_of("r"), "thief"), 3U);
  EXPECT_GT(nodes.pttl(0, key_of("r")), 30s);
  EXPECT_EQ(signal.count(), 1);
}

// Rule N4.
TEST(a_lost_lease, stays_lost_although_its_resource_is_free) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  lease held = must(locks.acquire("r", watchful()));
  signal_log signal(held);
  EXPECT_TRUE(eventually([&] {
    for (redis_server& node : nodes) node.command({"FLUSHALL"});
    return signal.count() > 0;
  }));
  const lease next = must(locks.acquire("r", {.wait = 10s}));
  EXPECT_NE(next.token(), held.token());
  EXPECT_FALSE(held.held());
  EXPECT_TRUE(failed_with(errc::lost, held.renew()));
  EXPECT_TRUE(failed_with(errc::lost, held.release()));
  EXPECT_TRUE(next.held());
}

// Rules C4 and N5: by the clock, whatever the nodes do not say.
class without_a_majority_that : public testing::TestWithParam<bool> {};

TEST_P(without_a_majority_that, answers_the_signal_comes_when_validity_ends) {
  masters nodes(5);
  connected_manager locks(nodes.options({.node_timeout = 100ms}));
  const lease held = must(locks.acquire("r", {.ttl = 2s, .wait = patience}));
  signal_log signal(held);
  for (std::size_t i = 0; i < 3; ++i) {
    if (GetParam()) {
      nodes[i].kill();
    } else {
      nodes[i].stop();
    }
  }
  auto last_end = held.expires_at();
  EXPECT_TRUE(eventually([&] {
    last_end = std::max(last_end, held.expires_at());
    return signal.count() > 0;
  }));
  EXPECT_GE(signal.at(), last_end);
  EXPECT_LE(signal.at(), last_end + at_once);  // the next test has a tight bound
  expect_lost(held, signal);
  EXPECT_TRUE(nodes.reach_count(key_of("r"), 0));
  EXPECT_EQ(signal.count(), 1);
}

INSTANTIATE_TEST_SUITE_P(is_killed_or_stopped, without_a_majority_that, testing::Bool());

// A busy machine can delay any one signal, but a timer that is set too late delays them all.
TEST(the_real_timer, signals_the_stop_within_20_ms_in_one_of_several_rounds) {
  masters nodes(1);
  connected_manager locks(nodes.options());
  for (const nanoseconds margin : {0ms, 150ms}) {
    nanoseconds least_delay = nanoseconds::max();
    for (int round = 0; round < 20 && least_delay > 20ms; ++round) {
      lock_options o = expiring(400ms);
      o.stop_margin = margin;
      const lease held = must(locks.acquire("r", o));
      const signal_log signal(held);
      const clock::time_point due = held.expires_at() - margin;
      if (clock::now() >= due) continue;
      ASSERT_TRUE(eventually([&] { return signal.count() > 0; }));
      EXPECT_GE(signal.at(), due);
      least_delay = std::min(least_delay, signal.at() - due);
    }
    EXPECT_LE(least_delay, 20ms) << "with a stop margin of " << margin / 1ms << " ms";
  }
}

TEST(a_client_cut_off_from_all_nodes, has_lost_its_lease_before_another_is_granted) {
  masters nodes(3);
  paths ways(nodes);
  options cut_off = ways.options();
  cut_off.node_timeout = 100ms;
  connected_manager a(std::move(cut_off));
  connected_manager b(nodes.options());
  const lease first = must(a.acquire("r", {.ttl = 2s, .wait = patience}));
  signal_log signal(first);
  pending<lease> second(b.acquire_async("r", {.wait = 15s}));
  EXPECT_TRUE(throughout(200ms, [&] { return !second.ended(); }));
  for (proxy& way : ways) {
    way.swallow(direction::requests);
    way.swallow(direction::replies);
  }
  const result<lease> granted = second.take();
  EXPECT_FALSE(first.held());
  ASSERT_TRUE(succeeded(granted));
  expect_lost(first, signal);
  EXPECT_TRUE(granted->held());
}

}  // namespace
}  // namespace redlock::live
