// Tests that a hot lock keeps its rate if its callers have deadlines (W16, W17), and beside a slow
// master (W18). Each test prints the figure that docs/internals/waiting.md quotes. bench_deadlines
// covers many more cases.

#include "sim/trouble/hot_lock.h"

#include <iostream>

namespace redlock::sim {
namespace {

double shown(std::string_view name, double value) {
  std::cout << name << ": " << value << '\n';
  return value;
}

// Offers `times` the capacity, and returns the part of the capacity that is granted.
double rate_under_load(hot_load load, double times, hot_outcome* outcome = nullptr) {
  const double capacity = with_long_waits(load).per_second;
  load.per_second = times * capacity;
  const hot_outcome seen = run_hot_lock(load);
  EXPECT_GE(seen.least_share(), 0.5);
  EXPECT_EQ(seen.other_errors, 0);
  if (outcome != nullptr) *outcome = seen;
  return shown("part of the capacity", seen.per_second / capacity);
}

class a_hot_lock_under_deadlines : public ::testing::TestWithParam<deployment_kind> {};

TEST_P(a_hot_lock_under_deadlines, keeps_its_rate_with_many_processes) {  // W16
  hot_load load{.deployment = GetParam(), .processes = 16, .lasts = 5'000 * ms};
  const double capacity = shown("with long waits", with_long_waits(load).per_second);
  load.callers = 1;
  load.wait = 200 * ms;
  load.has_limit = true;
  const hot_outcome seen = run_hot_lock(load);
  EXPECT_GE(shown("with deadlines", seen.per_second), 0.8 * capacity);
  EXPECT_EQ(seen.most_late, 0);
}

INSTANTIATE_TEST_SUITE_P(on, a_hot_lock_under_deadlines,
                         ::testing::Values(deployment_kind::standalone, deployment_kind::one_group,
                                           deployment_kind::whole_cluster));

TEST(a_hot_lock, keeps_its_rate_with_many_callers_in_each_process) {  // W17
  for (const hot_kind kind : {hot_kind::lock, hot_kind::semaphore, hot_kind::set}) {
    const hot_load load{
        .kind = kind, .processes = 4, .wait = 500 * ms, .has_limit = true, .lasts = 5'000 * ms};
    EXPECT_GE(rate_under_load(load, 10), 0.8) << static_cast<int>(kind);
  }
}

TEST(a_hot_lock, keeps_its_rate_if_the_only_deadline_is_the_wait) {
  for (const hot_kind kind : {hot_kind::lock, hot_kind::semaphore}) {
    hot_outcome seen;
    EXPECT_GE(rate_under_load({.kind = kind, .processes = 2, .wait = 200 * ms}, 2, &seen), 0.8);
    EXPECT_EQ(seen.most_early, 0);
    EXPECT_LE(seen.most_late, 23 * ms) << "a wait overruns by more than one attempt";
  }
}

TEST(a_hot_lock, is_shared_by_two_processes_whose_short_waits_time_out) {
  const hot_outcome seen = run_hot_lock({.regions = {{30 * ms}},
                                         .processes = 2,
                                         .per_second = 1'000,
                                         .hold = 5 * ms,
                                         .wait = 200 * ms,
                                         .lasts = 5'000 * ms});
  EXPECT_GT(seen.total(), 50);
  EXPECT_LE(seen.passed_over, 15);
}

TEST(a_hot_lock, serves_patient_waiters_among_short_waits) {  // W17
  const hot_outcome seen = run_hot_lock({.processes = 2,
                                         .per_second = 60,
                                         .wait = 150 * ms,
                                         .patient = 200,
                                         .patient_wait = 1'500 * ms,
                                         .lasts = 20'000 * ms});
  EXPECT_GT(seen.refused, seen.total());
  EXPECT_LE(seen.patient_refused, seen.total() / 50);
}

TEST(a_hot_lock, refuses_neither_of_two_callers_with_a_tight_deadline) {  // W16
  hot_load load{.processes = 2, .callers = 1, .lasts = 5'000 * ms};
  const double turn = 1'000.0 / run_hot_lock(load).per_second;
  load.wait = static_cast<ns>(2 * turn) * ms - load.hold + 5 * ms;
  load.has_limit = true;
  const hot_outcome seen = run_hot_lock(load);
  EXPECT_LE(seen.refused, seen.total() / 10);
}

TEST(a_hot_lock, keeps_its_rate_whichever_master_is_far) {  // W18
  for (const std::size_t processes : {2U, 4U}) {
    hot_load load{.regions = {{2 * ms}}, .processes = processes, .lasts = 3'000 * ms};
    const double capacity = shown("no far master", with_long_waits(load).per_second);
    for (std::size_t far = 0; far < 3; ++far) {
      load.regions = {{2 * ms, 2 * ms, 2 * ms}};
      load.regions[0][far] = 60 * ms;
      EXPECT_GE(shown("one far master", with_long_waits(load).per_second), 0.8 * capacity);
    }
  }
}

// The queue is in use when its master slows down, so each client still sees others wait there.
TEST(a_hot_lock, moves_its_queue_off_a_master_that_has_become_far) {  // W18
  for (std::size_t far = 0; far < 3; ++far) {
    hot_load load{.regions = {{2 * ms}}, .processes = 4, .lasts = 4'000 * ms};
    const double capacity = with_long_waits(load).per_second;
    load.every_100_ms = [far, calls = 0](default_world& world) mutable {
      if (++calls != 5) return;
      for (machine& m : world.machines) m.paths[far].latency = 30 * ms;
    };
    EXPECT_GE(with_long_waits(load).per_second, 0.8 * capacity) << far;
  }
}

// Four of five processes are beside one master, and 60 ms from the other two. If that master is the
// lead, a hand-over takes one round trip between the regions and not two.
TEST(a_hot_lock, keeps_its_queue_near_most_waiters) {  // W18
  std::vector<double> rates;
  for (std::size_t single = 0; single < 3; ++single) {
    hot_load load{.regions = {std::vector(3, 60 * ms), std::vector(3, 2 * ms)},
                  .processes = 5,
                  .abroad = 1,
                  .callers = 1,
                  .hold = 5 * ms,
                  .lasts = 20'000 * ms};
    std::swap(load.regions[0][single], load.regions[1][single]);
    const hot_outcome seen = run_hot_lock(load);
    EXPECT_GE(std::ranges::min(seen.grants), 0.4 * std::ranges::max(seen.grants));
    rates.push_back(shown("grants a second", seen.per_second));
  }
  EXPECT_GE(std::ranges::max(rates), 1.25 * std::ranges::min(rates));
}

// Two regions with clients have two masters each, 30 ms apart. The fifth master is 150 ms away.
TEST(a_hot_lock, keeps_its_rate_beside_a_third_region) {  // W18
  hot_load load{.regions = {{2 * ms, 2 * ms, 30 * ms, 30 * ms, 150 * ms},
                            {30 * ms, 30 * ms, 2 * ms, 2 * ms, 150 * ms}},
                .processes = 4,
                .abroad = 2,
                .hold = 5 * ms};
  std::vector<double> rates;
  for (int lead = 0; lead < 5; ++lead) {
    const hot_outcome seen = with_long_waits(load);
    EXPECT_GE(seen.least_share(), 0.8);
    rates.push_back(shown("grants a second", seen.per_second));
    for (std::vector<ns>& region : load.regions) std::ranges::rotate(region, region.begin() + 1);
  }
  EXPECT_GE(std::ranges::min(rates), 0.8 * std::ranges::max(rates));
}

// The waiter is near the lead and queues there, while the holder avoids that node and knows of no
// waiter. A poll would come 100 ms or more after the join.
TEST(a_hot_lock, is_handed_to_a_waiter_on_a_lead_that_the_holder_avoids) {  // W18
  for (std::size_t far = 0; far < 3; ++far) {
    default_world world(deployment_kind::standalone);
    lock_manager& holder = world.start_client();
    world.machines.back().paths[far].latency = 15 * ms;
    lock_manager& waiter = world.add_client();
    for (int round = 0; round < 10; ++round) {
      lease held = holder.acquire(lock_keys[0]).value();
      world.pass(50 * ms);
      real granted_at = no_time;
      waiter.acquire_async(lock_keys[0], {.wait = 5s}).then([&](const result<lease>& r) {
        if (r) granted_at = world.run.now();
      });
      world.pass(20 * ms);
      const real released_at = world.run.now();
      held = {};
      world.pass(1'000 * ms);
      EXPECT_LT(granted_at - released_at, 70 * ms) << far << ", round " << round;
    }
  }
}

TEST(a_stall, fails_no_limited_acquire_that_still_has_time) {  // A9
  for (const ns stall : {300 * ms, 450 * ms}) {
    default_world world(deployment_kind::standalone, 1, 100 * us);
    lock_manager& locks = world.add_client();
    for (server& s : world.nodes.servers()) s.lag = stall;
    std::vector<lease> held;
    int grants = 0;
    const auto ask = [&](const std::string& name) {
      locks.acquire_async(name, {.wait = 600ms, .give_up_after = 600ms}).then([&](result<lease> r) {
        if (r) held.push_back(*std::move(r));
      });
      world.pass(100 * us);
    };
    for (int i = 0; i < 10; ++i) ask("a");
    for (int i = 0; i < 20; ++i) ask(std::to_string(i) + "b");
    world.pass(5 * ms);
    world.heal();
    // The next waiter for "a" gets its turn after all the late replies, and before a quick one.
    world.pass(stall);
    for (int turn = 0; turn < 20; ++turn) {
      grants += static_cast<int>(held.size());
      held.clear();
      world.pass(5 * ms);
    }
    EXPECT_EQ(grants, 30) << stall;
  }
}

TEST(a_limited_set, names_the_resource_that_kept_it_waiting) {  // A9, S1
  default_world world(deployment_kind::standalone);
  lock_manager& locks = world.add_client();
  const result<lease> held = world.add_client().acquire(lock_keys[0]);
  std::vector<std::string> blamed;
  for (int i = 0; i < 20; ++i) {
    locks.acquire_async({"a", "b"}, {.wait = 2s, .give_up_after = 2s})
        .then([&](const result<lease>& r) { blamed.emplace_back(r ? "" : r.error().resource()); });
  }
  world.pass(3'000 * ms);
  EXPECT_EQ(blamed, std::vector<std::string>(20, "a"));
}

TEST(a_limited_set, blames_no_resource_that_it_has_got_meanwhile) {  // A9
  default_world world(deployment_kind::standalone);
  lock_manager& locks = world.add_client();
  result<lease> first = world.add_client().acquire(lock_keys[0]);
  std::string blamed;
  locks.acquire_async({"a", "b"}, {.wait = 5s, .give_up_after = 2s})
      .then([&](const result<lease>& r) { blamed = r ? "" : r.error().resource(); });
  world.pass(300 * ms);
  const result<lease> second = locks.acquire(lock_keys[1], {.wait = 200ms});
  ASSERT_EQ(outcome_of(second), "ok");
  ASSERT_EQ(outcome_of(first->release()), "ok");
  world.pass(3'000 * ms);
  EXPECT_EQ(blamed, "b");
}

}  // namespace
}  // namespace redlock::sim
