// One lease on several resources: granted as a whole or not at all, renewed, lost and released
// together, with one number for all (rules S).

#include <array>
#include <ctime>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "support/live.h"

namespace redlock::live {
namespace {

using names = std::vector<std::string>;

names resources_of(const lease& l) { return {l.resources().begin(), l.resources().end()}; }

TEST(a_set, has_each_resource_once_and_in_order) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire({"c", "a", "b", "a"}));
  EXPECT_EQ(resources_of(held), (names{"a", "b", "c"}));
  EXPECT_EQ(held.resource(), "a");
  EXPECT_TRUE(eventually([&] { return held.nodes_held() == 3; }));
  EXPECT_EQ(nodes.keys(), 9U);
  EXPECT_EQ(nodes.get(0, key_of("a")), held.token());
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(nodes.become_empty());
}

TEST(a_set, of_one_resource_is_a_lease_like_any_other) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  lease held = must(locks.acquire({"a", "a"}));
  EXPECT_EQ(resources_of(held), names{"a"});
  EXPECT_TRUE(succeeded(held.detach()));
}

TEST(a_set, is_refused_as_a_whole_and_says_what_was_in_the_way) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  const lease others = must(locks.acquire("b"));
  const failure none = must_fail(errc::held_by_other, locks.acquire(names{"a", "b", "c"}));
  EXPECT_EQ(none.resource(), "b");
  EXPECT_EQ(none.message().rfind("b: held by ", 0), 0U) << none.message();
  EXPECT_TRUE(succeeded(locks.acquire("a", {.wait = 10s}))) << "it was let go";
  EXPECT_TRUE(succeeded(locks.acquire("c", {.wait = 10s})));
}

TEST(a_set, that_failed_leaves_nothing_to_do) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  const lease others = must(locks.acquire("b"));
  for (int i = 0; i < 4; ++i)
    EXPECT_TRUE(failed_with(errc::held_by_other, locks.acquire({"a", "b"})));
  const std::clock_t before = std::clock();  // of the processor, and not of the day
  std::this_thread::sleep_for(400ms);
  EXPECT_LT(std::clock() - before, CLOCKS_PER_SEC / 5);
}

TEST(a_set, of_nothing_or_too_much_or_with_a_bad_name_is_refused_at_once) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  names many(65);
  for (std::size_t i = 0; i < many.size(); ++i) many[i] = "r" + std::to_string(i);
  for (const names& bad : {names{}, many, names{"a", ""}}) {
    EXPECT_TRUE(failed_with(errc::invalid_argument, locks.acquire(bad)));
  }
  many.pop_back();
  EXPECT_TRUE(succeeded(locks.acquire(many)));
}

TEST(a_set, waits_for_what_it_lacks_and_keeps_what_comes_before) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  lease others = must(locks.acquire("b"));
  pending<lease> waits(locks.acquire_async({"a", "b", "c"}, {.wait = 30s}));
  const auto is_free = [&](const char* r) { return nodes.count(key_of(r)) == 0; };
  EXPECT_TRUE(eventually([&] { return !is_free("a") && is_free("c"); }));
  EXPECT_FALSE(waits.ended());
  ASSERT_TRUE(succeeded(others.release()));
  const lease held = must(waits.take());
  EXPECT_TRUE(held.held());
}

TEST(a_set, that_is_cancelled_lets_go_of_what_it_has) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  const lease others = must(locks.acquire("b"));
  std::stop_source stop;
  pending<lease> waits(
      locks.acquire_async({"a", "b"}, {.wait = wait_forever, .stop = stop.get_token()}));
  EXPECT_TRUE(nodes.reach_count(key_of("a"), 3));
  stop.request_stop();
  EXPECT_TRUE(failed_with(errc::cancelled, waits.take()));
  EXPECT_TRUE(nodes.reach_count(key_of("a"), 0));
}

TEST(a_set, ends_with_the_first_that_is_lost) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  const lease held = must(locks.acquire({"a", "b", "c"}, {.renewal = renewal::every(20ms)}));
  signal_log signal(held);
  for (std::size_t n : {0, 1}) nodes.set(n, key_of("b"), "another", 1h);
  ASSERT_TRUE(eventually([&] { return signal.count() == 1; }));
  EXPECT_FALSE(held.held());
  ASSERT_TRUE(held.why().has_value());
  EXPECT_EQ(held.why()->code(), errc::lost);
  EXPECT_EQ(held.why()->resource(), "b");
  const auto is_free = [&](const char* r) { return nodes.count(key_of(r)) == 0; };
  EXPECT_TRUE(eventually([&] { return is_free("a") && is_free("c"); }));
  EXPECT_EQ(signal.count(), 1);
}

TEST(a_set, says_which_was_not_renewed_though_others_were) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  const lease held = must(locks.acquire(
      {"a", "b"},
      {.ttl = 2s, .wait = patience, .renewal = renewal::every(20ms), .stop_margin = 100ms}));
  signal_log signal(held);
  for (redis_server& node : nodes) node.command({"ACL", "SETUSER", "default", "resetkeys", "~*:b"});
  ASSERT_TRUE(eventually([&] { return signal.count() == 1; }));
  ASSERT_TRUE(held.why().has_value());
  EXPECT_EQ(held.why()->resource(), "a") << held.why()->message();
}

TEST(a_set, is_renewed_by_hand_as_a_whole) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  lease held = must(locks.acquire({"a", "b"}, {.ttl = 30s, .renewal = renewal::manual()}));
  for (int i = 0; i < 20; ++i) {
    const auto before = held.expires_at();
    std::this_thread::sleep_for(1ms);
    ASSERT_TRUE(succeeded(held.renew()));
    EXPECT_GT(held.expires_at(), before);
  }
  // Not deleted: a refill that is still on its way would restore the key (N2).
  for (std::size_t n : {0, 1}) nodes.set(n, key_of("b"), "another", 1h);
  EXPECT_TRUE(failed_with(errc::lost, held.renew()));
}

TEST(a_set, has_one_number_above_those_that_each_resource_had_before) {  // S3
  masters nodes(3);
  connected_manager locks(nodes.options());
  const auto ahead = std::chrono::duration_cast<std::chrono::microseconds>(
      std::chrono::system_clock::now().time_since_epoch() + std::chrono::hours(24 * 30));
  for (std::size_t n : {0, 1}) {
    nodes.set(n, "redlock-fence:redlock:b", std::to_string(ahead.count()), 1h);
  }
  std::map<std::string, std::uint64_t> last;
  const auto next = [&](const names& which) {
    const result<lease> held = locks.acquire(which, {.wait = 10s, .fenced = true});
    ASSERT_TRUE(succeeded(held));
    for (const std::string& r : which)
      EXPECT_GT(held->fence(), std::exchange(last[r], held->fence()));
  };
  for (int i = 0; i < 20; ++i) {
    next({"a", "b"});
    next({"a"});
    next({"a", "b", "c"});
    next({"c"});
  }
}

TEST(sets, that_overlap_all_get_their_turn) {  // S1
  masters nodes(3);
  std::array<std::atomic<int>, 3> inside{};
  std::array<std::atomic<std::uint64_t>, 3> fences{};
  std::atomic<int> faults = 0;
  const std::vector<std::vector<std::size_t>> sets{{0, 1}, {1, 2}, {2, 0}, {0, 1, 2}, {1}};
  {
    std::vector<std::jthread> clients;
    for (const auto& set : sets) {
      clients.emplace_back([&] {
        lock_manager locks(nodes.options());
        names wanted;
        for (const std::size_t i : set) wanted.push_back("r" + std::to_string(i));
        for (int round = 0; round < 40; ++round) {
          const result<lease> held = locks.acquire(wanted, {.wait = 2min, .fenced = true});
          if (!held) {
            ++faults;
            continue;
          }
          for (const std::size_t i : set) {
            if (inside[i].fetch_add(1) != 0) ++faults;
            if (fences[i].exchange(held->fence()) >= held->fence()) ++faults;
          }
          std::this_thread::yield();
          for (const std::size_t i : set) --inside[i];
        }
      });
    }
  }
  EXPECT_EQ(faults, 0);
}

// It has both, and can never give them one number.
TEST(a_set, that_cannot_be_renewed_is_given_up_in_time) {
  masters nodes(1);
  nodes.set(0, "redlock-fence:redlock:a", "4000000000000000", 1h);  // far ahead of b's
  options o = nodes.options();
  o.nodes = {as_user(nodes[0], {"~*", "&*", "+@all", "-pexpire"})};
  lock_manager locks(o);
  const auto start = clock::now();
  const auto held = locks.acquire({"a", "b"}, {.ttl = 60s, .fenced = true});
  ASSERT_FALSE(held);
  EXPECT_EQ(held.error().resource(), "b") << held.error().message();
  EXPECT_LT(clock::now() - start, 30s) << "not only when the keys expire";
}

TEST(a_set, keeps_its_places_while_it_waits) {
  masters nodes(1);
  options o = nodes.options();
  lock_manager others(o);
  lease a = must(others.acquire("a"));
  o.max_locks = 3;
  lock_manager locks(o);
  pending<lease> waits(locks.acquire_async({"a", "b", "c"}, {.wait = 60s}));
  ASSERT_TRUE(nodes.reach_count(key_of("b"), 0));
  EXPECT_TRUE(failed_with(errc::limit_reached, locks.acquire("x")));
  ASSERT_TRUE(succeeded(a.release()));
  { const lease held = must(waits.take()); }
  EXPECT_TRUE(failed_with(errc::held_by_other, [&] {
    const result<lease> b = others.acquire("b", {.wait = 10s});
    return locks.acquire({"a", "b", "c"});
  }()));
  for (const char* each : {"x", "y"}) EXPECT_TRUE(succeeded(locks.acquire(each)));
}

TEST(a_set, leaves_nothing_where_there_are_too_many_leases) {
  masters nodes(1);
  options o = nodes.options();
  o.max_locks = 2;
  lock_manager locks(o);
  EXPECT_TRUE(failed_with(errc::limit_reached, locks.acquire({"a", "b", "c"})));
  EXPECT_TRUE(succeeded(locks.acquire({"a", "b"}, {.wait = 10s})));
}

TEST(a_set, cannot_be_detached) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  lease held = must(locks.acquire({"a", "b"}));
  EXPECT_TRUE(failed_with(errc::invalid_argument, held.detach()));
  EXPECT_TRUE(held.held());
}

TEST(a_close, ends_sets_that_are_held_and_sets_that_wait) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  const lease held = must(locks.acquire({"a", "b"}));
  signal_log signal(held);
  pending<lease> waits(locks.acquire_async({"0", "b"}, {.wait = wait_forever}));
  ASSERT_TRUE(nodes.reach_count(key_of("0"), 3));
  EXPECT_TRUE(succeeded(locks.close().get()));
  EXPECT_TRUE(held.stop_token().stop_requested());
  EXPECT_TRUE(eventually([&] { return signal.count() == 1; })) << "its callback may come later";
  EXPECT_TRUE(failed_with(errc::shut_down, waits.take()));
  EXPECT_TRUE(nodes.become_empty());
}

}  // namespace
}  // namespace redlock::live
