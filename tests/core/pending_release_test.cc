// pending_release: the release that one node owes an answer to (rules R1, R2, R4).

#include <gtest/gtest.h>

#include "core/safety/release_tracker.h"
#include "core/setting.h"
#include "core/words.h"

namespace redlock::core {
namespace {

using namespace std::chrono_literals;

// A pending_release whose keys may stand for 10 s, with attempt 1 owed and its release sent.
pending_release asked_once() {
  pending_release d;
  d.extend_key_expiry(at(10s));
  d.request(1, up);
  return d;
}

TEST(Debt, OwesNothingAtFirstAndNeedsNoTimer) {
  pending_release d;
  EXPECT_TRUE(d.is_finished());
  EXPECT_FALSE(d.is_pending(1));
  EXPECT_EQ(d.next_timer(), never);
  d.on_up();
  EXPECT_FALSE(d.on_timer(up, at(1h)));
}

TEST(Debt, SendsTheReleaseAtOnceBehindTheAcquire) {  // R1
  pending_release d = asked_once();
  EXPECT_TRUE(d.is_pending(1));
  EXPECT_FALSE(d.is_pending(2));
  EXPECT_TRUE(d.awaits_reply());
  EXPECT_FALSE(d.is_finished());
}

TEST(Debt, EndsWithDeletedAbsentOrForeign) {  // R4
  for (const answer a : {answer::yes, answer::absent, answer::foreign}) {
    pending_release d = asked_once();
    d.on_answer(1, a, up, node_timeout, at(1ms));
    EXPECT_TRUE(d.is_finished()) << word(a);
    EXPECT_FALSE(d.is_pending(1));
    EXPECT_EQ(d.next_timer(), never);
  }
}

TEST(Debt, AsksAgainAfterAnyOtherAnswer) {  // R2
  for (const answer a :
       {answer::refused, answer::guarded, answer::duplicate, answer::replica, answer::denied,
        answer::error, answer::timed_out, answer::unreachable, answer::unsent}) {
    pending_release d = asked_once();
    d.on_answer(1, a, up, node_timeout, at(1ms));
    EXPECT_FALSE(d.is_finished());
    EXPECT_FALSE(d.awaits_reply());
    EXPECT_EQ(d.next_timer(), at(51ms)) << word(a);
    EXPECT_FALSE(d.on_timer(up, at(50ms))) << "too early";
    EXPECT_TRUE(d.on_timer(up, at(51ms))) << word(a);
    EXPECT_FALSE(d.on_timer(up, at(51ms))) << "asked already";
  }
}

TEST(Debt, PausesOneTwoFourNodeTimeoutsUntilTheKeyMustHaveExpired) {  // R4
  pending_release d = asked_once();
  nanoseconds t = 0ns;
  nanoseconds step = node_timeout;
  int asked = 0;
  while (true) {
    d.on_answer(1, answer::error, up, node_timeout, at(t));
    if (t + step >= 10s) break;
    EXPECT_EQ(d.next_timer(), at(t + step));
    t += step;
    step *= 2;
    ASSERT_TRUE(d.on_timer(up, at(t)));
    ++asked;
  }
  EXPECT_EQ(asked, 7);  // 50 + 100 + … + 3200 ms
  EXPECT_EQ(d.next_timer(), at(10s));
  EXPECT_FALSE(d.on_timer(up, at(10s)));
  EXPECT_TRUE(d.is_finished());
  EXPECT_FALSE(d.is_pending(1));
}

TEST(Debt, IsOverWithTheKeyButTheNodeHasYetToAnswer) {  // R4
  pending_release d = asked_once();
  EXPECT_FALSE(d.on_timer(up, at(10s)));
  EXPECT_TRUE(d.is_finished());
  EXPECT_TRUE(d.awaits_reply());
  d.on_answer(1, answer::unreachable, up, node_timeout, at(11s));
  EXPECT_TRUE(d.is_finished());
  EXPECT_FALSE(d.awaits_reply());
}

TEST(Debt, DoublesNoFurtherThanItCanCount) {
  pending_release d;
  d.extend_key_expiry(never - 1h);
  d.request(1, up);
  nanoseconds t = 0ns;
  nanoseconds longest = 0ns;
  for (int i = 0; i < 300; ++i) {
    d.on_answer(1, answer::error, up, 30min, at(t));
    const nanoseconds pause = d.next_timer() - at(t);
    EXPECT_GE(pause, longest);
    longest = pause;
    t += pause;
    ASSERT_TRUE(d.on_timer(up, at(t)));
  }
  EXPECT_EQ(longest, 4096 * 30min);
}

TEST(Debt, BeginsTheNextAttemptWithShortPausesAgain) {
  pending_release d = asked_once();
  for (int i = 0; i < 3; ++i) {
    d.on_answer(1, answer::error, up, node_timeout, at(0s));
    EXPECT_TRUE(d.on_timer(up, at(1s)));
  }
  d.on_answer(1, answer::error, up, node_timeout, at(1s));
  d.request(2, up);
  d.on_answer(2, answer::error, up, node_timeout, at(2s));
  EXPECT_EQ(d.next_timer(), at(2s + 50ms));
}

TEST(Debt, StandsForAllAttemptsUpToTheLast) {  // R4
  pending_release d = asked_once();
  d.request(2, up);
  EXPECT_FALSE(d.is_pending(1)) << "the later release deletes the earlier key, too";
  EXPECT_TRUE(d.is_pending(2));
  d.on_answer(1, answer::yes, up, node_timeout, at(1ms));
  EXPECT_TRUE(d.awaits_reply()) << "an answer to the earlier one says nothing of the later";
  d.on_answer(2, answer::yes, up, node_timeout, at(1ms));
  EXPECT_TRUE(d.is_finished());
}

TEST(Debt, TakesNoAnswerForFinalWhileALostCommandMayStillBeExecuted) {  // R4, B29
  for (const answer a : {answer::yes, answer::absent, answer::foreign}) {
    pending_release d;
    d.extend_key_expiry(at(10s));
    d.on_command_lost(at(10s));
    d.request(1, up);
    d.on_answer(1, a, up, node_timeout, at(1ms));
    EXPECT_FALSE(d.is_finished()) << word(a);
    EXPECT_TRUE(d.on_timer(up, at(51ms)));
    d.on_answer(1, a, up, node_timeout, at(52ms));
    EXPECT_EQ(d.next_timer(), at(152ms));
  }
}

TEST(Debt, TakesAnAnswerForFinalAgainOnceTheLostCommandsKeyMustHaveExpired) {  // R4
  pending_release d;
  d.extend_key_expiry(at(10s));
  d.on_command_lost(at(10s));
  d.extend_key_expiry(at(30s));  // a later command, and its answer came
  d.request(1, up);
  d.on_answer(1, answer::absent, up, node_timeout, at(10s) - 1ns);
  EXPECT_FALSE(d.is_finished());
  EXPECT_TRUE(d.on_timer(up, at(11s)));
  d.on_answer(1, answer::absent, up, node_timeout, at(11s));
  EXPECT_TRUE(d.is_finished());
}

TEST(Debt, RemembersALostCommandFromItsLossOn) {  // R2: it may be executed only then
  pending_release d;
  d.extend_key_expiry(at(10s));
  d.on_command_lost(at(15s));
  d.request(1, down);
  EXPECT_EQ(d.next_timer(), at(15s));
  EXPECT_FALSE(d.on_timer(down, at(10s)));
  EXPECT_FALSE(d.is_finished());
  EXPECT_FALSE(d.on_timer(down, at(15s)));
  EXPECT_TRUE(d.is_finished());
}

TEST(Debt, WaitsForTheNodeToComeUp) {  // R2
  pending_release d;
  d.extend_key_expiry(at(10s));
  d.request(1, down);
  EXPECT_TRUE(d.is_pending(1));
  EXPECT_EQ(d.next_timer(), at(10s));
  d.on_up();
  EXPECT_LE(d.next_timer(), at(0s)) << "at once";
  EXPECT_TRUE(d.on_timer(up, at(1s)));
  EXPECT_FALSE(d.on_timer(up, at(1s))) << "asked already";
  d.on_answer(1, answer::yes, up, node_timeout, at(1s));
  EXPECT_TRUE(d.is_finished());
}

TEST(Debt, AsksAgainOnTheNextConnectionWhicheverNewsOfTheLossComesFirst) {  // R2
  {  // the reply, and then that the node is down
    pending_release d = asked_once();
    d.on_answer(1, answer::unreachable, up, node_timeout, at(1ms));
    EXPECT_FALSE(d.on_timer(down, at(51ms)));
    EXPECT_EQ(d.next_timer(), at(10s));
    d.on_up();
    EXPECT_TRUE(d.on_timer(up, at(60ms)));
  }
  {  // the other way round
    pending_release d = asked_once();
    d.on_answer(1, answer::unreachable, down, node_timeout, at(1ms));
    EXPECT_EQ(d.next_timer(), at(10s));
    d.on_up();
    EXPECT_TRUE(d.on_timer(up, at(60ms)));
  }
  {  // up again before the pause ends
    pending_release d = asked_once();
    d.on_answer(1, answer::unreachable, up, node_timeout, at(1ms));
    d.on_up();
    EXPECT_EQ(d.next_timer(), at(51ms)) << "it waits for its time, not for the node";
  }
}

TEST(Debt, ForgetsAtExpiryWithoutAConnection) {  // R2: the memory is bounded
  pending_release d;
  d.extend_key_expiry(at(10s));
  d.request(1, down);
  EXPECT_FALSE(d.on_timer(down, at(10s)));
  EXPECT_TRUE(d.is_finished());
  d.on_up();
  EXPECT_EQ(d.next_timer(), never);
}

TEST(Debt, IsDeafToAnswersThatItDidNotAskFor) {
  pending_release d = asked_once();
  d.on_answer(7, answer::yes, up, node_timeout, at(1ms));
  d.on_answer(0, answer::yes, up, node_timeout, at(1ms));
  EXPECT_TRUE(d.is_pending(1));
  EXPECT_TRUE(d.awaits_reply());
}

TEST(DebtDeathTest, EndsTheProcessForAnAttemptThatIsOwedTwice) {
  pending_release d = asked_once();
  EXPECT_DEATH(d.request(1, up), "");
}

}  // namespace
}  // namespace redlock::core
