// Hand-overs by themselves. In the operation as a whole: operation_queue_test.cc.

#include "core/waiting/handover.h"

#include <gtest/gtest.h>

#include "core/conversation.h"

namespace redlock::core {
namespace {

handover_plan plan_for(const known_waiters& seen, const release_facts& facts = {}) {
  return plan_handover(seen, led_by(1), facts);
}

TEST(AHandover, ReservesAllNodesOnlyForKnownWaiters) {  // W2
  const handover_plan alone = plan_for({});
  EXPECT_EQ(alone.wake_node, 1);
  EXPECT_EQ(alone.on_wake_node, queueing::wake_and_reserve);
  EXPECT_EQ(alone.on_others, queueing::none);
  EXPECT_FALSE(alone.awaits_wake_node);
  EXPECT_EQ(plan_for({}, {.counts_everywhere = true}).on_others, queueing::count_waiters);
  const handover_plan contended = plan_for({.expects_others = true});
  EXPECT_EQ(contended.on_others, queueing::reserve);
  EXPECT_TRUE(contended.awaits_wake_node);
}

TEST(AHandover, ReservesNothingAfterASecondOrForAToken) {  // W11
  const known_waiters seen{.streak_start = time_point{}, .has_met_others = true};
  for (const release_facts facts : {release_facts{.now = time_point{1s}}, {.was_held = false}}) {
    EXPECT_EQ(plan_for(seen, facts).on_wake_node, queueing::wake_only);
    EXPECT_EQ(plan_for(seen, facts).on_others, queueing::count_waiters);
  }
  EXPECT_EQ(plan_for(seen, {.now = time_point{999ms}}).on_wake_node, queueing::wake_and_reserve);
}

TEST(AHandover, UsesNoQueueWithoutFairness) {
  const handover_plan plan = plan_for({.has_met_others = true}, {.is_fair = false});
  EXPECT_EQ(plan.wake_node, std::nullopt);
  EXPECT_EQ(plan.on_others, queueing::none);
}

TEST(AHandover, ServesAnotherQueueThatHadWaiters) {  // W10
  EXPECT_EQ(plan_for({.woken_by = 0}).wake_node, 0);
  EXPECT_EQ(plan_for({.waiters_at = {0, 2}, .woken_by = 0}).wake_node, 2);
}

TEST(AHandover, ReservesTheLockForAWaiterThatItOvertook) {  // W13
  const known_waiters seen{.reserved = {1}, .was_refused_by_lead = true};
  EXPECT_TRUE(plan_for(seen).overtook);
  EXPECT_FALSE(plan_for(seen).suspects_stale_key);
  EXPECT_EQ(plan_for(seen).on_others, queueing::reserve);
  EXPECT_FALSE(plan_for(seen, {.has_unused_wakeup = true}).overtook);
}

TEST(AHandover, SuspectsAStaleKeyOnlyWithAReason) {  // W3, W13
  EXPECT_FALSE(plan_for({}).suspects_stale_key);
  EXPECT_TRUE(plan_for({.was_refused_by_lead = true}).suspects_stale_key);
  EXPECT_TRUE(plan_for({}, {.now = time_point{200ms}}).suspects_stale_key);
  EXPECT_TRUE(plan_for({.has_met_others = true}).suspects_stale_key);
}

TEST(a_handover, wakes_one_waiter_however_often_the_release_is_sent) {  // W3
  known_waiters seen{.has_met_others = true};
  handover release;
  EXPECT_EQ(release.begin(plan_for(seen), seen), node_set{1});
  EXPECT_EQ(release.hints_for({.node = 1}, false).queue, queueing::wake_and_reserve);
  EXPECT_EQ(release.hints_for({.node = 2}, false).queue, queueing::reserve);
  EXPECT_EQ(release.hints_for({.node = 1, .is_resent = true}, false).queue, queueing::none);
}

TEST(a_handover, ends_the_streak_when_it_leaves_the_lock_free) {  // W11
  const auto streak_sent_after = [](nanoseconds streak) {
    known_waiters seen{.streak_start = time_point{}, .has_met_others = true};
    handover release;
    static_cast<void>(release.begin(plan_for(seen, {.now = time_point{streak}}), seen));
    return release.hints_for({.node = 1}, true).streak_ms;
  };
  EXPECT_EQ(streak_sent_after(999ms), 999U);
  EXPECT_EQ(streak_sent_after(1s), 0U) << "or the next release would leave the lock free too";
}

TEST(a_handover, learns_from_the_replies_where_others_wait) {  // W10
  known_waiters seen{.has_met_others = true};
  handover release;
  static_cast<void>(release.begin(plan_for(seen), seen));
  EXPECT_EQ(seen.waiters_at, node_set{1});
  release.on_reply({.to = {.node = 1, .queue = queueing::wake_and_reserve}}, seen);
  release.on_reply({.to = {.node = 2, .queue = queueing::reserve}, .waiting = 3}, seen);
  EXPECT_EQ(seen.waiters_at, node_set{2});
}

}  // namespace
}  // namespace redlock::core
