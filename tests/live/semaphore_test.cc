// Semaphores (rule E7): at most so many hold a permit, whichever nodes they got it from.

#include <algorithm>
#include <array>
#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "support/fair_queue.h"

namespace redlock::live {
namespace {

lock_options one_of(std::uint32_t permits, nanoseconds wait = 0s) {
  return {.wait = wait, .permits = permits};
}

TEST(a_semaphore, is_held_by_as_many_as_it_has_permits) {
  masters nodes(3);
  lock_manager one(nodes.options()), two(nodes.options());
  std::vector<lease> held;
  for (int i = 0; i < 5; ++i) {
    result<lease> next = (i % 2 == 0 ? one : two).acquire("r", one_of(5));
    ASSERT_TRUE(succeeded(next)) << "permit " << i;
    held.push_back(*std::move(next));
  }
  const failure refused = must_fail(errc::held_by_other, one.acquire("r", one_of(5)));
  EXPECT_TRUE(has_text(refused.message(), "all 5 permits"));
  EXPECT_TRUE(failed_with(errc::held_by_other, two.acquire("r", one_of(5))));
  EXPECT_TRUE(succeeded(held[2].renew()));
  EXPECT_TRUE(succeeded(held[3].release()));
  const result<lease> next = one.acquire("r", one_of(5, 10s));
  EXPECT_TRUE(succeeded(next));
  EXPECT_TRUE(failed_with(errc::held_by_other, two.acquire("r", one_of(5))));
}

TEST(a_semaphore, leaves_nothing_when_nobody_holds_it) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  std::vector<lease> held;
  for (int i = 0; i < 3; ++i) {
    result<lease> next = locks.acquire("r", one_of(3, 10s));
    ASSERT_TRUE(succeeded(next));
    held.push_back(*std::move(next));
  }
  held.clear();
  EXPECT_TRUE(nodes.become_empty());
}

TEST(a_permit, excludes_locks_and_readers_and_is_excluded_by_them) {
  masters nodes(3);
  lock_manager one(nodes.options()), two(nodes.options());
  lease permit = must(one.acquire("r", one_of(3)));
  EXPECT_TRUE(failed_with(errc::held_by_other, two.acquire("r")));
  EXPECT_TRUE(failed_with(errc::held_by_other, two.acquire("r", {.owner = "somebody"})));
  EXPECT_TRUE(failed_with(errc::held_by_other, two.acquire_shared("r")));
  ASSERT_TRUE(succeeded(permit.release()));
  {
    const lease reader = must(two.acquire_shared("r", {.wait = 10s}));
    EXPECT_TRUE(failed_with(errc::held_by_other, one.acquire("r", one_of(3))));
  }
  const lease alone = must(two.acquire("r", {.wait = 10s}));
  EXPECT_TRUE(failed_with(errc::held_by_other, one.acquire("r", one_of(3))));
}

TEST(a_semaphore, has_one_number_of_permits_for_all) {
  masters nodes(3);
  lock_manager one(nodes.options()), two(nodes.options());
  lease permit = must(one.acquire("r", one_of(10)));
  const failure other = must_fail(errc::held_by_other, two.acquire("r", one_of(3)));
  EXPECT_TRUE(has_text(other.message(), "semaphore of 10 permits"));
  ASSERT_TRUE(succeeded(permit.release()));
  EXPECT_TRUE(succeeded(two.acquire("r", one_of(3, 10s)))) << "the number goes with the last";
}

TEST(a_semaphore, never_has_more_holders_than_permits_whoever_comes_at_once) {
  constexpr std::uint32_t permits = 3;
  masters nodes(5);  // if each counted to 3 by itself, 5 holders would find a majority
  std::vector<std::unique_ptr<lock_manager>> each;
  for (int i = 0; i < 4; ++i) each.push_back(std::make_unique<lock_manager>(nodes.options()));
  std::atomic<int> inside = 0, most = 0, served = 0;
  std::vector<std::thread> users;
  for (int i = 0; i < 12; ++i) {
    users.emplace_back([&, its = each[static_cast<std::size_t>(i) % each.size()].get()] {
      for (int turn = 0; turn < 8; ++turn) {
        const result<lease> held = its->acquire("r", one_of(permits, 60s));
        if (!succeeded(held)) return;
        const int now = ++inside;
        for (int before = most; now > before && !most.compare_exchange_weak(before, now);) {
        }
        std::this_thread::sleep_for(2ms);
        if (turn == 0) static_cast<void>(eventually([&] { return most > 1; }));
        --inside;
        ++served;
      }
    });
  }
  for (std::thread& t : users) t.join();
  EXPECT_EQ(served, 12 * 8);
  EXPECT_LE(most, static_cast<int>(permits));
  EXPECT_GT(most, 1) << "and several at once";
}

TEST(a_semaphore, has_all_its_permits_while_a_node_is_down) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  nodes[1].stop();
  std::vector<lease> held;
  for (int i = 0; i < 4; ++i) {
    result<lease> next = locks.acquire("r", one_of(4, 20s));
    ASSERT_TRUE(succeeded(next)) << "permit " << i;
    held.push_back(*std::move(next));
  }
  EXPECT_TRUE(failed_with(errc::held_by_other, locks.acquire("r", one_of(4))));
}

TEST(a_holder_that_never_comes_back, keeps_its_permit_for_its_ttl_at_most) {  // E2
  masters nodes(3);
  lock_manager locks(nodes.options()), other(nodes.options());
  const lease gone = must(other.acquire(
      "r", {.ttl = 300ms, .wait = patience, .renewal = renewal::manual(), .permits = 2}));
  const lease stays = must(locks.acquire("r", one_of(2)));
  EXPECT_TRUE(succeeded(locks.acquire("r", one_of(2, 10s))));
  EXPECT_TRUE(stays.held());
}

TEST(whoever_wants_the_lock_alone, is_served_though_permits_are_asked_for_all_the_time) {  // E3
  masters nodes(3);
  lock_manager locks(nodes.options()), other(nodes.options());
  std::atomic<bool> done = false;
  std::atomic<int> turns = 0;
  std::vector<std::thread> users;
  for (int i = 0; i < 4; ++i) {
    users.emplace_back([&] {
      while (!done) {
        const result<lease> held = other.acquire("r", one_of(3, 20s));
        if (held) std::this_thread::sleep_for(20ms);
        ++turns;
      }
    });
  }
  EXPECT_TRUE(eventually([&] { return turns > 8; }));
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(succeeded(locks.acquire("r", {.wait = 20s})));
  const int before = turns;
  EXPECT_TRUE(eventually([&] { return turns > before + 8; })) << "and the others again";
  done = true;
  for (std::thread& t : users) t.join();
}

TEST(a_semaphore, names_who_holds_its_permits_and_takes_them_back_by_their_tokens) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  const lease a = must(locks.acquire("r", one_of(3)));
  const lease b = must(locks.acquire("r", one_of(3)));
  EXPECT_TRUE(eventually([&] { return a.nodes_held() + b.nodes_held() == 6; }));
  result<lock_status> seen = locks.inspect("r");
  ASSERT_TRUE(succeeded(seen));
  ASSERT_EQ(seen->holders.size(), 2U);
  for (const lock_holder& one : seen->holders) {
    EXPECT_EQ(one.permits, 3U);
    EXPECT_FALSE(one.shared);
    EXPECT_EQ(one.owner, "");
    EXPECT_TRUE(one.token == a.token() || one.token == b.token());
    EXPECT_TRUE(succeeded(locks.release("r", one.token)));
  }
  seen = locks.inspect("r");
  ASSERT_TRUE(succeeded(seen));
  EXPECT_FALSE(seen->held());
}

// Its name looks like a token there.
TEST(a_permit, is_not_taken_for_that_of_a_token_in_the_name_of_its_holder) {  // E4
  masters nodes(3);
  options named = nodes.options();
  named.client_name = "billing 1.4@x";
  lock_manager locks(named);
  const lease held = must(locks.acquire("r", one_of(2)));
  static_cast<void>(locks.release("r", "1.9@x"));
  const lock_status seen = must(locks.inspect("r"));
  EXPECT_EQ(seen.votes, 3U);
}

TEST(whoever_does_not_wait, gets_a_free_permit_though_others_of_its_manager_wait) {
  masters nodes(3);
  lock_manager locks(nodes.options()), other(nodes.options());
  const lease a = must(other.acquire("r", one_of(4)));
  // The writer sets its flag only where the permit refuses it.
  ASSERT_TRUE(all_up(locks) && eventually([&] { return a.nodes_held() == 3; }));
  pending alone(locks.acquire_async("r", {.wait = 20s}));
  ASSERT_TRUE(eventually([&] { return !places(nodes).empty(); })) << "a quorum has refused it";
  const result<lease> refused = locks.acquire("r", one_of(4));
  ASSERT_TRUE(failed_with(errc::held_by_other, refused)) << "by the flag of the writer (E3)";
  EXPECT_GE(refused.error().nodes().size(), 2U) << "which the nodes have told";
}

TEST(those_who_would_share_a_lock, ask_no_node_while_their_manager_has_it_alone) {  // W12
  masters nodes(3);
  lock_manager locks(nodes.options());
  lease alone = must(locks.acquire("r"));
  pending reader(locks.acquire_shared_async("r", {.wait = 20s}));
  pending permit(locks.acquire_async("r", one_of(2, 20s)));
  EXPECT_TRUE(throughout(50ms, [&] { return places(nodes).empty(); }));
  EXPECT_TRUE(succeeded(alone.release()));
  const bool is_reader_first =
      eventually([&] { return reader.ended() || permit.ended(); }) && reader.ended();
  EXPECT_TRUE(succeeded(is_reader_first ? reader.take() : permit.take()));
  EXPECT_TRUE(succeeded(is_reader_first ? permit.take() : reader.take()));
}

TEST(a_waiter_that_is_gone, does_not_keep_permits_from_those_behind_it) {  // W2
  masters nodes(1);
  lock_manager locks(nodes.options());
  const result<lease> a = locks.acquire("r", one_of(2));
  result<lease> b = locks.acquire("r", one_of(2));
  ASSERT_TRUE(succeeded(a) && succeeded(b));
  nodes[0].command({"RPUSH", queue_key, std::string(32, 'a') + " ffffffffffffffff"});
  EXPECT_TRUE(succeeded(b->release()));
  EXPECT_TRUE(eventually([&] { return places(nodes).empty(); }));
}

TEST(a_permit, of_a_user_who_may_not_look_at_it_is_not_said_to_be_released) {
  masters nodes(1);
  lock_manager all(nodes.options());
  options o = nodes.options();
  o.nodes = {as_user(nodes[0], {"~*", "&*", "+@all", "-hmget"})};
  lock_manager some(o);
  result<lease> held = some.acquire("r", one_of(1, 10s));
  ASSERT_TRUE(succeeded(held)) << "nobody else was there";
  EXPECT_FALSE(held->release().has_value());
  EXPECT_TRUE(failed_with(errc::bad_configuration, some.acquire("r", one_of(1))));
}

TEST(a_permit, is_refused_where_it_has_no_meaning) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  const auto is_wrong = [](const result<lease>& r) {
    return failed_with(errc::invalid_argument, r);
  };
  EXPECT_TRUE(is_wrong(locks.acquire("r", one_of(65))));
  EXPECT_TRUE(is_wrong(locks.acquire_shared("r", one_of(2))));
  EXPECT_TRUE(is_wrong(locks.acquire("r", {.owner = "a", .permits = 2})));
  EXPECT_TRUE(is_wrong(locks.acquire("r", {.fenced = true, .permits = 2})));
  EXPECT_TRUE(is_wrong(locks.acquire({"r", "s"}, one_of(2))));
  lease held = must(locks.acquire("r", one_of(64)));
  const std::string token(held.token());
  EXPECT_TRUE(is_wrong(locks.adopt("r", token, one_of(64))));
  EXPECT_TRUE(failed_with(errc::invalid_argument, held.detach()));
  EXPECT_TRUE(held.held());
}

}  // namespace
}  // namespace redlock::live
