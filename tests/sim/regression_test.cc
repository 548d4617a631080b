// Runs worlds in which the simulator once found a bug, or raised a false alarm. Any change in the
// random draws moves a case to other seeds. So each test searches the seeds for its case, and fails
// if the case never occurs.

#include <gtest/gtest.h>

#include <string>

#include "sim/test_worlds.h"
#include "sim/world.h"

namespace redlock::sim {
namespace {

// Runs the world with one seed after another, until the case `wanted` has occurred `times` times.
// No run may break a rule. A case that rarely triggers its bug needs a higher count.
template <class Case>
void expect_no_violation_in(Case wanted, coverage::count times, const std::string& knobs_to_turn) {
  const fault_profile world = turned({}, knobs_to_turn);
  coverage seen;
  for (std::uint64_t seed = 1; seed <= seeds && seen.of(wanted) < times; ++seed) {
    const auto found = simulate(world, seed, seen).found;
    ASSERT_FALSE(found) << "seed " << seed << ": " << found->broken.rule << ": "
                        << found->broken.what;
  }
  EXPECT_GE(seen.of(wanted), times) << "the world no longer reaches its case";
}

TEST(a_waiter, is_not_starved_by_a_client_whose_quorum_is_nearer_than_the_lead) {  // W13
  expect_no_violation_in(corner::overtaken_without_lead, 1000,
                         "nodes=3 clients=2 claims=40 ttl_ms=10000 node_timeout_ms=150 wait_ms=-1 "
                         "hold_ms=1 fair=1 wakeups=1 delay_us=300 cancels=0 spread_us=10000 "
                         "zone_us=10000 contended=1");
}

TEST(a_waiter, is_not_queued_by_a_look_at_another_node) {  // W10, W13
  expect_no_violation_in(corner::look_before_join, 3,
                         "nodes=3 clients=4 claims=24 users=12 ttl_ms=10000 node_timeout_ms=150 "
                         "wait_ms=-1 hold_ms=9 fair=1 wakeups=1 delay_us=300 cancels=0 "
                         "spread_us=10000 zone_us=1121 contended=1 readers=500 permits=3 "
                         "permit_claims=700");
}

TEST(a_late_yes_to_a_reopened_attempt, counts_as_a_won_vote) {  // G7, A4
  expect_no_violation_in(corner::late_yes_to_reopened_attempt, 5,
                         "nodes=3 clients=5 claims=20 delay_us=15000 hold_ms=10 cancels=0 "
                         "ttl_ms=1000 fresh=300 pause=50 pause_ms=30 chaos_ms=2000 spread_us=500 "
                         "fault_gap_ms=20 fault_ms=1 flush_scripts=1");
}

TEST(a_later_attempt_that_is_reopened, ends_with_the_wait_although_it_sent_nothing) {  // G4, A4
  expect_no_violation_in(corner::wait_ends_unsent_reopened_attempt, 3,
                         "wait_ms=171 hold_ms=122 delay_us=13125 fresh=41 fault_gap_ms=22 "
                         "fault_ms=1 flush_scripts=2 readers=1");
}

TEST(a_waiter, is_not_overtaken_by_readers_that_overlap_only_on_the_nodes) {  // E3, W13
  expect_no_violation_in(exemption::readers_on_a_node, 3,
                         "claims=7 users=3 node_timeout_ms=85 wait_ms=-1 hold_ms=9 fair=1 "
                         "wakeups=1 cancels=2 far_us=5581 contended=1 readers=295 owners=596");
}

TEST(a_queued_attempt, reports_no_outage_that_has_ended_in_the_same_iteration) {  // A3
  expect_no_violation_in(corner::outage_ends_before_admission, 300,
                         "nodes=3 claims=600 users=12 wait_ms=60 hold_ms=5 window=1 delay_us=300 "
                         "chaos_ms=4000 fault_gap_ms=30 fault_ms=80 stop_node=1 pause=100 "
                         "pause_ms=40 readers=1000 cancels=0");
}

TEST(a_presumed_holder, is_not_reported_with_the_votes_of_an_attempt_that_was_too_slow) {  // W15
  expect_no_violation_in(corner::holder_presumed_after_slow_win, 5,
                         "nodes=3 clients=3 claims=20 users=3 ttl_ms=130 node_timeout_ms=40 "
                         "wait_ms=100 min_validity_ms=105 hold_ms=100 fair=1 wakeups=1 "
                         "delay_us=15000 readers=600 owners=300");
}

TEST(a_last_attempt, is_not_put_off_by_a_late_reply_to_a_join) {  // W15
  expect_no_violation_in(corner::join_reply_after_the_wait, 10,
                         "nodes=3 clients=3 claims=20 users=3 ttl_ms=130 node_timeout_ms=40 "
                         "wait_ms=100 min_validity_ms=105 hold_ms=100 fair=1 wakeups=1 "
                         "delay_us=15000 readers=600 owners=300");
}

TEST(a_client, releases_an_acquire_that_it_finished_writing_after_a_pause) {  // R2
  expect_no_violation_in(corner::yes_released_a_ttl_late, 60,
                         "nodes=3 clients=2 claims=20 ttl_ms=50 wait_ms=100 hold_ms=10 "
                         "delay_us=2000 chaos_ms=3000 fragment=500 pause=50 pause_ms=300");
}

TEST(a_client, does_not_report_a_connected_node_as_unreachable_after_a_pause) {  // A4
  expect_no_violation_in(
      corner::acquire_unsent_on_fresh_node, 3,
      "nodes=3 deployments=4 shards=3 sentinels=2 witness_window_ms=383 gossip_ms=400 "
      "clients=7 ttl_ms=347 node_timeout_ms=139 stop_margin_ms=69 hold_ms=30 fair=1 "
      "delay_us=300 slow=79 slow_ms=186 after_cut=500 late_ms=36 chaos_ms=665 "
      "fault_gap_ms=39 fault_ms=596 flush_scripts=7 pause=15 pause_ms=400 fenced=1 "
      "cancels=0 zone_us=1801 wrong_walls=500 clock_ppm=4000 attempt_limit_ms=39 "
      "watchers=1 snapshots=700");
}

TEST(a_renewal, waits_for_a_slow_node_that_still_owes_the_reply_to_a_refill) {  // A2, R4
  expect_no_violation_in(exemption::unwritten_renewal, 2,
                         "nodes=3 clients=5 claims=6 ttl_ms=672 node_timeout_ms=90 wait_ms=-1 "
                         "policy=4 renews=1 max_ttl_ms=585 hold_ms=336 fair=1 wakeups=1 unfair=400 "
                         "disagree=500 sick=546 stale=1 delay_us=15000 slow=74 slow_ms=241 "
                         "after_cut=500 late_ms=24 chaos_ms=4917 fault_gap_ms=962 fault_ms=66 "
                         "errors=8 restart_guard=1 clock_guard=1 fenced=1 cancels=60 "
                         "clock_ppm=4000 failover=15 clock_forward=13 watchers=2");
}

TEST(an_outage, may_show_a_free_node_that_refused_the_attempt_to_reenter) {  // E6
  expect_no_violation_in(corner::outage_shows_refused_reentry, 2,
                         "nodes=5 clients=5 claims=7 users=2 ttl_ms=2995 wait_ms=7335 attempts=1 "
                         "renews=1 short_ttl_ms=1300 hold_ms=1497 fair=1 lose_wakeups=360 "
                         "delay_us=3000 slow=44 slow_ms=262 cut=26 after_cut=500 late_ms=224 "
                         "fresh=300 chaos_ms=4544 fault_gap_ms=1460 fault_ms=970 block=6 "
                         "stuck_key=2 restart_guard=1 clock_guard=1 durable=1 fenced=1 "
                         "spread_us=500 fragment=100 readers=399 owners=557 clock_ppm=4000 "
                         "failover=6 clock_forward=6 window=2");
}

TEST(a_distant_cluster, builds_no_backlog_of_marker_reads_in_a_small_window) {  // A2
  expect_no_violation_in(corner::release_waits_for_window, 300,
                         "nodes=3 deployments=3 shards=3 sentinels=3 witness_window_ms=1991 "
                         "gossip_ms=20 split=6 migration=10 clients=3 claims=5 users=3 ttl_ms=3840 "
                         "node_timeout_ms=228 wait_ms=-1 policy=1 renews=1 stop_margin_ms=760 "
                         "min_validity_ms=345 hold_ms=3000 fair=1 wakeups=1 lose_wakeups=96 "
                         "delay_us=15000 cut=12 after_cut=500 late_ms=7680 fresh=300 chaos_ms=5300 "
                         "fault_gap_ms=1970 fault_ms=262 part=1 slow_node=1 deny=6 cut_wakeups=17 "
                         "restart_guard=1 sets=794 cancels=60 zone_us=98887 readers=394 owners=516 "
                         "clock_ppm=4000 amnesia=8 failover=2 flush_all=10 attempt_limit_ms=342 "
                         "window=1 batch_items=3 unindexed=2");
}

TEST(a_lost_release, waits_for_its_timer_if_its_vote_was_up_on_another_server) {  // R2
  expect_no_violation_in(corner::release_lost_while_vote_is_up, 3,
                         "deployments=3 shards=3 witness_window_ms=300 gossip_ms=20 migration=10 "
                         "split=5 clients=2 claims=40 users=2 wait_ms=100 hold_ms=5 delay_us=8000 "
                         "restart_guard=1 chaos_ms=2000 fault_gap_ms=100 fault_ms=50 cut=20");
}

TEST(a_fenced_attempt, may_time_out_while_it_raises_its_fence) {  // F2
  expect_no_violation_in(exemption::fence_raises, 1,
                         "deployments=3 shards=3 clients=5 claims=4 users=2 node_timeout_ms=40 "
                         "hold_ms=30 fair=1 wakeups=1 delay_us=8000 fenced=1 readers=437 "
                         "owners=534 watchers=1");
}

TEST(a_lease, rests_on_a_longer_renewal_when_a_clock_steps_after_a_shorter_one) {  // D4
  expect_no_violation_in(corner::step_after_shorter_renewal, 5,
                         "nodes=3 clients=2 claims=20 ttl_ms=2000 wait_ms=500 hold_ms=300 "
                         "delay_us=1000 chaos_ms=6000 clock_guard=1 clock_forward=1 "
                         "fault_gap_ms=200");
}

TEST(a_release, may_time_out_in_a_world_whose_only_faults_are_aimed_at_votes) {  // R4
  expect_no_violation_in(core::event::unconfirmed, 5,
                         "deployments=3 clients=7 claims=7 ttl_ms=1293 node_timeout_ms=40 renews=1 "
                         "hold_ms=30 fair=1 wakeups=1 delay_us=8000 clock_ppm=4000 aimed=71 "
                         "snapshots=700");
}

// About one seed in twenty pauses the client in the middle of a write, so 60 seeds should reach
// that case.
TEST(a_node, is_not_hung_because_the_client_paused_in_the_middle_of_a_write) {  // A4
  const fault_profile world =
      turned({},
             "nodes=2 clients=7 claims=30 users=3 node_timeout_ms=40 wait_ms=0 fragment=500 "
             "pause=60 pause_ms=400 chaos_ms=20000 hold_ms=1 spread_us=500");
  coverage seen;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    ASSERT_FALSE(simulate(world, seed, seen).found) << "seed " << seed;
  }
  EXPECT_GT(seen.of(fault::pause), 0U);
  EXPECT_EQ(seen.of(fault::hung), 0U);
}

}  // namespace
}  // namespace redlock::sim
