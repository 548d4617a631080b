// The simulator: what it finds in worlds as they are, and what its checks are worth: worlds in
// which no lock of this kind can work must be found out, and soon.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "sim/covered_worlds.h"
#include "sim/shrink.h"
#include "sim/test_worlds.h"
#include "sim/world.h"

namespace redlock::sim {
namespace {

constexpr bool is_sanitized = REDLOCK_IS_SANITIZED;
constexpr std::uint64_t few_seeds = is_sanitized ? 5 : 100;

// The first seed whose world, changed so, breaks this rule.
std::optional<specimen> first_to_break(const std::string& rule, const std::string& knobs_to_turn) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const fault_profile c = turned(fault_profile::drawn_standalone(seed), knobs_to_turn);
    auto found = run_world(c, seed);
    if (found && found->broken.rule == rule) return specimen{c, seed, *found};
  }
  return {};
}

TEST(worlds, keep_every_rule_while_they_meet_every_fault_and_take_every_path) {
  coverage seen;
  const auto is_due = [&seen](std::uint64_t seed) {
    return seed <= few_seeds || (!is_sanitized && seed <= 10 * seeds && !seen.missing().empty());
  };
  // The rarest cases come sooner in standalone worlds.
  for (std::uint64_t seed = 1; is_due(seed); ++seed) {
    std::vector profiles{fault_profile::drawn_standalone(seed)};
    if (seed <= few_seeds / 2 || seed % 25 == 0)
      profiles.push_back(fault_profile::drawn_with_owners(seed));
    if (seed <= few_seeds / 4 || seed % 25 == 0) profiles.push_back(draw_covered_world(seed));
    for (const fault_profile& p : profiles) {
      const auto found = simulate(p, seed, seen).found;
      ASSERT_FALSE(found) << "seed " << seed << ", " << describe(p) << ": " << found->broken.rule
                          << ": " << found->broken.what;
    }
  }
  if (is_sanitized) return;  // too few worlds for that
  std::string missing;
  for (const std::string& what : seen.missing()) missing += what + "\n";
  EXPECT_EQ(missing, "");
}

TEST(worlds, are_the_same_history_for_the_same_seed) {
  for (std::uint64_t seed = 1; seed <= few_seeds; ++seed) {
    coverage seen;
    const run_outcome a = simulate(fault_profile::drawn(seed), seed, seen);
    const run_outcome b = simulate(fault_profile::drawn(seed), seed, seen);

    EXPECT_EQ(a.hash, b.hash) << seed;
  }
}

TEST(worlds, are_different_histories_for_different_seeds) {
  coverage seen;
  const run_outcome a = simulate(fault_profile::drawn(1), 1, seen);
  const run_outcome b = simulate(fault_profile::drawn(1), 2, seen);

  EXPECT_NE(a.hash, b.hash);
}

TEST(worlds, can_be_told_again_from_their_description) {
  for (std::uint64_t seed = 1; seed <= few_seeds; ++seed) {
    const fault_profile c = fault_profile::drawn(seed);
    EXPECT_EQ(describe(turned(fault_profile{}, describe(c))), describe(c));
  }
  fault_profile c;
  EXPECT_FALSE(set_knob(c, "nodes"));
  EXPECT_FALSE(set_knob(c, "nodes="));
  EXPECT_FALSE(set_knob(c, "nodes=3x"));
  EXPECT_FALSE(set_knob(c, "no_such_knob=1"));
}

TEST(a_world_that_must_fail, is_one_whose_nodes_forget_and_nobody_guards_it) {  // D3
  EXPECT_TRUE(first_to_break("promise", "amnesia=10 strict=1 holders_only=1 restart_guard=0"));
}

TEST(a_world_that_must_fail, is_one_whose_new_masters_vote_at_once) {  // V7
  for (const char* const kind : {"1", "2", "3", "4", "5"}) {
    const std::string knobs_to_turn =
        std::string("restart_guard=0 strict=1 holders_only=1 deployments=") + kind;
    const auto has_two_holders = [&](std::uint64_t seed) {
      const fault_profile drawn = fault_profile::drawn_with_owners(seed);
      if (drawn.persistent == 0) return false;
      const auto found = run_world(turned(drawn, knobs_to_turn), seed);
      return found && found->broken.what == "two holders";
    };
    std::uint64_t seed = 1;
    while (seed <= seeds && !has_two_holders(seed)) ++seed;
    EXPECT_LE(seed, seeds) << kind;
  }
}

TEST(a_world_that_must_fail, is_one_whose_new_masters_lack_the_counter_and_do_not_wait) {  // F1
  fault_profile world =
      turned({},
             "deployments=1 witness_window_ms=100 claims=30 hold_ms=5 fenced=1 failover=1 "
             "fault_gap_ms=100 clock_guard=1");
  world.only_check = knob_for(check::fence_order);
  std::optional<violation> found;
  for (std::uint64_t seed = 1; seed <= seeds && !found; ++seed) found = run_world(world, seed);
  ASSERT_TRUE(found);
  EXPECT_EQ(found->broken.what, "a fence falls");
}

TEST(a_world_that_must_fail, is_one_whose_clients_write_no_markers) {  // V5
  const fault_profile world = turned({}, "deployments=1 persistent=1 young=1000 odd_options=1000");
  std::optional<violation> found;
  for (std::uint64_t seed = 1; seed <= few_seeds && !found; ++seed) found = run_world(world, seed);
  ASSERT_TRUE(found);
  EXPECT_EQ(found->broken.what, "a vote or the lock does not return after the faults");
}

// Each holder keeps its lease until it expires, while the others wait.
bool has_two_holders_if_servers_gain(int ppm) {
  const fault_profile world =
      turned({},
             "nodes=3 clients=3 claims=10 ttl_ms=1000 wait_ms=5000 hold_ms=3000 renews=0 "
             "strict=1 holders_only=1 clock_guard=0 fast_nodes_ppm=" +
                 std::to_string(ppm));
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    if (const auto found = run_world(world, seed)) return found->broken.rule == "promise";
  }
  return false;
}

// chrony slews a clock by up to a twelfth. If it slows a client's, the servers' gain an eleventh.
TEST(a_world_that_must_fail, is_one_whose_clocks_run_apart_faster_than_the_drift_factor) {  // B19
  EXPECT_FALSE(has_two_holders_if_servers_gain(90'910));
  EXPECT_TRUE(has_two_holders_if_servers_gain(150'000));
}

TEST(a_world_that_must_fail, is_one_whose_clocks_are_stepped_forward_unwatched) {  // D4
  EXPECT_TRUE(first_to_break("promise", "clock_forward=10 strict=1 holders_only=1 clock_guard=0"));
}

TEST(a_world_that_must_fail, is_one_whose_nodes_are_replaced_by_replicas_and_nobody_asks) {  // D3
  EXPECT_TRUE(first_to_break("promise", "failover=10 strict=1 holders_only=1 restart_guard=0"));
}

TEST(a_world_that_must_fail, is_one_whose_nodes_are_wrongly_called_durable) {  // D3
  EXPECT_TRUE(
      first_to_break("promise", "amnesia=10 strict=1 holders_only=1 durable=1 restart_guard=1"));
}

TEST(a_world_with_guards, survives_nodes_that_forget_and_clocks_that_go_forward) {  // D3, D4
  const std::string guarded =
      "restart_guard=1 clock_guard=1 durable=0 clock_back=0 flush_all=0 lose_key=0 overwrite=0 ";
  coverage seen;
  for (std::uint64_t seed = 1; seed <= few_seeds; ++seed) {
    const fault_profile world =
        turned(fault_profile::drawn_standalone(seed),
               guarded + "amnesia=10 failover=5 clock_forward=5 holders_only=1 young=0 rollouts=0");
    const auto found = simulate(world, seed, seen).found;
    EXPECT_FALSE(found && found->broken.rule == "promise") << "seed " << seed;
  }
  for (const fault f : {fault::amnesia, fault::failover, fault::clock_forward})
    EXPECT_GT(seen.of(f), 0U);
  EXPECT_GT(seen.judged(check::exclusion), 0U);
}

TEST(a_world_with_guards, survives_flushes_and_evictions_in_each_topology) {  // D10
  const fault_profile losing =
      turned({},
             "clients=3 claims=40 ttl_ms=300 wait_ms=400 hold_ms=400 renews=1 delay_us=2000 "
             "chaos_ms=4000 fault_gap_ms=400 fault_ms=300 block=2 flush_all=1 evict=2 cut=3 "
             "after_cut=1000 late_ms=1000 witness_window_ms=300 attempt_limit_ms=50 strict=1");
  for (const std::string nodes : {"nodes=1", "nodes=3", "deployments=1", "deployments=3"}) {
    const fault_profile world = turned(losing, nodes).fitted_to_topology();
    bool fails_unguarded = false;
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
      const auto found = run_world(turned(world, "restart_guard=1 strict=0"), seed);
      EXPECT_FALSE(found) << nodes << ", seed " << seed << ": " << found->broken.what;
      fails_unguarded = fails_unguarded || run_world(turned(world, "holders_only=1"), seed);
    }
    EXPECT_TRUE(fails_unguarded) << nodes;
  }
}

TEST(a_world_that_must_fail, is_one_that_adopts_on_unverified_nodes_with_older_keys) {  // T3
  const fault_profile world = turned(
      {},
      "nodes=3 clients=3 claims=60 ttl_ms=300 wait_ms=50 hold_ms=30 hand_over=900 "
      "stale_tokens=1000 "
      "delay_us=1000 chaos_ms=3000 fault_gap_ms=40 fault_ms=60 block=8 failover=1 snapshots=1000 "
      "restart_guard=1 no_info=1000 holders_only=1");
  std::optional<violation> found;
  for (std::uint64_t seed = 1; seed <= seeds && !found; ++seed) found = run_world(world, seed);
  ASSERT_TRUE(found);
  EXPECT_EQ(found->broken.what, "two holders");
}

TEST(a_world_that_must_fail, is_one_whose_nodes_release_without_looking_at_the_token) {  // R4, B61
  EXPECT_TRUE(first_to_break("promise", "blind_release=1"));
}

TEST(a_world_that_must_fail, is_one_whose_nodes_release_nothing) {  // R1, R2
  EXPECT_TRUE(first_to_break("R2", "idle_release=1"));
}

TEST(a_world_that_must_fail, is_one_whose_nodes_take_later_attempts_for_earlier_ones) {  // T2
  EXPECT_TRUE(first_to_break("promise", "any_own_attempt=1 cut=100"));
}

TEST(a_world_that_must_fail, is_one_whose_nodes_give_any_key_to_who_was_told) {  // T2
  EXPECT_TRUE(first_to_break("promise", "fair=1 wakeups=1 any_takeover=1"));
}

TEST(a_world_with_queues, serves_in_order_where_nothing_goes_wrong) {  // Q6
  coverage seen;
  for (std::uint64_t seed = 1; seed <= few_seeds / 2; ++seed) {
    const fault_profile c = turned(fault_profile{},
                                   "fair=1 wakeups=1 nodes=3 clients=5 claims=8 users=2 wait_ms=-1 "
                                   "hold_ms=30 delay_us=1000");
    ASSERT_TRUE(c.is_orderly());
    const auto found = simulate(c, seed, seen).found;
    ASSERT_FALSE(found) << "seed " << seed << ": " << found->broken.what;
  }
  EXPECT_GT(seen.of(core::event::acquired), few_seeds);
}

TEST(a_world_that_must_fail, is_one_whose_nodes_shorten_a_ttl_on_renewal) {  // N1
  EXPECT_TRUE(first_to_break("promise", "shortening=1 renews=1"));
}

TEST(a_world_that_must_fail, is_one_whose_nodes_let_readers_in_beside_a_writer) {  // E3
  EXPECT_TRUE(first_to_break("promise", "readers=500 blind_reading=1"));
}

TEST(a_world_that_must_fail, is_one_whose_nodes_count_permits_each_for_itself) {  // E7
  EXPECT_TRUE(first_to_break("promise", "permits=2 permit_claims=1000 counts_permits=1"));
}

TEST(a_world_that_must_fail, is_one_whose_clients_swap_a_node_in_one_step) {  // D9
  EXPECT_TRUE(
      first_to_break("promise", "nodes=3 clients=4 claims=10 twins=0 rollouts=3 swap_nodes=1"));
}

TEST(a_shrunk_world, is_smaller_and_breaks_the_same_rule) {
  const auto large =
      first_to_break("promise",
                     "amnesia=10 failover=0 flush_all=0 lose_key=0 overwrite=0 clock_forward=0 "
                     "strict=1 holders_only=1 restart_guard=0");
  ASSERT_TRUE(large);
  const specimen small = shrink(*large);
  EXPECT_EQ(small.found.broken.rule, "promise");
  EXPECT_LE(small.found.events, large->found.events);
  EXPECT_LE(describe(small.where).size(), describe(large->where).size());
  std::string story;
  const auto again =
      run_world(small.where, small.seed, [&](const std::string& line) { story += line + '\n'; });
  ASSERT_TRUE(again);
  EXPECT_EQ(again->events, small.found.events);
  EXPECT_NE(story.find("FAULT amnesia"), std::string::npos) << story;
  EXPECT_NE(story.find("VIOLATION promise"), std::string::npos) << story;
}

}  // namespace
}  // namespace redlock::sim
