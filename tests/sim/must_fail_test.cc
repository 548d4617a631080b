// Shows that each safety check can fail: it must report a world that breaks its rule.

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "sim/shrink.h"
#include "sim/test_worlds.h"

namespace redlock::sim {
namespace {

// Two clients compete for a lock and renew it. No fault occurs until a test adds a weight for one.
constexpr const char* sound_world =
    "nodes=3 clients=2 claims=10 ttl_ms=300 wait_ms=500 hold_ms=200 renews=1 "
    "delay_us=1000 cancels=30 chaos_ms=3000 fault_gap_ms=100 fault_ms=50";

// The knobs that break each rule: a fault without its guard, or a bug that is planted in the
// scripts or in the client.
const std::map<check, std::string> breaking_knobs{
    {check::grant_quorum, "idle_writes=1"},
    {check::renewal_quorum, "idle_writes=1"},
    {check::fence_quorum, "broken_client=1 fenced=1"},
    {check::fence_kept, "broken_client=1 fenced=1"},
    {check::validity, "broken_client=1"},
    {check::grant_in_time, "broken_client=1 min_validity_ms=200"},
    {check::attempt_limit, "broken_client=1 attempt_limit_ms=1"},
    {check::renewal_in_time, "broken_client=1 renews=0 stop_margin_ms=200"},
    {check::max_hold, "broken_client=1 max_hold_ms=350"},
    {check::step_quorum, "broken_client=1 nodes=2 clock_guard=1 clock_forward=1 fault_gap_ms=500"},
    {check::final_end, "broken_client=1 max_hold_ms=300"},
    {check::extension, "broken_client=1"},
    {check::release, "broken_client=1"},
    {check::token, "broken_client=1"},
    {check::ttl, "broken_client=1"},
    {check::exclusion, "blind_release=1"},
    {check::backing, "shortening=1"},
    {check::nodes_held, "shortening=1"},
    {check::lease, "broken_client=1"},
    {check::key_ttl, "lengthening=1"},
    {check::leftover, "idle_release=1"},
    {check::late_key, "cut=50 after_cut=1000 late_ms=2000"},
    {check::restart_guard, "amnesia=1"},
    {check::clock_guard, "clock_forward=1"},
    {check::renewal_after_restart, "amnesia=1"},
    {check::renewal_after_step, "clock_forward=1"},
    {check::succession, "deployments=1 witness_window_ms=100 failover=1"},
    {check::promotion_guard, "restart_guard=1 durable=1 failover=1 crash_node=1"},
    {check::node_fence, "fenced=1 stuck_counter=1"},
    {check::known_fence, "fenced=1 stuck_counter=1"},
    {check::fence_order, "fenced=1 stuck_counter=1"},
    {check::valid_until, "nodes=1 flush_all=1 strict=1"},
};

using each_safety_check = ::testing::TestWithParam<std::size_t>;

TEST_P(each_safety_check, fails_in_a_world_that_breaks_its_rule) {
  const auto target = static_cast<check>(GetParam());
  ASSERT_TRUE(breaking_knobs.contains(target)) << "add a world in which this check must fail";
  fault_profile world = turned(turned({}, sound_world), breaking_knobs.at(target));
  world.only_check = knob_for(target);

  for (std::uint64_t seed = 1; seed <= seeds / 10; ++seed) {
    const auto found = run_world(world, seed);
    if (found && found->broken.what == safety_checks.at(GetParam()).violation) return;
  }
  FAIL() << "it never fails in " << describe(world);
}

TEST(the_world_without_those_knobs, passes_every_check) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    EXPECT_FALSE(run_world(turned(turned({}, sound_world), "fenced=1"), seed)) << seed;
  }
}

INSTANTIATE_TEST_SUITE_P(sim, each_safety_check,
                         ::testing::Range(std::size_t{0}, safety_checks.size()),
                         [](const auto& one) {
                           return std::string(safety_checks.at(one.param).name);
                         });

}  // namespace
}  // namespace redlock::sim
