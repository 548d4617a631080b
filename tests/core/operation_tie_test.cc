// operation: split votes of an acquire that does not wait (rule G7).

#include <gtest/gtest.h>

#include "core/conversation.h"

namespace redlock::core {
namespace {

constexpr operation_id middle{500, 0};

// After a round trip of 2 ms, nodes 0 and 1 refuse, and node 2 says yes and confirms the rollback.
void split(conversation& c, holder_id first, holder_id second) {
  c.pass(2ms);
  c.refuse_for(0, first);
  c.refuse_for(1, second);
  EXPECT_EQ(c.sent(verb::release), std::vector<node_id>{2}) << "the rollback does not wait (R1)";
  c.answer_all(answer::yes);
}

TEST(ASplitVote, IsRetriedInTokenOrder) {
  const auto pause_against = [](holder_id first, holder_id second) {
    conversation c(plain_config(), all_up(3), middle);
    c.acquire();
    split(c, first, second);
    const nanoseconds pause = c.wakes_at() - c.clock();
    c.pass(pause);
    c.answer_all(answer::yes);
    EXPECT_TRUE(c.held());
    return pause;
  };
  EXPECT_EQ(pause_against(800, 900), 2ms);
  EXPECT_EQ(pause_against(100, 900), 6ms);
  EXPECT_EQ(pause_against(100, 200), 10ms);
}

TEST(ASplitVote, IsRetriedFourTimesOrUpToMaxAttempts) {
  for (const auto& [limit, attempts] : {std::pair{0U, 5U}, {1U, 1U}, {2U, 2U}, {9U, 5U}}) {
    lock_config t = plain_config();
    t.max_attempts = limit;
    conversation c(t, all_up(3), middle);
    c.acquire();
    while (c.where() == lock_operation::state::acquiring) {
      split(c, 800, 900);
      if (c.where() == lock_operation::state::pausing) c.pass(c.wakes_at() - c.clock());
    }
    EXPECT_EQ(c.op().attempt(), attempts);
    EXPECT_EQ(c.op().error(), errc::held_by_other);
  }
}

TEST(ASplitVote, IsRetriedForAtMostFourNodeTimeouts) {
  const lock_config t = plain_config();
  conversation c(t, all_up(3), middle);
  c.acquire();
  while (c.where() == lock_operation::state::acquiring) {
    c.pass(43ms);
    split(c, 800, 900);
    if (c.where() == lock_operation::state::pausing) c.pass(c.wakes_at() - c.clock());
  }
  EXPECT_EQ(c.op().attempt(), 3U);
  EXPECT_LE(c.clock(), 4 * t.node_timeout);
}

TEST(ASplitVote, IsRetriedBeyondAWaitThatIsTooShortForThat) {
  lock_config t = plain_config();
  t.wait = 1ms;
  conversation c(t, all_up(3), middle);
  c.acquire();
  split(c, 800, 900);
  c.pass(4ms);
  c.answer_all(answer::yes);
  EXPECT_TRUE(c.held());
}

// The first attempt comes at the very end of the wait, which a tie-break would overrun.
TEST(ASplitVote, IsNotRetriedAfterAWaitInTheLocalQueue) {
  lock_config t = plain_config();
  t.wait = 10ms;
  conversation c(t, all_up(3), middle);
  c.queue();
  c.pass(9ms);
  c.reach_head();
  split(c, 800, 900);
  EXPECT_EQ(c.times(event::gave_up), 1);
  EXPECT_EQ(c.op().error(), errc::held_by_other);
}

// The lead's late reply shows that nobody waits any more, so the waiter knows of no others.
TEST(ASplitVote, IsNotRetriedAfterAWaitInTheLeadsQueue) {
  lock_config t = plain_config();
  t.wait = 10ms;
  t.fair = true;
  conversation c(t, led_by(0), middle);
  c.expect_others(node_set::first(1));
  c.acquire();
  ASSERT_EQ(c.sent(verb::join), std::vector<node_id>{0});
  c.pass(8ms);
  c.answer_waiting(0, answer::absent, 0);
  c.pass(1ms);
  split(c, 800, 900);
  EXPECT_EQ(c.times(event::gave_up), 1);
  EXPECT_EQ(c.op().error(), errc::held_by_other);
}

TEST(ARefusal, StandsAtOnceIfOneTokenIsOnAQuorum) {
  conversation c(plain_config());
  c.acquire();
  c.answer(2, answer::yes);
  c.refuse_for(0, 7);
  c.refuse_for(1, 7);
  EXPECT_EQ(c.emitted(), event::gave_up);
}

TEST(ARefusal, WaitsThreeRoundTripsForASilentNode) {
  conversation c(plain_config());
  c.acquire();
  c.pass(2ms);
  c.refuse_for(0, 7);
  c.refuse_for(1, 8);
  EXPECT_EQ(c.wakes_at(), 8ms);
  c.pass(6ms);
  EXPECT_EQ(c.emitted(), event::gave_up);
}

}  // namespace
}  // namespace redlock::core
