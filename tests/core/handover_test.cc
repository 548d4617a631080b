// Hand-overs by themselves. In the operation as a whole: operation_queue_test.cc.

#include "core/waiting/handover.h"

#include <gtest/gtest.h>

#include "core/conversation.h"

namespace redlock::core {
namespace {

handover_plan plan_for(const contention& seen, const release_facts& facts = {}) {
  return plan_handover(seen, led_by(1), facts);
}

TEST(AHandover, ReservesAllNodesOnlyForKnownWaiters) {  // W2
  const handover_plan alone = plan_for({});
  EXPECT_EQ(alone.waker, 1);
  EXPECT_EQ(alone.on_waker, queueing::call);
  EXPECT_EQ(alone.on_others, queueing::none);
  EXPECT_FALSE(alone.awaits_waker);
  EXPECT_EQ(plan_for({}, {.surveys = true}).on_others, queueing::look);
  const handover_plan contended = plan_for({.expects_others = true});
  EXPECT_EQ(contended.on_others, queueing::keep);
  EXPECT_TRUE(contended.awaits_waker);
}

TEST(AHandover, ReservesNothingAfterASecondOrForAToken) {  // W11
  const contention seen{.handed_since = time_point{}, .has_met_others = true};
  for (const release_facts facts : {release_facts{.now = time_point{1s}}, {.was_held = false}}) {
    EXPECT_EQ(plan_for(seen, facts).on_waker, queueing::free);
    EXPECT_EQ(plan_for(seen, facts).on_others, queueing::look);
  }
  EXPECT_EQ(plan_for(seen, {.now = time_point{999ms}}).on_waker, queueing::call);
}

TEST(AHandover, UsesNoQueueWithoutFairness) {
  const handover_plan plan = plan_for({.has_met_others = true}, {.is_fair = false});
  EXPECT_EQ(plan.waker, std::nullopt);
  EXPECT_EQ(plan.on_others, queueing::none);
}

TEST(AHandover, ServesAnotherQueueThatHadWaiters) {  // W10
  EXPECT_EQ(plan_for({.woken_by = 0}).waker, 0);
  EXPECT_EQ(plan_for({.waiters_at = {0, 2}, .woken_by = 0}).waker, 2);
}

TEST(AHandover, ReservesTheLockForAWaiterThatItOvertook) {  // W13
  const contention seen{.reserved = {1}, .was_refused_by_lead = true};
  EXPECT_TRUE(plan_for(seen).overtook);
  EXPECT_FALSE(plan_for(seen).suspects_stale_key);
  EXPECT_EQ(plan_for(seen).on_others, queueing::keep);
  EXPECT_FALSE(plan_for(seen, {.has_unused_wakeup = true}).overtook);
}

TEST(AHandover, SuspectsAStaleKeyOnlyWithAReason) {  // W3, W13
  EXPECT_FALSE(plan_for({}).suspects_stale_key);
  EXPECT_TRUE(plan_for({.was_refused_by_lead = true}).suspects_stale_key);
  EXPECT_TRUE(plan_for({}, {.now = time_point{200ms}}).suspects_stale_key);
  EXPECT_TRUE(plan_for({.has_met_others = true}).suspects_stale_key);
}

TEST(a_handover, wakes_one_waiter_however_often_the_release_is_sent) {  // W3
  contention seen{.has_met_others = true};
  handover release;
  EXPECT_EQ(release.begin(plan_for(seen), seen), node_set{1});
  EXPECT_EQ(release.hints_for({.node = 1}, false).queue, queueing::call);
  EXPECT_EQ(release.hints_for({.node = 2}, false).queue, queueing::keep);
  EXPECT_EQ(release.hints_for({.node = 1, .again = true}, false).queue, queueing::none);
}

TEST(a_handover, learns_from_the_replies_where_others_wait) {  // W10
  contention seen{.has_met_others = true};
  handover release;
  static_cast<void>(release.begin(plan_for(seen), seen));
  EXPECT_EQ(seen.waiters_at, node_set{1});
  release.on_reply({.to = {.node = 1, .queue = queueing::call}}, seen);
  release.on_reply({.to = {.node = 2, .queue = queueing::keep}, .waiting = 3}, seen);
  EXPECT_EQ(seen.waiters_at, node_set{2});
}

}  // namespace
}  // namespace redlock::core
