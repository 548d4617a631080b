// Shows that the covered worlds have exactly the events that the promise lists, make up a quarter
// of the seeds, and allow no exemption.

#include "sim/covered_worlds.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <utility>

#include "sim/shrink.h"
#include "sim/test_worlds.h"
#include "sim/world.h"

namespace redlock::sim {
namespace {

// Returns the first violation in a covered world with these knobs and no others.
std::string first_violation_in(const std::string& knobs_to_turn) {
  const fault_profile world =
      turned({},
             "covered=1 persistent=1 restart_guard=1 clock_guard=1 ttl_ms=10000 "
             "node_timeout_ms=500 wait_ms=-1 cancels=0 delay_us=1000 " +
                 knobs_to_turn);
  for (std::uint64_t seed = 1; seed <= seeds / 10; ++seed) {
    if (const auto found = run_world(world, seed)) return found->broken.what;
  }
  return "none";
}

TEST(covered_worlds, are_a_quarter_of_any_four_consecutive_seeds) {
  // The stages of .ci/run start at seed 1, at 201, or at a multiple of 1000 that depends on the
  // commit. So test both small and very large seeds.
  for (const std::uint64_t base : {std::uint64_t{1}, std::uint64_t{0xffff'ffff'ffff} * 1000}) {
    for (std::uint64_t first = base; first < base + seeds; ++first) {
      const std::array four{first, first + 1, first + 2, first + 3};
      ASSERT_TRUE(std::ranges::any_of(four, [](std::uint64_t seed) {
        return fault_profile::drawn(seed).is_covered();
      })) << first;
    }
  }
}

TEST(covered_worlds, obey_the_conditions) {
  for (std::uint64_t seed = 1; seed <= 10 * seeds; ++seed) {
    ASSERT_EQ(broken_condition(draw_covered_world(seed)), "") << seed;
  }
}

TEST(covered_worlds, are_known_to_break_a_condition_with_any_of_these_knobs) {
  const fault_profile sound = turned({}, "covered=1 restart_guard=1 clock_guard=1 ttl_ms=10000");
  ASSERT_EQ(broken_condition(sound), "");
  for (const char* const knobs_to_turn :
       {"restart_guard=0", "ttl_ms=9999", "attempt_limit_ms=100", "clock_ppm=5000",
        "clock_spread_ms=1001", "clock_forward=1", "durable=1 amnesia=1", "hand_over=1 no_info=1",
        "stale_tokens=1", "fenced=1 permit_claims=1", "swap_nodes=1", "hasty_rollouts=1",
        "evict=1 no_info=1", "flush_all=1 durable=1 crash_node=1"}) {
    EXPECT_NE(broken_condition(turned(sound, knobs_to_turn)), "") << knobs_to_turn;
  }
}

using covered_worlds_of_a_topology = ::testing::TestWithParam<deployment_kind>;

TEST_P(covered_worlds_of_a_topology, have_every_listed_event_and_no_other) {
  std::set<fault> listed;
  for (const listed_event& event : listed_events(GetParam())) {
    listed.insert(event.faults.begin(), event.faults.end());
  }
  coverage seen;
  const auto has_occurred = [&seen](fault f) { return seen.of(f) > 0; };
  for (std::uint64_t seed = 1; seed <= 2 * seeds && !std::ranges::all_of(listed, has_occurred);
       ++seed) {
    const fault_profile world = fault_profile::drawn(seed);
    if (!world.is_covered() || world.deployment() != GetParam()) continue;
    const auto found = simulate(world, seed, seen).found;
    ASSERT_FALSE(found) << "seed " << seed << ": " << found->broken.what;
  }

  for (std::size_t i = 0; i < fault_words.size(); ++i) {
    const auto f = static_cast<fault>(i);
    EXPECT_EQ(has_occurred(f), listed.contains(f)) << fault_words.at(i);
  }
  for (const check c : promise_checks) EXPECT_GT(seen.judged_if_covered(c), 0U);
}

INSTANTIATE_TEST_SUITE_P(sim, covered_worlds_of_a_topology,
                         ::testing::Values(deployment_kind::standalone, deployment_kind::one_group,
                                           deployment_kind::whole_cluster));

TEST(a_covered_world, fails_if_it_exempts_a_case_of_the_promise) {
  for (const check c : promise_checks) {
    for (const bool is_covered : {false, true}) {
      coverage seen;
      run_state run{{.covered = is_covered ? 1 : 0}, 1, chance(1), seen, history()};

      EXPECT_TRUE(run.skips(c, exemption::lost_keys, true));

      EXPECT_EQ(run.verdict.has_value(), is_covered);
    }
  }
}

TEST(a_covered_world, fails_if_it_has_a_fault_that_the_promise_does_not_list) {
  EXPECT_EQ(first_violation_in("fault_gap_ms=100 flush_scripts=1"),
            "the promise does not list flush_scripts");
}

TEST(a_covered_world, may_have_the_faults_of_a_sentinel_group_that_a_rollout_has_added) {
  constexpr std::uint64_t seed = 68'874'357'901'153'032;
  const fault_profile world = fault_profile::drawn(seed);
  ASSERT_EQ(world.deployment(), deployment_kind::cluster_as_node);
  EXPECT_FALSE(run_world(world, seed));
}

TEST(a_covered_world, fails_if_its_faults_would_excuse_a_fence) {
  EXPECT_EQ(first_violation_in("fenced=1 clock_back=1"),
            "a covered world exempts a case of fence_order");
}

TEST(a_covered_world, reports_only_a_broken_promise_if_asked_to) {
  const std::string repeated_fences = "fenced=1 stuck_counter=1 clients=2";
  EXPECT_EQ(first_violation_in(repeated_fences), "a node repeats the fence of an earlier holder");
  EXPECT_EQ(first_violation_in(repeated_fences + " promise_only=1"), "a fence falls");
}

// A stuck counter repeats a granted fence, as an entry does that inherits it.
TEST(a_covered_world, lets_only_readers_and_reused_owners_repeat_a_fence_and_only_after_faults) {
  const std::string repeats = "fenced=1 stuck_counter=1 clients=2 promise_only=1 owners=1000 ";
  const std::string restarts = "amnesia=1 fault_gap_ms=5000 ";
  EXPECT_EQ(first_violation_in(repeats), "a fence falls");
  EXPECT_EQ(first_violation_in(repeats + restarts + "new_owners=1000"), "a fence falls");
  EXPECT_EQ(first_violation_in(repeats + restarts + "owners=0"), "a fence falls");
}

TEST(a_covered_world, reaches_the_outdated_fences_that_the_promise_leaves_out) {
  for (std::uint64_t seed = 1; seed <= 20 * seeds; ++seed) {
    fault_profile world = draw_covered_world(seed);
    if (world.new_owners == 0 || world.nodes != 1 || world.snapshots != 1'000) continue;
    world.strict = 1;
    world.only_check = knob_for(check::fence_order);
    const auto found = run_world(world, seed);
    if (!found || found->broken.what != "a fence falls") continue;
    world.strict = 0;
    EXPECT_FALSE(run_world(world, seed)) << seed;
    return;
  }
  FAIL() << "no world reaches one";
}

// If rollouts do not wait for old locks to expire, a new node list soon allows a quorum that shares
// no node with a crashed client's quorum. A rival then gets that client's lock too early.
TEST(a_covered_world, must_fail_if_a_rollout_does_not_wait_for_the_locks_of_crashed_clients) {
  EXPECT_EQ(first_violation_in("hasty_rollouts=1 rollouts=4 clients=3 chaos_ms=20000 renews=1 "
                               "hold_ms=8000 fault_gap_ms=2000 crash_client=1"),
            "a rival gets the lock before a holder's last valid_until");
}

// The tests of these sequences are mutants, which few runs include. This shows that the worlds
// still reach the sequences at all.
TEST(covered_worlds, reach_the_sequences_that_they_aim_at) {
  const std::array sequences{std::pair{&fault_profile::aimed_splits, fault::aimed},
                             std::pair{&fault_profile::failbacks, fault::early_failback},
                             std::pair{&fault_profile::uncorrected, fault::die}};
  for (const auto& [aim, outcome] : sequences) {
    coverage seen;
    for (std::uint64_t seed = 1; seed <= seeds / 10 && seen.of(outcome) == 0; ++seed) {
      const fault_profile world = draw_covered_world(seed);
      if (world.*aim == 0) continue;
      ASSERT_FALSE(simulate(world, seed, seen).found) << seed;
    }
    EXPECT_GT(seen.of(outcome), 0U) << fault_words.at(static_cast<std::size_t>(outcome));
  }
}

TEST(a_user_that_keeps_lost_leases, is_done_in_time_after_the_faults) {
  const fault_profile p =
      turned({}, "nodes=3 claims=5 persistent=1 keeps_lost=1000 hold_ms=500 chaos_ms=2000");
  coverage seen;
  EXPECT_FALSE(simulate(p, 1, seen).found);
  EXPECT_GT(seen.of(core::event::lost), 0U);
}

}  // namespace
}  // namespace redlock::sim
