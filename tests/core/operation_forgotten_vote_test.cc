// operation, when a node may have forgotten a vote that a rival still counts (rules G8, N9).

#include <gtest/gtest.h>

#include "core/conversation.h"

namespace redlock::core {
namespace {

using state = lock_operation::state;

lock_config slow_terms(nanoseconds wait = 0s) {
  lock_config t = one_attempt(plain_config());
  t.ttl = 60s;
  t.node_timeout = 20s;
  t.wait = wait;
  return t;
}

void answer_all_after(conversation& c, nanoseconds delay) {
  c.pass(delay);
  c.answer_all(answer::yes);
}

TEST(AnAttempt, IsGrantedAfterExactlyFiveSeconds) {
  conversation c(slow_terms());
  c.acquire();
  answer_all_after(c, 5s);
  EXPECT_EQ(c.where(), state::held);
}

TEST(AnAttempt, ThatWinsLaterIsRolledBackAndRepeatedWhateverItsLimits) {
  for (const nanoseconds wait : {0s, 1s, 60s}) {
    conversation c(slow_terms(wait));
    c.acquire();
    c.answer(0, answer::yes);
    c.skip(5s + 1ns);
    c.answer(1, answer::yes);
    ASSERT_EQ(c.where(), state::pausing);
    EXPECT_EQ(c.sent(verb::release).size(), 3U);
    c.answer(2, answer::yes);
    answer_all_after(c, 1ms);  // the releases
    answer_all_after(c, 1ms);
    ASSERT_EQ(c.where(), state::held);
    EXPECT_EQ(c.op().attempt(), 2U);
    EXPECT_GT(c.valid_until(), 64s);
  }
}

TEST(AnAttempt, IsRepeatedOnlyWithinTheNodeTimeout) {
  for (const bool adopts : {false, true}) {
    conversation c(slow_terms());
    adopts ? c.adopt(1) : c.acquire();
    for (int i = 0; i < 3; ++i) answer_all_after(c, 6s);
    c.pass(2s - 1ns);
    EXPECT_EQ(c.times(event::acquired) + c.times(event::gave_up), 0) << adopts;
    c.pass(1ns);
    EXPECT_EQ(c.times(event::gave_up), 1) << adopts;
    EXPECT_EQ(c.op().error(), errc::too_slow) << adopts;
  }
}

TEST(AnAdoption, ThatWinsAfterFiveSecondsNeedsAnotherRound) {
  conversation c(slow_terms());
  c.adopt(1);
  answer_all_after(c, 6s);
  ASSERT_EQ(c.where(), state::adopting);
  answer_all_after(c, 1ms);
  ASSERT_EQ(c.where(), state::held);
  EXPECT_GT(c.valid_until(), 65s);
}

// The tests cut node 0, so that the vote of node 1 decides.
class a_renewal : public testing::Test {
 protected:
  a_renewal() {
    c_.acquire();
    c_.answer_all(answer::yes);
  }

  bool succeeds() {
    const int before = c_.times(event::renewed);
    c_.renew();
    c_.answer_all(answer::yes);
    return c_.times(event::renewed) > before;
  }

  // A renewal succeeds while node 1 is away, which then returns without saying who it is.
  void miss_a_round() {
    c_.cut(1);
    ASSERT_TRUE(succeeds());
    c_.reconnect_unverified(1, 5s);
    ASSERT_EQ(c_.sent(verb::refill), std::vector<node_id>{1});
  }

  conversation c_{slow_terms()};
};

TEST_F(a_renewal, CountsAKeptKeyAtOnceOnANodeThatKeepsEvicting) {
  c_.cut(0);
  c_.losing = {1};
  for (int i = 0; i < 10; ++i) {
    EXPECT_TRUE(succeeds());
    c_.pass(30s);
  }
}

TEST_F(a_renewal, CountsAKeyThatSuchANodeHasLostFiveSecondsAfterItsRefill) {
  c_.losing = {1};
  c_.renew();
  c_.answer(1, answer::absent);
  c_.answer_all(answer::yes);
  c_.answer_all(answer::yes);  // the refill
  c_.cut(0);
  c_.pass(5s);
  EXPECT_FALSE(succeeds());
  c_.pass(100ms);
  EXPECT_TRUE(succeeds());
}

// The key may have expired, and a late refill may have brought it back after a rival's vote.
TEST_F(a_renewal, CountsNoKeyAsKeptWhoseConfirmationHasEnded) {
  c_.cut(1);
  for (int i = 0; i < 2; ++i) {
    c_.pass(40s);
    ASSERT_TRUE(succeeds());
  }
  c_.losing = {1};
  c_.cut(0);
  c_.connect(1);
  c_.answer_all(answer::yes);
  EXPECT_FALSE(succeeds());
  c_.losing = {};
  EXPECT_TRUE(succeeds());
}

TEST_F(a_renewal, CountsARestartedNodeOnlyIfItWasRequestedAfterThePause) {
  c_.cut(0);
  c_.restart(1, 5s);
  EXPECT_FALSE(succeeds());
  EXPECT_EQ(c_.op().votes().said(1), answer::guarded);
  c_.pass(5s - 1ns);
  c_.renew();
  answer_all_after(c_, 1s);
  EXPECT_EQ(c_.times(event::renewed), 0);
  EXPECT_TRUE(succeeds());
}

TEST_F(a_renewal, CountsAKeyAtOnceThatAnUnverifiedNodeHasKept) {
  c_.cut(0);
  c_.cut(1);
  c_.reconnect_unverified(1, 5s);
  EXPECT_TRUE(succeeds());
}

TEST_F(a_renewal, CountsAKeptKeyAlsoIfItsNodeHasMissedARound) {
  miss_a_round();
  EXPECT_TRUE(c_.sent()[0].options.extends_only);
  c_.answer(1, answer::yes);
  EXPECT_EQ(c_.op().nodes_held(), 3U);
  c_.cut(0);
  EXPECT_TRUE(succeeds());
}

TEST_F(a_renewal, CountsARefilledKeyOnlyAfterThePauseHoweverOftenItsNodeReconnects) {
  miss_a_round();
  c_.answer(1, answer::absent);
  ASSERT_EQ(c_.sent(verb::refill), std::vector<node_id>{1});
  EXPECT_FALSE(c_.sent()[0].options.extends_only);
  c_.answer(1, answer::yes);
  c_.cut(0);
  EXPECT_FALSE(succeeds());
  c_.cut(1);
  c_.reconnect_unverified(1, 5s);
  EXPECT_FALSE(succeeds());
  c_.pass(5s);
  EXPECT_TRUE(succeeds());
  c_.cut(1);
  c_.reconnect_unverified(1, 5s);
  EXPECT_TRUE(succeeds());
}

TEST_F(a_renewal, TakesNoKeyForKeptAfterARefillWhoseReplyWasLost) {
  c_.cut(1);
  c_.connect(1);  // not guarded, so N8 refills it
  ASSERT_EQ(c_.sent(verb::refill), std::vector<node_id>{1});
  c_.cut(1);
  c_.cut(0);
  c_.reconnect_unverified(1, 5s);
  EXPECT_FALSE(succeeds());
}

}  // namespace
}  // namespace redlock::core
