// Locks that belong to an owner (lock_options::owner): whoever acquires them again under that name
// shares them.

#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include "support/fair_queue.h"

namespace redlock::live {
namespace {

TEST(an_owner, may_acquire_again_what_it_holds_and_asks_no_node_for_that) {  // B142
  masters nodes(3);
  lock_manager locks(nodes.options());
  const lease outer = must(locks.acquire("r", {.fenced = true, .owner = "me"}));
  ASSERT_TRUE(eventually([&] { return outer.nodes_held() == 3; }));
  const auto attempts = locks.metrics().attempts;
  lease inner = must(locks.acquire("r", {.ttl = 60s, .fenced = true, .owner = "me"}));
  EXPECT_EQ(locks.metrics().attempts, attempts);
  EXPECT_EQ(inner.token(), outer.token());
  EXPECT_EQ(inner.fence(), outer.fence()) << "B150";
  EXPECT_EQ(inner.expires_at(), outer.expires_at()) << "B144: no longer than the outer one";
  EXPECT_EQ(inner.nodes_held(), 3U);
  EXPECT_TRUE(failed_with(errc::held_by_other, locks.acquire("r")));
  EXPECT_TRUE(failed_with(errc::held_by_other, locks.acquire("r", {.owner = "you"})));
}

TEST(an_owner, has_the_lock_until_the_last_lease_on_it_is_released) {  // B143
  masters nodes(3);
  lock_manager locks(nodes.options()), other(nodes.options());
  std::vector<lease> nested;
  for (int i = 0; i < 10; ++i) {
    result<lease> one = locks.acquire("r", {.renewal = renewal::every(20ms), .owner = "me"});
    ASSERT_TRUE(succeeded(one));
    nested.push_back(*std::move(one));
  }
  for (const std::size_t i : {3, 0, 7, 6, 1, 4, 0, 2, 1}) {  // in no order
    ASSERT_TRUE(succeeded(nested[i].release()));
    EXPECT_FALSE(nested[i].held());
    nested.erase(nested.begin() + static_cast<std::ptrdiff_t>(i));
    EXPECT_TRUE(failed_with(errc::held_by_other, other.acquire("r")));
    EXPECT_TRUE(nested.front().held());
    EXPECT_TRUE(succeeded(nested.front().renew()));
  }
  ASSERT_TRUE(succeeded(nested.front().release()));
  EXPECT_TRUE(nodes.become_empty());
  const auto renewals = locks.metrics().renewals;
  EXPECT_TRUE(throughout(100ms, [&] { return locks.metrics().renewals == renewals; }));
}

using an_owner_that_has_lost_the_lock = with_masters<3>;

TEST_F(an_owner_that_has_lost_the_lock, is_told_so_when_it_acquires_again) {  // B142, B144
  lock_manager locks(nodes.options()), other(nodes.options());
  lease outer = must(locks.acquire(
      "r", {.ttl = 300ms, .wait = patience, .renewal = renewal::manual(), .owner = "me"}));
  EXPECT_TRUE(eventually([&] { return !outer.held(); }));
  const lease others = must(other.acquire("r", {.wait = 10s}));
  EXPECT_TRUE(eventually([&] {
    const result<lease> inner = locks.acquire("r", {.owner = "me"});
    return !inner && inner.error().code() == errc::lost;
  }));
  EXPECT_TRUE(others.held());
  EXPECT_TRUE(eventually([&] { return nodes.count(key_of("r"), others.token()) == 3; }))
      << "the other's key is untouched";
  EXPECT_TRUE(failed_with(errc::lost, outer.release()));
  EXPECT_TRUE(failed_with(errc::held_by_other, locks.acquire("r", {.owner = "me"})))
      << "it knows of the loss now";
}

TEST(an_owner, has_one_name_in_all_processes) {
  masters nodes(3);
  lock_manager one(nodes.options()), two(nodes.options());
  lease here = must(one.acquire("r", {.fenced = true, .owner = "me"}));
  ASSERT_TRUE(eventually([&] { return here.nodes_held() == 3; }));
  lease there = must(two.acquire("r", {.fenced = true, .owner = "me"}));
  EXPECT_EQ(here.fence(), there.fence());
  ASSERT_TRUE(succeeded(here.release()));
  EXPECT_TRUE(failed_with(errc::held_by_other, one.acquire("r")));
  ASSERT_TRUE(succeeded(there.release()));
  EXPECT_TRUE(succeeded(one.acquire("r", {.wait = 10s})));
}

TEST(two_threads_of_one_owner, that_wait_for_a_lock_get_it_together) {
  masters nodes(3);
  lock_manager locks(nodes.options()), other(nodes.options());
  lease others = must(other.acquire("r"));
  pending a(locks.acquire_async("r", {.wait = 20s, .owner = "me"}));
  pending b(locks.acquire_async("r", {.wait = 20s, .owner = "me"}));
  EXPECT_TRUE(throughout(20ms, [&] { return !a.ended() && !b.ended(); }));
  ASSERT_TRUE(succeeded(others.release()));
  result<lease> one = a.take(), two = b.take();
  ASSERT_TRUE(succeeded(one));
  ASSERT_TRUE(succeeded(two));
  EXPECT_TRUE(one->held() && two->held());
  EXPECT_EQ(one->token(), two->token());
  pending c(locks.acquire_async("r", {.wait = 20s, .owner = "you"}));
  EXPECT_TRUE(throughout(20ms, [&] { return !c.ended(); }));
  ASSERT_TRUE(succeeded(one->release()));
  ASSERT_TRUE(succeeded(two->release()));
  EXPECT_TRUE(succeeded(c.take()));
}

TEST(two_threads_of_one_owner, that_ask_at_the_same_moment_leave_nothing_behind) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  for (int i = 0; i < 20; ++i) {
    pending a(locks.acquire_async("r", {.ttl = 60s, .owner = "me"}));
    pending b(locks.acquire_async("r", {.ttl = 60s, .owner = "me"}));
    for (pending<lease>* each : {&a, &b}) {
      lease one = must(each->take());
      ASSERT_TRUE(succeeded(one.release()));
    }
    ASSERT_TRUE(nodes.become_empty());
  }
}

TEST(an_owner, waits_behind_nobody_for_what_it_holds_elsewhere) {  // E6
  masters nodes(3);
  lock_manager here(nodes.options()), there(nodes.options());
  const lease outer = must(here.acquire("r", {.owner = "me"}));
  pending stranger(there.acquire_async("r", {.wait = 20s}));
  EXPECT_TRUE(throughout(20ms, [&] { return !stranger.ended(); }));
  EXPECT_TRUE(succeeded(there.acquire("r", {.wait = 10s, .owner = "me"})));
}

TEST(whoever_waits_without_an_owner, is_served_though_owners_of_its_manager_keep_coming) {  // W12
  masters nodes(3);
  lock_manager locks(nodes.options());
  lease first = must(locks.acquire("r", {.owner = "a"}));
  pending second(locks.acquire_async("r", {.wait = 1min, .owner = "b"}));
  pending waits(locks.acquire_async("r", {.wait = 1min}));
  pending third(locks.acquire_async("r", {.wait = 1min, .owner = "c"}));
  EXPECT_TRUE(succeeded(first.release()));
  EXPECT_TRUE(succeeded(second.take()));
  EXPECT_TRUE(succeeded(waits.take()));
  EXPECT_TRUE(succeeded(third.take()));
}

TEST(whoever_waits_without_an_owner, is_served_though_one_comes_back_at_once) {  // E5
  masters nodes(3);
  lock_manager locks(nodes.options()), other(nodes.options());
  std::atomic<bool> served = false;
  std::jthread waits;
  int turns = 0;
  for (; turns < 100 && !served; ++turns) {
    const lease held = must(locks.acquire("r", {.wait = 1min, .owner = "me"}));
    if (turns == 0)
      waits = std::jthread([&] { served = succeeded(other.acquire("r", {.wait = 1min})); });
    ASSERT_TRUE(served || wait_for_places(nodes, 1));
  }
  EXPECT_LT(turns, 100);
}

TEST(an_owner, that_lacks_a_right_leaves_no_key_without_an_end) {  // G6
  masters nodes(1);
  options o = nodes.options();
  o.nodes = {as_user(nodes[0], {"~*", "&*", "+@all", "-pexpire"})};
  lock_manager locks(o);
  EXPECT_TRUE(failed_with(errc::bad_configuration, locks.acquire("r", {.owner = "me"})));
  EXPECT_TRUE(nodes.become_empty());
}

TEST(an_owner, has_a_number_that_never_goes_back) {  // E4
  masters nodes(3);
  lock_manager locks(nodes.options());
  const lock_options how{.fenced = true, .owner = "me"};
  const lease reads = must(locks.acquire_shared("r", how));
  const lease writes = must(locks.acquire("r", how));
  const lease reads_again = must(locks.acquire_shared("r", how));
  EXPECT_GT(writes.fence(), reads.fence());
  EXPECT_GE(reads_again.fence(), writes.fence());
}

TEST(an_owner, adopts_no_token) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  lease held = must(locks.acquire("r"));
  const result<std::string> token = held.detach();
  ASSERT_TRUE(succeeded(token));
  EXPECT_TRUE(failed_with(errc::invalid_argument, locks.adopt("r", *token, {.owner = "me"})));
  EXPECT_TRUE(succeeded(locks.adopt("r", *token)));
}

TEST(an_owner, gets_no_less_than_it_asks_for) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  const lease outer = must(locks.acquire("r", {.ttl = 5s, .owner = "me"}));
  EXPECT_TRUE(failed_with(errc::too_slow,
                          locks.acquire("r", {.ttl = 30s, .min_validity = 10s, .owner = "me"})));
  EXPECT_TRUE(
      failed_with(errc::invalid_argument, locks.acquire("r", {.stop_margin = 1s, .owner = "me"})));
}

TEST(leases_of_one_owner, count_as_locks_each) {
  masters nodes(1);
  redlock::options o = nodes.options();
  o.max_locks = 3;
  lock_manager locks(o);
  std::vector<result<lease>> all;
  for (int i = 0; i < 3; ++i) all.push_back(locks.acquire("r", {.owner = "me"}));
  for (const auto& one : all) ASSERT_TRUE(succeeded(one));
  EXPECT_TRUE(failed_with(errc::limit_reached, locks.acquire("r", {.owner = "me"})));
  ASSERT_TRUE(succeeded(all[0]->release()));
  EXPECT_TRUE(succeeded(locks.acquire("r", {.owner = "me"})));
}

TEST(leases_of_one_owner, end_with_their_manager) {
  masters nodes(3);
  auto locks = std::make_unique<lock_manager>(nodes.options());
  const lease outer = must(locks->acquire("r", {.owner = "me"}));
  const lease inner = must(locks->acquire("r", {.owner = "me"}));
  const signal_log signals(inner);
  EXPECT_TRUE(succeeded(locks->close().get()));
  EXPECT_FALSE(outer.held() || inner.held());
  EXPECT_TRUE(eventually([&] { return signals.count() == 1; }));
  locks.reset();
  EXPECT_TRUE(nodes.become_empty());
}

TEST(an_owner, is_refused_where_it_would_mean_nothing) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  EXPECT_TRUE(failed_with(errc::invalid_argument, locks.acquire({"a", "b"}, {.owner = "me"})));
  EXPECT_TRUE(
      failed_with(errc::invalid_argument, locks.acquire("r", {.owner = std::string(257, 'x')})));
  const std::string any_bytes("\0 any\n", 6);
  lease held = must(locks.acquire("r", {.owner = any_bytes}));
  EXPECT_TRUE(failed_with(errc::invalid_argument, held.detach()));
  EXPECT_TRUE(
      failed_with(errc::invalid_argument, locks.acquire("r", {.fenced = true, .owner = any_bytes})))
      << "it has no number";
}

}  // namespace
}  // namespace redlock::live
