// lock_options::give_up_after: its values, each call that takes it, and overload (A9).
// sim/trouble/time_limit_test.cc ends each phase of an acquire on each topology.

#include <map>
#include <mutex>
#include <shared_mutex>
#include <stop_token>
#include <string>

#include "burst.h"

namespace redlock::testing {
namespace {

struct give_up_after : at_a_distance {
  void delay_all(nanoseconds time) {
    for (std::size_t node = 0; node < nodes.size(); ++node) nodes.delay(node, time);
  }
  template <class F>
  nanoseconds time_of(F call) {
    const clock::time_point before = nodes.now();
    call();
    return nodes.now() - before;
  }

  struct tally {
    std::size_t grants = 0;
    std::map<errc, std::size_t> failures;
    nanoseconds longest{0};
  };
  // Starts `each_ms` acquires in each millisecond, and releases each lease at once. make(i) returns
  // an operation.
  template <class F>
  tally offer(std::size_t each_ms, std::chrono::milliseconds length, F make) {
    tally all;
    std::size_t next = 0;
    for (auto ms = 0ms; ms < length; ++ms) {
      for (std::size_t i = 0; i < each_ms; ++i) {
        make(next++).then([this, &all, since = nodes.now()](const result<lease>& r) {
          ++(r ? all.grants : all.failures[r.error().code()]);
          all.longest = std::max(all.longest, nodes.now() - since);
        });
      }
      nodes.advance(1ms);
    }
    nodes.advance(1s);
    return all;
  }
};

TEST_F(give_up_after, without_time_left_sends_nothing) {
  for (const nanoseconds left : {0ns, -1ns, nanoseconds::min()}) {
    const lock_options o{.wait = left, .give_up_after = left};
    EXPECT_EQ(error_of(locks.acquire("a", o)), errc::too_slow);
    EXPECT_EQ(error_of(locks.acquire_shared("a", o)), errc::too_slow);
    EXPECT_EQ(error_of(locks.acquire({"a", "b"}, o)), errc::too_slow);
  }
  EXPECT_EQ(locks.acquire("a", {.give_up_after = 0s}).error().message(),
            "too slow: give_up_after left no time");
  EXPECT_EQ(attempts(), 0U);
  EXPECT_EQ(locks.metrics().failures[errc::too_slow], 10U);
}

TEST_F(give_up_after, hides_no_invalid_option) {
  EXPECT_EQ(error_of(locks.acquire("a", {.ttl = 0s, .give_up_after = 0s})), errc::invalid_argument);
  EXPECT_EQ(error_of(locks.acquire("a", {.wait = -1s, .give_up_after = 1s})),
            errc::invalid_argument);
}

TEST_F(give_up_after, may_be_as_long_as_its_type_allows) {
  EXPECT_TRUE(was_granted(locks.acquire("a", {.give_up_after = wait_forever - 1ns})));
}

TEST_F(give_up_after, makes_no_acquire_wait) {
  block("a", 10s);
  const nanoseconds took = time_of(
      [&] { EXPECT_EQ(error_of(locks.acquire("a", {.give_up_after = 5s})), errc::held_by_other); });
  EXPECT_EQ(took, round_trip);
}

TEST_F(give_up_after, lets_an_acquire_that_did_not_queue_use_all_of_its_time) {
  ASSERT_TRUE(was_granted(locks.acquire("measure")));
  nodes.advance(1s);
  EXPECT_TRUE(was_granted(locks.acquire("a", {.give_up_after = round_trip + 1ms})));
}

TEST_F(give_up_after, counts_as_its_cause_and_names_the_silent_nodes) {
  nodes.delay(0, 1s);
  nodes.delay(1, 1s);
  const failure why = locks.acquire("a", {.give_up_after = 30ms}).error();
  EXPECT_EQ(why.votes(), (votes{.nodes = 3, .quorum = 2, .yes = 1, .faults = 2}));
  EXPECT_NE(why.message().find("no reply before give_up_after (30 ms) had passed"),
            std::string::npos)
      << why.message();
  EXPECT_EQ(locks.metrics().failures[errc::no_quorum], 1U);
  EXPECT_EQ(locks.metrics().failures[errc::cancelled], 0U);
}

TEST_F(give_up_after, reports_a_refusal_although_the_deciding_node_is_silent) {
  options one_node = nodes.options();
  one_node.nodes.resize(1);
  lock_manager minority(one_node);
  const result<lease> held = minority.acquire("a", {.wait = 1s});
  nodes.delay(2, 1s);
  EXPECT_EQ(error_of(locks.acquire("a", {.give_up_after = 30ms})), errc::held_by_other);
}

TEST_F(give_up_after, does_not_blame_its_own_manager_for_the_queue_on_the_nodes) {
  block("a", 10s);
  delay_all(20ms);
  for (int request = 0; request < 8; ++request) {
    const failure why = locks.acquire("a", {.wait = 150ms, .give_up_after = 150ms}).error();
    EXPECT_EQ(why.code(), errc::held_by_other);
    EXPECT_EQ(why.message().find("lock_manager"), std::string::npos) << why.message();
  }
}

TEST_F(give_up_after, ends_the_retries_of_a_split_vote) {
  std::deque<lock_manager> rivals;
  std::deque<result<lease>> halves;
  for (std::size_t node = 0; node < 2; ++node) {
    options one_node = nodes.options();
    one_node.nodes = {one_node.nodes[node]};
    halves.push_back(rivals.emplace_back(one_node).acquire("a", {.wait = 1s}));
  }
  ASSERT_GT(time_of([&] { EXPECT_FALSE(was_granted(locks.acquire("a"))); }), 25ms);
  nodes.advance(1s);
  const nanoseconds took = time_of([&] {
    EXPECT_EQ(error_of(locks.acquire("a", {.give_up_after = 25ms})), errc::held_by_other);
  });
  EXPECT_EQ(took, 25ms);
  halves.clear();
  nodes.advance(100ms);
  const lock_status left = locks.inspect("a").value();
  for (const node_lock_status& one : left.nodes) EXPECT_EQ(one.answer, answer::absent);
}

TEST_F(give_up_after, of_one_acquire_does_not_end_another_of_its_owner) {
  delay_all(40ms);
  const auto start_with = [&](nanoseconds limit) {
    return started(locks.acquire_async("a", {.owner = "me", .give_up_after = limit}));
  };
  // The second takes over from the first, and tries for the others too.
  const started first = start_with(5ms), second = start_with(30ms);
  const started unlimited = start_with(wait_forever), follower = start_with(10ms);
  nodes.advance(10ms);
  EXPECT_EQ(error_of(first.outcome()), errc::no_quorum);
  EXPECT_EQ(error_of(follower.outcome()), errc::no_quorum);
  nodes.advance(1s);
  EXPECT_EQ(error_of(second.outcome()), errc::no_quorum);
  EXPECT_TRUE(unlimited.outcome());
}

TEST_F(give_up_after, ends_an_adoption_and_keeps_its_keys) {
  const std::string token = rival.acquire("a").value().detach().value();
  delay_all(40ms);
  const nanoseconds took = time_of([&] {
    EXPECT_EQ(error_of(locks.adopt("a", token, {.give_up_after = 20ms})), errc::no_quorum);
  });
  EXPECT_EQ(took, 20ms);
  EXPECT_EQ(error_of(locks.adopt("a", token, {.give_up_after = 0ms})), errc::too_slow);
  nodes.advance(1s);
  EXPECT_TRUE(was_granted(locks.adopt("a", token)));
}

TEST_F(give_up_after, gives_an_adoption_no_holder_to_blame) {
  const std::string token = rival.acquire("a").value().detach().value();
  options one_node = nodes.options();
  one_node.nodes.resize(1);
  ASSERT_TRUE(lock_manager(one_node).release("a", token));
  nodes.delay(2, 1s);
  EXPECT_EQ(error_of(locks.adopt("a", token, {.give_up_after = 30ms})), errc::no_quorum);
}

TEST_F(give_up_after, limits_the_acquire_of_with_but_not_its_work) {
  const lock_options o{.wait = wait_forever, .give_up_after = 30ms};
  EXPECT_TRUE(locks.with("a", o, [&](const lease&) { nodes.advance(1s); }));
  block("a", 10s);
  EXPECT_EQ(error_of(locks.with("a", o, [](const lease&) {})), errc::held_by_other);
}

TEST_F(give_up_after, limits_each_call_of_a_mutex) {
  mutex m(locks, "a", {.give_up_after = 30ms});
  m.lock();
  EXPECT_EQ(time_of([&] { EXPECT_FALSE(m.try_lock_for(1s)); }), 30ms);
  EXPECT_EQ(m.last_failure()->code(), errc::held_by_other);
  m.unlock();
  delay_all(1s);
  EXPECT_EQ(time_of([&] { EXPECT_THROW(m.lock(), lock_error); }), 30ms);
  EXPECT_EQ(m.last_failure()->code(), errc::no_quorum);

  shared_mutex both(locks, "b", {.give_up_after = 30ms});
  EXPECT_EQ(time_of([&] { EXPECT_FALSE(both.try_lock_shared_for(1s)); }), 30ms);
  mutex late(locks, "c", {.give_up_after = -1s});
  EXPECT_FALSE(late.try_lock_for(1s));
  EXPECT_EQ(late.last_failure()->code(), errc::too_slow);
}

TEST_F(give_up_after, starts_no_queued_attempt_with_less_than_a_round_left) {
  const burst all(2000, [&](std::size_t i) {
    return locks.acquire_async(std::to_string(i), {.give_up_after = round_trip * 5 / 2});
  });
  nodes.advance(round_trip * 5 / 2);
  EXPECT_EQ(all.order.size(), 2000U);
  EXPECT_EQ(attempts(), all.leases.size());
  EXPECT_EQ(locks.metrics().failures[errc::too_slow], all.failures.size());
  EXPECT_FALSE(all.failures.empty());
}

TEST_F(give_up_after, starts_no_attempt_for_a_local_waiter_whose_turn_comes_too_late) {
  result<lease> held = locks.acquire("a");
  const burst next(1, [&](std::size_t) {
    return locks.acquire_async("a", {.wait = 1s, .give_up_after = 100ms});
  });
  nodes.advance(100ms - round_trip / 2);
  held->release_async().then([](const result<void>&) {});
  nodes.advance(1s);
  EXPECT_EQ(next.failures.size(), 1U);
  EXPECT_EQ(attempts(), 1U);
}

TEST_F(give_up_after, measures_a_round_by_the_fastest_quorum) {
  for (const nanoseconds slowest : {nanoseconds{45ms}, nanoseconds{1h}}) {
    nodes.delay(2, slowest);
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(was_granted(locks.acquire("measure")));
    nodes.advance(100ms);
    const burst all(1000, [&](std::size_t i) {
      return locks.acquire_async(std::to_string(i), {.give_up_after = 5 * round_trip});
    });
    nodes.advance(5 * round_trip);
    EXPECT_EQ(all.leases.size(), 1000U);
  }
}

TEST_F(give_up_after, takes_a_stall_for_no_measure_of_the_next_round) {
  delay_all(400ms);
  const burst all(1000, [&](std::size_t i) {
    return locks.acquire_async(std::to_string(i), {.wait = 1s, .give_up_after = 900ms});
  });
  nodes.advance(1ms);
  delay_all(round_trip);
  nodes.advance(1s);
  EXPECT_EQ(all.leases.size(), 1000U);
}

TEST_F(give_up_after, keeps_a_contended_lock_in_use_under_lasting_overload) {
  const lock_options o{.wait = 100ms, .give_up_after = 100ms};
  const tally all = offer(1, 2s, [&](std::size_t) { return locks.acquire_async("a", o); });
  EXPECT_GE(all.grants, 2s / round_trip / 2);
  EXPECT_EQ(all.grants + all.failures.at(errc::held_by_other), 2000U);
  EXPECT_LE(all.longest, 100ms);
}

TEST_F(give_up_after, lets_an_owner_recover_from_a_backlog) {
  const lock_options o{.wait = 100ms, .owner = "me", .give_up_after = 100ms};
  block("a", 300ms);
  const tally all = offer(1, 1s, [&](std::size_t) { return locks.acquire_async("a", o); });
  EXPECT_GE(all.grants, 600U);
}

TEST_F(give_up_after, a_cancelled_set_names_the_resource_and_the_last_answers) {
  block("b", 10s);
  for (const nanoseconds after : {round_trip + 1ms, nanoseconds{1s}}) {
    std::stop_source stop;
    const started set(locks.acquire_async({"a", "b"}, {.wait = 5s, .stop = stop.get_token()}));
    nodes.advance(after);
    stop.request_stop();
    nodes.advance(100ms);
    const failure& why = set.outcome().error();
    EXPECT_EQ(why.code(), errc::cancelled);
    EXPECT_EQ(why.resource(), "b");
    EXPECT_GE(why.votes().refused, 2);
    EXPECT_NE(why.message().find("client-2"), std::string::npos) << why.message();
  }
}

}  // namespace
}  // namespace redlock::testing
