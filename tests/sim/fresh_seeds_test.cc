// Shows what fresh seeds judge: everything but the exact checks.

#include <gtest/gtest.h>

#include <string>

#include "sim/shrink.h"
#include "sim/test_worlds.h"
#include "sim/world.h"

namespace redlock::sim {
namespace {

constexpr const char* as_fresh = " no_exact_checks=1";

std::string first_violation_with(const std::string& knobs_to_turn) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    if (const auto found = run_world(turned({}, knobs_to_turn), seed)) return found->broken.what;
  }
  return "none";
}

TEST(fresh_seeds, judge_the_timing_checks_that_protect_a_holder_or_a_result) {
  using enum check;
  for (const check c :
       {guarded_node, stale_command, rollback, renewal_result, release_result, promotion_record,
        stop_signal, loss_cause, whole_wait, call_effect, node_answer}) {
    EXPECT_FALSE(is_exact(c)) << static_cast<int>(c);
  }
}

// The checks of a contended world assume that no wake-up is lost.
TEST(fresh_seeds, do_not_find_slow_hand_overs) {  // W13
  const std::string world =
      "contended=1 lose_wakeups=1000 fair=1 wakeups=1 nodes=3 clients=3 claims=10 ttl_ms=10000 "
      "wait_ms=-1 hold_ms=5 cancels=0 delay_us=300 chaos_ms=5000";
  EXPECT_EQ(first_violation_with(world), "hand-overs stall");
  EXPECT_EQ(first_violation_with(world + as_fresh), "none");
}

TEST(fresh_seeds, find_a_broken_safety_rule) {  // G6
  const std::string world = "lengthening=1 renews=1 claims=5";
  EXPECT_EQ(first_violation_with(world), "a key that outlives its ttl");
  EXPECT_EQ(first_violation_with(world + as_fresh), "a key that outlives its ttl");
}

TEST(fresh_seeds, find_a_node_that_never_recovers) {  // V5
  EXPECT_EQ(first_violation_with(
                std::string("deployments=1 persistent=1 young=1000 odd_options=1000") + as_fresh),
            "a vote or the lock does not return after the faults");
}

TEST(fresh_seeds, have_the_same_history_under_all_checks) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    const fault_profile world = fault_profile::drawn(seed);
    coverage seen;
    EXPECT_EQ(simulate(world, seed, seen).hash, simulate(turned(world, as_fresh), seed, seen).hash)
        << seed;
  }
}

}  // namespace
}  // namespace redlock::sim
