// Tests that lock_options::give_up_after ends an acquire in each phase, with the cause of its wait,
// and that the acquire leaves nothing on the nodes (A9).

#include <algorithm>
#include <deque>
#include <stop_token>

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

constexpr nanoseconds time_allowed = 100ms;

// Runs the callbacks at once. The simulator would delay them at random.
options prompt(options o = {}) {
  o.executor = [](const std::function<void()>& completion) { completion(); };
  return o;
}

void pause_servers(default_world& world, ns time) {
  for (server& s : world.nodes.servers()) s.stopped = world.run.now() + time;
}

void delay_replies(default_world& world, ns lag) {
  for (server& s : world.nodes.servers()) s.lag = lag;
}

struct kind_of_lock {
  const char* name;
  lock_options options = {};
  bool is_shared = false;
  bool is_set = false;
};

const std::array kinds_of_lock{kind_of_lock{"plain"},
                               kind_of_lock{"fenced", {.fenced = true}},
                               kind_of_lock{"owner", {.owner = "me"}},
                               kind_of_lock{"permit", {.permits = 2}},
                               kind_of_lock{"shared", {}, true},
                               kind_of_lock{"set", {}, false, true},
                               kind_of_lock{"fenced set", {.fenced = true}, false, true}};

// Starts acquires of one kind on lock_keys[1], and records how and when they end.
class limited_calls {
 public:
  struct call {
    nanoseconds limit;
    std::optional<result<lease>> outcome = {};
    ns took = 0;
  };

  limited_calls(default_world& world, const kind_of_lock& kind) : world_(world), kind_(kind) {}

  call& start(lock_manager& locks, nanoseconds wait, nanoseconds limit = time_allowed) {
    lock_options o = kind_.options;
    o.wait = wait;
    o.give_up_after = limit;
    operation<lease> op = kind_.is_set      ? locks.acquire_async({lock_keys[0], lock_keys[1]}, o)
                          : kind_.is_shared ? locks.acquire_shared_async(lock_keys[1], o)
                                            : locks.acquire_async(lock_keys[1], o);
    call& added = calls_.emplace_back(call{limit});
    std::move(op).then([this, &added, start = world_.run.now()](result<lease> r) {
      added.outcome.emplace(std::move(r));
      added.took = world_.run.now() - start;
    });
    return added;
  }

  // Starts an acquire for each kind of wait, and lets them queue behind each other.
  void start_several(lock_manager& locks) {
    for (const nanoseconds wait : {time_allowed, wait_forever, time_allowed, nanoseconds{1s}}) {
      start(locks, wait);
      world_.pass(5 * ms);
    }
  }

  void expect_all_end_with(errc cause) {
    world_.pass(2 * time_allowed.count());
    for (const call& one : calls_) expect_end(one, cause);
  }

  void expect_end(const call& one, errc cause) const {
    ASSERT_TRUE(one.outcome && !*one.outcome);
    const failure& why = one.outcome->error();
    EXPECT_EQ(why.code(), cause) << why.message();
    EXPECT_LE(one.took, one.limit.count() + ms);
    EXPECT_GE(one.took, one.limit.count() * 9 / 10);
    EXPECT_EQ(why.resource().empty(), !kind_.is_set);
    if (cause != errc::no_quorum) return;
    EXPECT_GT(why.votes().faults, why.votes().nodes - why.votes().quorum) << why.message();
    EXPECT_GE(why.nodes().size(), why.votes().faults);
  }

  // Waits for much less than a TTL.
  void expect_nothing_left() {
    calls_.clear();
    world_.heal();
    world_.pass(2'000 * ms);
    for (std::size_t key = 0; key < lock_keys.size(); ++key) {
      for (core::node_id vote = 0; vote < world_.run.profile.nodes; ++vote) {
        const server& master = world_.nodes.servers().at(world_.nodes.master_of(key, vote));
        EXPECT_TRUE(master.is_free(key));
        EXPECT_FALSE(master.has_waiter(key, vote, ""));
      }
    }
  }

 private:
  default_world& world_;
  const kind_of_lock& kind_;
  std::deque<call> calls_;
};

class a_time_limit : public ::testing::TestWithParam<deployment_kind> {
 protected:
  template <class Story>
  void for_each_kind(ns latency, Story story) {
    for (const kind_of_lock& kind : kinds_of_lock) {
      SCOPED_TRACE(kind.name);
      default_world world(GetParam(), 1, latency);
      limited_calls calls(world, kind);
      story(world, calls);
      calls.expect_nothing_left();
    }
  }
};

TEST_P(a_time_limit, ends_the_wait_for_connections) {
  for_each_kind(60 * ms, [](default_world& world, limited_calls& calls) {
    lock_manager& locks = world.start_client(false, prompt());
    calls.start(locks, 0ms);
    calls.start_several(locks);
    calls.expect_all_end_with(errc::no_quorum);
  });
}

// Some of these limits end in the handshake, some in the first attempt, and some not at all.
TEST_P(a_time_limit, of_any_length_blames_the_nodes_of_a_new_manager) {
  for_each_kind(5 * ms, [](default_world& world, limited_calls& calls) {
    for (nanoseconds limit = 4ms;; limit += 7ms) {
      ASSERT_LT(limit, 500ms);
      const limited_calls::call& one = calls.start(world.start_client(false, prompt()), 0ms, limit);
      world.pass(limit.count() + 100 * ms);
      if (one.outcome && *one.outcome) break;
      calls.expect_end(one, errc::no_quorum);
    }
  });
}

TEST_P(a_time_limit, ends_an_attempt_on_paused_nodes_and_the_acquires_behind_it) {
  for_each_kind(ms, [](default_world& world, limited_calls& calls) {
    lock_manager& locks = world.add_client(false, prompt());
    pause_servers(world, 400 * ms);
    calls.start(locks, 0ms);
    calls.start_several(locks);
    calls.expect_all_end_with(errc::no_quorum);
    world.pass(400 * ms);
  });
}

TEST_P(a_time_limit, ends_the_wait_for_nodes_that_are_down) {
  for_each_kind(ms, [](default_world& world, limited_calls& calls) {
    lock_manager& locks = world.add_client(false, prompt());
    for (server& s : world.nodes.servers()) s.refuses = world.run.now() + 5'000 * ms;
    world.cut();
    world.pass(200 * ms);
    for (int i = 0; i < 3; ++i) calls.start(locks, wait_forever);
    calls.expect_all_end_with(errc::no_quorum);
  });
}

TEST_P(a_time_limit, ends_the_wait_for_a_guard) {
  for_each_kind(ms, [](default_world& world, limited_calls& calls) {
    lock_manager& locks = world.add_client(false, prompt());
    for (server& s : world.nodes.servers()) {
      s.lose_files();
      s.restart(world.run.now());
    }
    world.cut();
    world.pass(3'000 * ms);
    for (int i = 0; i < 3; ++i) calls.start(locks, wait_forever);
    calls.expect_all_end_with(errc::no_quorum);
  });
}

TEST_P(a_time_limit, ends_the_wait_behind_a_holder) {
  for (const bool is_own : {false, true}) {
    SCOPED_TRACE(is_own ? "own holder" : "another holder");
    for_each_kind(ms, [is_own](default_world& world, limited_calls& calls) {
      lock_manager& locks = world.add_client(false, prompt());
      const result<lease> held = (is_own ? locks : world.add_client()).acquire(lock_keys[1]);
      ASSERT_EQ(outcome_of(held), "ok");
      calls.start_several(locks);
      calls.expect_all_end_with(errc::held_by_other);
    });
  }
}

TEST_P(a_time_limit, that_cuts_a_retry_short_reports_the_holder) {
  for_each_kind(ms, [](default_world& world, limited_calls& calls) {
    lock_manager& locks = world.add_client(false, prompt({.fairness = false}));
    const result<lease> held = world.add_client().acquire(lock_keys[1]);
    ASSERT_EQ(outcome_of(held), "ok");
    calls.start(locks, wait_forever);
    world.pass(2'500 * us);
    delay_replies(world, 200 * ms);
    calls.expect_all_end_with(errc::held_by_other);
    EXPECT_GT(locks.metrics().attempts, 1U);
  });
}

TEST_P(a_time_limit, ends_the_wait_for_admission) {
  for_each_kind(5 * ms, [](default_world& world, limited_calls& calls) {
    lock_manager& locks = world.add_client(false, prompt());
    std::stop_source enough;
    for (int i = 0; i < 3'000; ++i)
      locks.acquire_async(lock_keys[0], {.stop = enough.get_token()}).then([](auto) {});
    calls.start(locks, 0ms, 15ms);
    calls.start(locks, wait_forever, 15ms);
    calls.start(locks, 15ms, 16ms);
    world.pass(20 * ms);
    enough.request_stop();
    calls.expect_all_end_with(errc::too_slow);
  });
}

TEST_P(a_time_limit, leaves_a_granted_lease_alone) {
  for_each_kind(ms, [](default_world& world, limited_calls& calls) {
    const limited_calls::call& one = calls.start(world.add_client(), 0ms);
    world.pass(30'000 * ms);
    ASSERT_EQ(outcome_of(one.outcome.value()), "ok");
    EXPECT_TRUE((*one.outcome)->held());
  });
}

// The manager never gets a vote in time, so nothing corrects what it last knew of the lock.
TEST_P(a_time_limit, does_not_blame_an_earlier_holder_for_slow_nodes) {
  for_each_kind(ms, [](default_world& world, limited_calls& calls) {
    lock_manager& locks = world.add_client(false, prompt());
    result<lease> held = locks.acquire(lock_keys[1]);
    const limited_calls::call* last = nullptr;
    for (int i = 0; i < 150; ++i) {
      last = &calls.start(locks, time_allowed);
      world.pass(20 * ms);
      if (i != 2) continue;
      delay_replies(world, 150 * ms);
      held = errc::not_held;
    }
    world.pass(time_allowed.count());
    ASSERT_TRUE(last->outcome && !*last->outcome);
    EXPECT_EQ(last->outcome->error().code(), errc::no_quorum) << outcome_of(*last->outcome);
  });
}

TEST_P(a_time_limit, on_slow_nodes_costs_no_connection_and_no_lease) {
  default_world world(GetParam());
  lock_manager& locks = world.add_client(false, prompt());
  const result<lease> held = locks.acquire(lock_keys[0], {.ttl = 2s});
  const std::size_t connections = world.connections();
  delay_replies(world, 300 * ms);
  std::size_t failed = 0;
  std::array<std::uint64_t, 3> most_pending{};  // in each third; the window grows in the first
  for (std::size_t i = 0; i < 21'000; ++i) {
    locks.acquire_async(lock_keys[1], {.give_up_after = 20ms}).then([&](const result<lease>& r) {
      failed += r ? 0 : 1;
    });
    world.pass(ms);
    std::uint64_t& most = most_pending.at(i / 7'000);
    for (const node_status& n : locks.nodes()) most = std::max(most, n.pending);
  }
  world.pass(21 * ms);
  EXPECT_EQ(failed, 21'000U);
  EXPECT_TRUE(held->held());
  EXPECT_EQ(locks.metrics().failed_renewals, 0U);
  EXPECT_EQ(world.connections(), connections);
  EXPECT_LE(most_pending[2], most_pending[1] * 11 / 10);
}

TEST_P(a_time_limit, blames_slow_nodes_that_have_filled_the_admission_queue) {
  default_world world(GetParam());
  lock_manager& locks = world.add_client(false, prompt());
  delay_replies(world, 400 * ms);
  for (int i = 0; i < 3'000; ++i) {
    locks.acquire_async(lock_keys[1], {.give_up_after = time_allowed}).then([](auto) {});
    world.pass(ms);
  }
  world.pass(time_allowed.count());
  EXPECT_GT(locks.metrics().admission_delay.total(), 0U);
  EXPECT_EQ(locks.metrics().failures[errc::no_quorum], 3'000U);
}

TEST_P(a_time_limit, on_paused_nodes_sends_one_window_of_attempts) {
  default_world world(GetParam());
  lock_manager& locks = world.add_client(false, prompt());
  pause_servers(world, 900 * ms);
  for (int i = 0; i < 4'000; ++i) {
    locks.acquire_async(lock_keys[1], {.give_up_after = 20ms}).then([](auto) {});
    world.pass(200 * us);
  }
  world.pass(21 * ms);
  EXPECT_EQ(locks.metrics().failures[errc::no_quorum], 4'000U);
  EXPECT_LE(locks.metrics().attempts, 256U);
}

INSTANTIATE_TEST_SUITE_P(on, a_time_limit, ::testing::ValuesIn(all_deployments));

// Makes calls that the loop takes only after more than half of their time. Returns the metrics of
// a moment later, when no round has ended yet.
metrics start_late(default_world& world, lock_manager& locks, int calls) {
  world.machines.at(0).pause_until(world.run.now() + 60 * ms);
  for (int i = 0; i < calls; ++i)
    locks.acquire_async(std::to_string(i) + "a", {.give_up_after = time_allowed}).then([](auto) {});
  world.pass(60 * ms + 100 * us);
  metrics soon = locks.metrics();
  world.pass(time_allowed.count());
  return soon;
}

TEST(calls_that_start_late, are_granted_behind_a_short_queue) {
  default_world world(deployment_kind::standalone);
  lock_manager& locks = world.add_client(false, prompt());
  start_late(world, locks, 1'000);
  EXPECT_EQ(locks.metrics().grants, 1'000U);
}

TEST(calls_that_start_late, fail_at_once_behind_a_long_queue) {
  default_world world(deployment_kind::standalone);
  lock_manager& locks = world.add_client(false, prompt());
  metrics soon = start_late(world, locks, 2'000);
  EXPECT_GT(soon.failures[errc::too_slow], 0U);
  EXPECT_EQ(locks.metrics().grants, 2'000 - soon.failures[errc::too_slow]);
}

TEST(calls_that_start_late, still_report_an_outage) {
  default_world world(deployment_kind::standalone);
  lock_manager& locks = world.add_client(false, prompt());
  pause_servers(world, 400 * ms);
  ASSERT_FALSE(was_granted(locks.acquire(lock_keys[0], {.give_up_after = time_allowed})));
  start_late(world, locks, 2'000);
  EXPECT_EQ(locks.metrics().failures[errc::no_quorum], 2'001U);
}

TEST(calls_that_start_late, still_report_their_own_managers_lease) {
  default_world world(deployment_kind::standalone);
  lock_manager& locks = world.add_client(false, prompt());
  const result<lease> held = locks.acquire("1999a");  // The resource of the last call.
  ASSERT_TRUE(held.has_value());
  start_late(world, locks, 2'000);
  metrics all = locks.metrics();
  EXPECT_EQ(all.failures[errc::held_by_other], 1U);
  EXPECT_GT(all.failures[errc::too_slow], 0U);
}

// Four managers want one lock about twice as often as it can change hands. So their waits keep
// ending, often while a release is waking them (W9).
TEST(waits_that_end, leave_no_reservation_unused) {
  for (const nanoseconds limit : {time_allowed, wait_forever}) {
    default_world world(deployment_kind::standalone, 1, 250 * us);
    std::array<lock_manager*, 4> managers{};
    for (lock_manager*& one : managers) one = &world.add_client(false, prompt());
    real last_grant = world.run.now();
    ns longest_gap = 0;
    const auto hold = [&](result<lease> r) {
      if (!r) return;
      longest_gap =
          std::max(longest_gap, world.run.now() - std::exchange(last_grant, world.run.now()));
      const auto held = std::make_shared<lease>(*std::move(r));
      world.run.at(world.run.now() + 5 * ms, [held] { *held = lease(); });
    };
    for (std::size_t i = 0; i < 800; ++i) {
      lock_manager& locks = *managers.at(i % managers.size());
      locks.acquire_async(lock_keys[0], {.wait = time_allowed, .give_up_after = limit}).then(hold);
      world.pass(world.run.random.upto(5 * ms));
    }
    world.pass(1'000 * ms);
    EXPECT_LT(longest_gap, nanoseconds{core::reserved_for}.count());
  }
}

// Offers twice as many acquires as the servers can take. Returns the grants of the last second, as
// a share of that capacity. All failures must be too_slow, and no result may be late.
double share_granted_under_overload(lock_options o, bool is_set) {
  constexpr ns script_time = 100 * us;
  default_world world(deployment_kind::standalone, 1, ms, script_time);
  lock_manager& locks = world.add_client(false, prompt({.batching = false}));
  const ns cost = script_time * (is_set ? 4 : 2);  // An acquire and a release for each resource.
  o.give_up_after = time_allowed;
  const real end = world.run.now() + 2'000 * ms;
  int grants = 0;
  std::string surprise;
  for (int i = 0; world.run.now() < end; ++i) {
    const std::string name = std::to_string(i);
    operation<lease> op = is_set ? locks.acquire_async({name + "a", name + "b"}, o)
                                 : locks.acquire_async(name + "a", o);
    std::move(op).then([&, start = world.run.now()](const result<lease>& r) {
      const real now = world.run.now();
      grants += r && now > end - 1'000 * ms && now <= end ? 1 : 0;
      if (!r && r.error().code() != errc::too_slow) surprise = outcome_of(r);
      if (now - start > time_allowed.count() + ms) surprise = "a late result";
    });
    world.pass(cost / 2);
  }
  world.pass(1'000 * ms);
  EXPECT_EQ(surprise, "");
  return static_cast<double>(grants * cost) / (1'000 * ms);
}

TEST(lasting_overload, leaves_limited_acquires_half_of_their_grants) {
  EXPECT_GE(share_granted_under_overload({}, false), 0.5);
  EXPECT_GE(share_granted_under_overload({.wait = time_allowed, .fenced = true}, false), 0.5);
}

// The replies are prompt for `calls_per_phase` calls, and then late by `lag` for as many.
double share_of_attempts_granted(int calls_per_phase, ns lag) {
  default_world world(deployment_kind::standalone, 1, ms, 30 * us);
  lock_manager& locks = world.add_client(false, prompt({.batching = false}));
  for (int i = 0; i < 20'000; ++i) {
    delay_replies(world, i / calls_per_phase % 2 == 0 ? 0 : lag);
    locks.acquire_async(std::to_string(i) + "a", {.give_up_after = time_allowed}).then([](auto) {});
    world.pass(30 * us);
  }
  world.pass(1'000 * ms);
  const metrics all = locks.metrics();
  return static_cast<double>(all.grants) / static_cast<double>(all.attempts);
}

// With a fixed margin, up to a quarter of these attempts would be cut short. A single rhythm can
// pass by chance.
TEST(lasting_overload, wastes_few_attempts_although_the_rounds_vary) {
  EXPECT_GE(share_of_attempts_granted(600, 10 * ms), 0.85);
  EXPECT_GE(share_of_attempts_granted(500, 8 * ms), 0.85);
  EXPECT_GE(share_of_attempts_granted(500, 12 * ms), 0.85);
}

TEST(lasting_overload, leaves_limited_sets_half_of_their_grants) {
  EXPECT_GE(share_granted_under_overload({}, true), 0.5);
  EXPECT_GE(share_granted_under_overload({.wait = time_allowed, .fenced = true}, true), 0.5);
}

}  // namespace
}  // namespace redlock::sim
