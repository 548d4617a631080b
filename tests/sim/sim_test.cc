// The simulator: what it finds in worlds as they are, and what its checks are worth: worlds in
// which no lock of this kind can work must be found out, and soon.

#include <gtest/gtest.h>

#include <sstream>
#include <string>
#include <vector>

#include "sim/shrink.h"
#include "sim/world.h"

namespace redlock::sim {
namespace {

constexpr bool is_sanitized = REDLOCK_IS_SANITIZED;
constexpr std::uint64_t seeds = 2000;  // at most, until a test has found what it looks for
constexpr std::uint64_t few_seeds = is_sanitized ? 5 : 100;

fault_profile turned(fault_profile c, const std::string& knobs_to_turn) {
  std::istringstream words(knobs_to_turn);
  for (std::string word; words >> word;) EXPECT_TRUE(set_knob(c, word)) << word;
  return c;
}

// The first seed whose world, changed so, breaks this rule.
std::optional<specimen> first_to_break(const std::string& rule, const std::string& knobs_to_turn,
                                       std::uint64_t most = seeds) {
  for (std::uint64_t seed = 1; seed <= most; ++seed) {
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
  const fault_profile world =
      turned({},
             "deployments=1 witness_window_ms=100 claims=30 hold_ms=5 fenced=1 failover=1 "
             "fault_gap_ms=100 strict=1 clock_guard=1");
  std::optional<violation> found;
  for (std::uint64_t seed = 1; seed <= seeds && !found; ++seed) found = run_world(world, seed);
  ASSERT_TRUE(found);
  EXPECT_EQ(found->broken.what, "a fence falls");
}

TEST(a_world_that_must_fail, is_one_whose_clients_write_no_markers) {  // V5
  const auto found =
      run_world(turned({}, "deployments=1 persistent=1 young=1000 odd_options=1000"), 1);
  ASSERT_TRUE(found);
  EXPECT_EQ(found->broken.what, "a vote or the lock does not return after the faults");
}

TEST(a_world_that_must_fail, is_one_whose_clocks_run_apart_faster_than_the_drift_factor) {  // B19
  EXPECT_TRUE(first_to_break("promise", "fast_nodes_ppm=50000 strict=1"));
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
  EXPECT_FALSE(first_to_break(
      "promise",
      guarded + "amnesia=10 failover=5 clock_forward=5 holders_only=1 young=0 rollouts=0",
      few_seeds));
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

TEST(a_waiter, is_not_starved_by_a_client_whose_quorum_is_nearer_than_the_lead) {  // W13
  const fault_profile world =
      turned({},
             "nodes=3 clients=2 claims=40 ttl_ms=10000 node_timeout_ms=150 wait_ms=-1 hold_ms=1 "
             "fair=1 wakeups=1 delay_us=300 cancels=0 spread_us=10000 zone_us=10000 contended=1");
  for (std::uint64_t seed = 400; seed < 500; ++seed) {
    const auto found = run_world(world, seed);
    ASSERT_FALSE(found) << "seed " << seed << ": " << found->broken.what;
  }
}

TEST(a_waiter, is_not_queued_by_a_look_at_another_node) {  // W10, W13
  const fault_profile world =
      turned({},
             "nodes=3 clients=4 claims=24 users=12 ttl_ms=10000 node_timeout_ms=150 wait_ms=-1 "
             "hold_ms=9 "
             "fair=1 wakeups=1 delay_us=300 cancels=0 spread_us=10000 zone_us=1121 contended=1 "
             "readers=500 permits=3 permit_claims=700");
  EXPECT_FALSE(run_world(world, 8420009079));
}

TEST(a_late_yes_to_a_reopened_attempt, counts_as_a_won_vote) {  // G7, A4
  const fault_profile world =
      turned({}, "nodes=3 clients=4 claims=2 users=3 delay_us=14999 slow=10 fresh=23");
  EXPECT_FALSE(run_world(world, 18));
}

TEST(a_later_attempt_that_is_reopened, ends_with_the_wait_although_it_sent_nothing) {  // G4, A4
  const fault_profile world = turned({},
                                     "wait_ms=171 hold_ms=122 delay_us=13125 fresh=41 "
                                     "fault_gap_ms=22 fault_ms=1 flush_scripts=2 readers=1");
  EXPECT_FALSE(run_world(world, 45));
}

TEST(a_waiter, is_not_overtaken_by_readers_that_overlap_only_on_the_nodes) {  // E3, W13
  const fault_profile world =
      turned({},
             "claims=7 users=3 node_timeout_ms=85 wait_ms=-1 hold_ms=9 fair=1 wakeups=1 cancels=2 "
             "far_us=5581 contended=1 readers=295 owners=596");
  EXPECT_FALSE(run_world(world, 7));
}

TEST(a_queued_attempt, reports_no_outage_that_has_ended_in_the_same_iteration) {  // A3
  constexpr std::uint64_t seed = 22805632986711079;
  EXPECT_FALSE(run_world(fault_profile::drawn_standalone(seed), seed));
}

TEST(a_presumed_holder, is_not_reported_with_the_votes_of_an_attempt_that_was_too_slow) {  // W15
  const fault_profile world =
      turned({},
             "nodes=3 deployments=3 shards=5 sentinels=3 witness_window_ms=785 gossip_ms=400 "
             "clients=3 claims=9 users=2 ttl_ms=130 node_timeout_ms=40 wait_ms=356 policy=4 "
             "renews=1 min_validity_ms=117 max_ttl_ms=195 hold_ms=300 fair=1 wakeups=1 "
             "unfair=400 stale=1 delay_us=15000 slow=76 slow_ms=150 cut=35 cut_reply=27 "
             "after_cut=500 late_ms=260 chaos_ms=739 fault_gap_ms=118 fault_ms=46 deny=5 "
             "clock_back=6 restart_guard=1 clock_guard=1 odd_options=400 readers=604 owners=223 "
             "clock_ppm=4000 window=2 batch_items=2 aimed=29 snapshots=700 suspicion_ms=5 ");
  EXPECT_FALSE(run_world(world, 7341));
}

TEST(a_client, releases_an_acquire_that_it_finished_writing_after_a_pause) {  // R2
  const fault_profile world =
      turned({},
             "nodes=5 clients=3 claims=3 users=3 ttl_ms=102 wait_ms=-1 policy=4 renews=1 "
             "max_hold_ms=306 "
             "min_validity_ms=91 hold_ms=300 delay_us=15000 after_cut=500 late_ms=4 fresh=300 "
             "chaos_ms=855 fault_gap_ms=70 fault_ms=96 replica=10 pause=10 pause_ms=204 cancels=60 "
             "fragment=100 restart_client=5 readers=330 owners=428 permits=3 permit_claims=765 "
             "clock_ppm=4000");
  EXPECT_FALSE(run_world(world, 9860122565));
}

TEST(a_client, does_not_report_a_connected_node_as_unreachable_after_a_pause) {  // A4
  const fault_profile world =
      turned({},
             "nodes=3 deployments=4 shards=3 sentinels=2 witness_window_ms=383 gossip_ms=400 "
             "clients=3 claims=2 ttl_ms=347 node_timeout_ms=139 stop_margin_ms=69 hold_ms=30 "
             "fair=1 stale=1 delay_us=300 slow=79 slow_ms=186 cut=2 after_cut=500 late_ms=36 "
             "chaos_ms=665 fault_gap_ms=39 fault_ms=596 flush_scripts=7 pause=10 pause_ms=694 "
             "fenced=1 sets=285 cancels=60 zone_us=1801 wrong_walls=500 clock_ppm=4000 "
             "attempt_limit_ms=39 watchers=1 snapshots=700");
  EXPECT_FALSE(run_world(world, 20409027304437231));
}

TEST(a_renewal, waits_for_a_slow_node_that_still_owes_the_reply_to_a_refill) {  // A2, R4
  const fault_profile world =
      turned({},
             "nodes=3 clients=5 claims=6 ttl_ms=672 node_timeout_ms=90 wait_ms=-1 policy=4 "
             "renews=1 max_ttl_ms=585 hold_ms=336 fair=1 wakeups=1 unfair=400 disagree=500 "
             "sick=546 stale=1 delay_us=15000 slow=74 slow_ms=241 after_cut=500 late_ms=24 "
             "chaos_ms=4917 fault_gap_ms=962 fault_ms=66 errors=8 restart_guard=1 clock_guard=1 "
             "fenced=1 cancels=60 clock_ppm=4000 failover=15 clock_forward=13 watchers=2");
  EXPECT_FALSE(run_world(world, 5550000026143));
}

TEST(an_outage, may_show_a_free_node_that_refused_the_attempt_to_reenter) {  // E6
  const fault_profile world =
      turned({},
             "nodes=5 clients=5 claims=7 users=2 ttl_ms=2995 wait_ms=7335 attempts=1 renews=1 "
             "short_ttl_ms=1300 hold_ms=1497 fair=1 lose_wakeups=360 delay_us=3000 slow=44 "
             "slow_ms=262 cut=26 after_cut=500 late_ms=224 fresh=300 chaos_ms=4544 "
             "fault_gap_ms=1460 fault_ms=970 block=6 stuck_key=2 restart_guard=1 clock_guard=1 "
             "durable=1 fenced=1 spread_us=500 fragment=100 readers=399 owners=557 "
             "clock_ppm=4000 failover=6 clock_forward=6 window=2");
  EXPECT_FALSE(run_world(world, 7770000017165));
}

TEST(a_distant_cluster, builds_no_backlog_of_marker_reads_in_a_small_window) {  // A2
  const fault_profile world =
      turned({},
             "nodes=3 deployments=3 shards=3 sentinels=3 witness_window_ms=1991 gossip_ms=20 "
             "split=6 migration=10 clients=3 claims=5 users=3 ttl_ms=3840 node_timeout_ms=228 "
             "wait_ms=-1 policy=1 renews=1 stop_margin_ms=760 min_validity_ms=345 hold_ms=3000 "
             "fair=1 wakeups=1 lose_wakeups=96 delay_us=15000 cut=12 after_cut=500 late_ms=7680 "
             "fresh=300 chaos_ms=5300 fault_gap_ms=1970 fault_ms=262 part=1 slow_node=1 deny=6 "
             "cut_wakeups=17 restart_guard=1 sets=794 cancels=60 zone_us=98887 readers=394 "
             "owners=516 clock_ppm=4000 amnesia=8 failover=2 flush_all=10 attempt_limit_ms=342 "
             "window=1 batch_items=3 unindexed=2");
  EXPECT_FALSE(run_world(world, 214069039559264982));
}

TEST(a_lost_release, waits_for_its_timer_if_its_vote_was_up_on_another_server) {  // R2
  const fault_profile world =
      turned({},
             "nodes=3 deployments=3 shards=3 sentinels=3 witness_window_ms=612 gossip_ms=400 "
             "split=6 migration=4 clients=7 claims=4 users=2 ttl_ms=276 wait_ms=-1 policy=1 "
             "renews=1 max_hold_ms=828 hold_ms=300 fair=1 wakeups=1 delay_us=3000 cut=30 "
             "late_ms=16 fresh=300 chaos_ms=868 fault_gap_ms=191 fault_ms=23 block=10 "
             "crash_node=3 clock_back=5 die=3 restart_guard=1 spread_us=500 clock_ppm=4000 "
             "failover=6 flush_all=3 batch_items=2");
  EXPECT_FALSE(run_world(world, 214069039559270463));
}

TEST(a_fenced_attempt, may_time_out_while_it_raises_its_fence) {  // F2
  const fault_profile world =
      turned({},
             "deployments=3 shards=3 clients=5 claims=4 users=2 node_timeout_ms=40 hold_ms=30 "
             "fair=1 wakeups=1 delay_us=8000 fenced=1 readers=437 owners=534 watchers=1");
  EXPECT_FALSE(run_world(world, 6003828));
}

TEST(a_lease, rests_on_a_longer_renewal_when_a_clock_steps_after_a_shorter_one) {  // D4
  const fault_profile world =
      turned({},
             "deployments=3 shards=5 witness_window_ms=898 clients=4 claims=4 users=2 "
             "ttl_ms=1424 wait_ms=1125 attempts=2 hand_over=300 hold_ms=712 delay_us=300 "
             "chaos_ms=4643 fault_gap_ms=998 fault_ms=668 die=3 clock_guard=1 zone_us=2936 "
             "readers=451 clock_ppm=4000 clock_forward=6 aimed=61 suspicion_ms=5");
  EXPECT_FALSE(run_world(world, 176935337905310421));
}

TEST(a_release, may_time_out_in_a_world_whose_only_faults_are_aimed_at_votes) {
  const fault_profile world =
      turned({},
             "deployments=3 clients=7 claims=7 ttl_ms=1293 node_timeout_ms=40 renews=1 hold_ms=30 "
             "fair=1 wakeups=1 delay_us=8000 clock_ppm=4000 aimed=71 snapshots=700");
  EXPECT_FALSE(run_world(world, 1139));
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
  const auto large = first_to_break(
      "promise", "amnesia=10 failover=0 clock_forward=0 strict=1 holders_only=1 restart_guard=0");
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
