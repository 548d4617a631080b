// Giving a lock back: at once, once, and only one's own.

#include <atomic>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "support/live.h"
#include "support/paths.h"

namespace redlock::live {
namespace {

TEST(a_release, deletes_the_key_on_every_node) {
  masters nodes(5);
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire("r"));
  signal_log signal(held);
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_FALSE(held.held());
  EXPECT_EQ(signal.count(), 1);
  ASSERT_TRUE(held.why().has_value());
  EXPECT_EQ(held.why()->code(), errc::not_held);
  EXPECT_TRUE(nodes.become_empty());
}

TEST(a_release, lets_the_next_in_at_once) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  for (int i = 0; i < 100; ++i) {
    result<lease> held = locks.acquire("r", {.wait = 10s});
    ASSERT_TRUE(succeeded(held)) << i;
    ASSERT_TRUE(succeeded(held->release())) << i;
  }
}

using a_second_release = with_manager<3>;

TEST_F(a_second_release, says_not_held) {
  lease held = must(locks.acquire("r"));
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(failed_with(errc::not_held, held.release()));
  lease empty;
  EXPECT_TRUE(failed_with(errc::not_held, empty.release()));
}

TEST_F(a_second_release, from_another_thread_at_the_same_time_says_not_held_to_one_of_them) {
  for (int i = 0; i < 30; ++i) {
    lease held = must(locks.acquire("r", {.wait = 10s}));
    std::atomic<int> successes = 0;
    std::atomic<int> not_held = 0;
    {
      std::vector<std::jthread> threads;
      for (int k = 0; k < 3; ++k) {
        threads.emplace_back([&] {
          const result<void> r = held.release();
          if (r) {
            ++successes;
          } else if (r.error().code() == errc::not_held) {
            ++not_held;
          }
        });
      }
    }
    EXPECT_EQ(successes, 1);
    EXPECT_EQ(not_held, 2);
  }
}

TEST(a_release, works_in_any_thread) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  result<lease> held = lease();
  std::jthread([&] { held = locks.acquire("r"); }).join();
  ASSERT_TRUE(succeeded(held));
  std::jthread([&] { EXPECT_TRUE(succeeded(held->renew())); }).join();
  std::jthread([&] { EXPECT_TRUE(succeeded(held->release())); }).join();
  EXPECT_TRUE(nodes.become_empty());
}

using leaving_the_scope = with_manager<3>;

TEST_F(leaving_the_scope, releases) {
  { const lease held = must(locks.acquire("r")); }
  EXPECT_TRUE(nodes.become_empty());
}

TEST_F(leaving_the_scope, by_an_exception_releases) {
  EXPECT_THROW(
      {
        const lease held = locks.acquire("r").value();
        throw std::runtime_error("the caller's own");
      },
      std::runtime_error);
  EXPECT_TRUE(nodes.become_empty());
}

TEST(assigning_to_a_lease, lets_go_of_what_it_held) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  lease held = locks.acquire("a").value();
  held = locks.acquire("b").value();
  EXPECT_TRUE(held.held());
  EXPECT_TRUE(nodes.reach_count(key_of("a"), 0));
  EXPECT_GE(nodes.count(key_of("b")), 2U);
}

// Rule R4.
TEST(releasing_a_lost_lease, says_lost_and_leaves_the_next_owner_alone) {
  masters nodes(5);
  connected_manager a(nodes.options());
  connected_manager b(nodes.options());
  lease first = must(a.acquire("r", expiring()));
  const lease second = must(b.acquire("r", {.ttl = 30s, .wait = 10s}));
  EXPECT_TRUE(eventually([&] { return nodes.count(key_of("r"), second.token()) == 5; }));
  EXPECT_TRUE(failed_with(errc::lost, first.release()));
  EXPECT_TRUE(throughout(100ms, [&] { return nodes.count(key_of("r"), second.token()) == 5; }));
  EXPECT_GT(nodes.pttl(0, key_of("r")), 10s);
}

TEST(releasing, deletes_nothing_that_was_put_in_its_place_unnoticed) {
  masters nodes(5);
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire("r", {.ttl = 30s, .renewal = renewal::manual()}));
  ASSERT_TRUE(nodes.reach_count(key_of("r"), 5));
  for (std::size_t i = 0; i < 3; ++i) nodes.set(i, key_of("r"), "thief", 60s);
  EXPECT_TRUE(failed_with(errc::lost, held.release()));
  EXPECT_TRUE(nodes.reach_count(key_of("r"), 3));
  EXPECT_EQ(nodes.count(key_of("r"), "thief"), 3U);
}

TEST(a_release, succeeds_with_a_minority_of_nodes_dead) {
  masters nodes(5);
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire("r"));
  nodes[0].kill();
  nodes[1].kill();
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(nodes.become_empty());
}

TEST(a_release, is_unconfirmed_with_a_majority_of_nodes_dead) {
  masters nodes(5);
  connected_manager locks(nodes.options({.node_timeout = 300ms}));
  lease held = must(locks.acquire("r", {.wait = patience}));
  for (std::size_t i = 0; i < 3; ++i) nodes[i].kill();
  EXPECT_TRUE(failed_with(errc::no_quorum, held.release()));
  EXPECT_FALSE(held.held());
  EXPECT_TRUE(nodes.become_empty());
}

TEST(a_release, does_not_wait_for_a_hung_node_and_reaches_it_when_it_wakes) {
  masters nodes(3);
  connected_manager locks(nodes.options({.node_timeout = 30s, .hung_timeout = 60s}));
  lease held = must(locks.acquire("r", {.ttl = 60s}));
  ASSERT_TRUE(nodes.reach_count(key_of("r"), 3));
  nodes[2].stop();
  const auto start = clock::now();
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_LT(clock::now() - start, 10s);
  EXPECT_EQ(nodes.keys(), 0U);
  nodes[2].cont();
  EXPECT_TRUE(nodes.become_empty());
}

TEST(a_release, takes_no_longer_than_one_node_timeout) {
  masters nodes(3);
  connected_manager locks(nodes.options({.node_timeout = 200ms}));
  const lock_options patient{.ttl = 60s, .wait = wait_forever};  // which is not for releases
  lease held = must(locks.acquire("r", patient));
  for (redis_server& node : nodes) node.stop();
  const auto start = clock::now();
  EXPECT_TRUE(failed_with(errc::no_quorum, held.release()));
  EXPECT_LT(clock::now() - start, at_once);  // testing/lease_timing_test.cc has the exact time
  for (redis_server& node : nodes) node.cont();
  EXPECT_TRUE(nodes.become_empty());
}

TEST(a_release, is_on_its_way_before_the_stop_callbacks_run) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  lease held = must(locks.acquire("r", {.ttl = 60s, .wait = 10s}));
  bool gone = false;
  const std::stop_callback slow(held.stop_token(), [&] { gone = nodes.become_empty(); });
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(gone);
}

// Nothing but the news that the node is back makes the release go out: the key would stand a
// minute.
TEST(a_release, reaches_a_node_that_was_down_when_it_is_back) {  // R2
  masters nodes({{}, {}, {.password = "", .keeps_data = true}});
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire("r", {.ttl = 60s, .renewal = renewal::manual()}));
  ASSERT_TRUE(nodes.reach_count(key_of("r"), 3));
  nodes[2].kill();
  ASSERT_TRUE(eventually([&] { return locks.nodes()[2].state != node_state::up; }));
  EXPECT_TRUE(succeeded(held.release()));
  nodes[2].start();
  EXPECT_TRUE(nodes.become_empty());
}

TEST(a_delayed_release, reports_a_loss_that_a_renewal_in_flight_has_found) {  // N3, R6
  masters nodes(3);
  paths links(nodes);
  connected_manager locks(links.options({.node_timeout = 10s}));
  lease held = must(locks.acquire("r", {.ttl = 60s, .renewal = renewal::manual()}));
  ASSERT_TRUE(eventually([&] { return held.nodes_held() == 3; }));
  nodes.del(0, key_of("r"));
  nodes.del(1, key_of("r"));
  links[1].hold(direction::replies);
  links[2].hold(direction::replies);
  const std::size_t passed = links[0].passed(direction::replies);
  pending<void> renewal(held.renew_async());
  ASSERT_TRUE(eventually([&] { return links[0].passed(direction::replies) > passed; }));

  pending<void> release(held.release_after_async(1s));
  EXPECT_FALSE(renewal.take());
  links[1].pass(direction::replies);
  links[2].pass(direction::replies);
  EXPECT_TRUE(failed_with(errc::lost, release.take()));
}

}  // namespace
}  // namespace redlock::live
