// operation, across handles: a token that is detached, adopted, taken back.

#include <gtest/gtest.h>

#include "core/conversation.h"

namespace redlock::core {
namespace {

using state = lock_operation::state;

conversation adopting(const lock_config& t, attempt_id k = 1) {
  conversation c(t);
  c.adopt(k);
  EXPECT_EQ(c.where(), state::adopting);
  return c;
}

// Nothing is sent for any reason, however much time passes and whatever nodes come and go.
void expect_silence(conversation& c) {
  for (int i = 0; i < 10; ++i) {
    c.pass(1s);
    EXPECT_TRUE(c.sent().empty());
    c.set_reach(node_availability{});
    c.set_reach(all_up(3));
    EXPECT_TRUE(c.sent().empty());
  }
}

TEST(AdoptingAnOperation, AsksEveryNodeOnceToRenewUnderThatToken) {  // N1
  conversation c = adopting(plain_config(5), 7);
  EXPECT_EQ(c.sent(verb::renew), (std::vector<node_id>{0, 1, 2, 3, 4}));
  for (const command& sent : c.sent()) EXPECT_EQ(sent.attempt, 7U);
}

TEST(AdoptingAnOperation, HoldsAtTheQuorumAndCountsFromTheStartOfTheRound) {  // G2, G3, G4
  conversation c(plain_config());
  c.skip(100ms);
  c.adopt(1);
  c.pass(20ms);
  c.answer(1, answer::yes);
  EXPECT_FALSE(c.held());
  c.answer(0, answer::yes);
  EXPECT_TRUE(c.held());
  EXPECT_EQ(c.emitted(), event::acquired);
  EXPECT_EQ(c.valid_until(), 100ms + 1000ms - 12ms);
}

TEST(AdoptingAnOperation, GivesUpWhatLeavesTooLittle) {  // G3
  lock_config t = plain_config();
  t.min_validity = 960ms;
  conversation c(t);
  c.adopt(7);
  c.skip(40ms);
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().error(), errc::too_slow);
}

TEST(AdoptingAnOperation, TakesNothingButAYesForAYes) {  // G5
  for (const answer no : {answer::refused, answer::absent, answer::foreign, answer::error,
                          answer::replica, answer::denied, answer::unreachable}) {
    conversation c = adopting(plain_config());
    c.answer(0, answer::yes);
    c.answer(1, no);
    c.answer(2, no);
    EXPECT_EQ(c.where(), state::ended) << word(no);
    EXPECT_EQ(c.emitted(), event::gave_up);
  }
}

TEST(AdoptingAnOperation, NeverTakesBackWhatItMayHaveExtendedHoweverItFails) {  // N3, not R1
  const auto fail_by = [](auto fail) {
    conversation c = adopting(plain_config());
    c.answer(0, answer::yes);
    fail(c);
    EXPECT_EQ(c.where(), state::ended);
    EXPECT_TRUE(c.op().finished());
    EXPECT_TRUE(c.sent(verb::release).empty());
    expect_silence(c);
  };
  fail_by([](conversation& c) { c.answer(1, answer::foreign), c.answer(2, answer::absent); });
  fail_by([](conversation& c) { c.answer(1, answer::error), c.answer(2, answer::error); });
  fail_by([](conversation& c) { c.cut(1), c.cut(2); });
  fail_by([](conversation& c) { c.pass(50ms); });
  fail_by([](conversation& c) { c.cancel(); });
  fail_by([](conversation& c) { c.stand_still(2s), c.answer(1, answer::yes); });
}

TEST(AdoptingAnOperation, SaysLostWhereARenewalWouldBeALoss) {  // N3
  conversation c = adopting(plain_config());
  c.answer(0, answer::absent);
  c.answer(1, answer::foreign);
  EXPECT_EQ(c.op().error(), errc::lost);
}

TEST(AdoptingAnOperation, SaysLostWithoutATimeoutIfRepliesToAnOverdueRoundShowIt) {  // G8, N3
  lock_config t = plain_config();
  t.attempt_limit = 10ms;
  conversation c = adopting(t);
  c.skip(20ms);
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  c.answer(0, answer::absent);
  c.answer(1, answer::yes);
  c.answer(2, answer::absent);
  c.answer_all(answer::absent);
  EXPECT_EQ(c.where(), state::ended);
  EXPECT_EQ(c.op().error(), errc::lost);
}

TEST(ADelayedRelease, SaysLostWithoutATimeoutIfRepliesToAnEarlierRenewalShowIt) {  // N3, R6
  conversation c = held(plain_config());
  c.renew();
  c.answer(0, answer::absent);
  c.release_after(1000ms);
  c.answer(1, answer::absent);
  c.answer(2, answer::yes);
  c.answer_all(answer::absent);
  EXPECT_EQ(c.times(event::unconfirmed), 1);
  EXPECT_EQ(c.op().error(), errc::lost);
}

TEST(AdoptingAnOperation, SaysNoQuorumWhereItCannotTell) {
  conversation c = adopting(plain_config());
  c.answer(0, answer::absent);
  c.answer(1, answer::yes);
  c.cut(2);
  EXPECT_EQ(c.op().error(), errc::no_quorum);
}

TEST(AdoptingAnOperation, MakesNoAttemptUnderTheTokenWhateverTheWait) {  // T1
  lock_config t = plain_config();
  t.wait = wait_forever;
  conversation c = adopting(t);
  c.answer_all(answer::error);
  EXPECT_EQ(c.where(), state::ended);
  expect_silence(c);
}

TEST(AdoptingAnOperation, WaitsForFirstContactBeforeItsClockStarts) {  // G2
  conversation c(plain_config(), {.up = {}, .connecting = node_set::first(3), .denied = {}});
  c.adopt(1);
  EXPECT_EQ(c.where(), state::contacting);
  c.pass(300ms);
  c.connect(0);
  c.connect(1);
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.valid_until(), 300ms + 988ms);
}

TEST(AnAdoptedOperation, IsRenewedLostAndReleasedLikeAnyOther) {  // N1, N3, N5, R4
  lock_config t = plain_config();
  t.renew_every = 300ms;
  conversation c = adopting(t, 4);
  c.answer_all(answer::yes);
  c.pass(300ms);
  ASSERT_FALSE(c.unanswered(0).empty());
  EXPECT_EQ(c.unanswered(0).front().attempt, 4U);
  c.answer_all(answer::absent);
  EXPECT_EQ(c.where(), state::lost);
  c.signalled();
  EXPECT_TRUE(c.sent().empty());
  c.release();
  EXPECT_EQ(c.sent(verb::release), (std::vector<node_id>{0, 1, 2}));
}

TEST(AnAdoptedOperation, RemembersAReleaseForAsLongAsAnyClientsKeyMayStand) {  // R2, D6
  lock_config t = plain_config();
  t.max_ttl = 60s;
  conversation c(t, {.up = node_set::first(2), .connecting = {}, .denied = {}});
  c.adopt(1);
  c.answer_all(answer::yes);
  c.release();
  c.answer_all(answer::yes);
  EXPECT_EQ(c.where(), state::ended);
  c.pass(59s);
  EXPECT_FALSE(c.op().finished());
  c.pass(5s);
  EXPECT_TRUE(c.op().finished());
}

TEST(ADetachedOperation, IsOverAtOnceAndSendsNothing) {
  lock_config t = plain_config();
  t.renew_every = 300ms;
  conversation c(t);
  c.acquire();
  c.answer_all(answer::yes);
  c.detach();
  EXPECT_EQ(c.where(), state::ended);
  EXPECT_TRUE(c.op().finished());
  EXPECT_EQ(c.times(event::lost) + c.times(event::released), 0);
  expect_silence(c);
}

TEST(ADetachedOperation, WritesNoRenewalAndNoRefillThatStillWaits) {  // R5
  conversation c(plain_config());
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  for (const node_id n : node_set::first(3)) c.block(n);
  c.answer(2, answer::error);  // the refill follows
  c.renew();
  ASSERT_EQ(c.unanswered(0).size(), 1U);
  ASSERT_EQ(c.unanswered(2).size(), 1U);
  c.detach();
  for (const node_id n : {node_id{0}, node_id{1}, node_id{2}}) {
    c.write(n);
    EXPECT_TRUE(c.unanswered(n).empty());
  }
}

TEST(ADetachedOperation,
     ThatFoundItselfLostMeanwhileReleasesNothing) {  // its token may be held again
  conversation c(plain_config());
  c.acquire();
  c.answer_all(answer::yes);
  c.pass(1s);
  ASSERT_EQ(c.where(), state::lost);
  c.detach();
  EXPECT_TRUE(c.op().finished());
  expect_silence(c);
}

TEST(TakingATokenBack, EndsAtAQuorumOfAnswersWhateverTheyAre) {  // R4
  conversation c(plain_config(5));
  c.release_by_token(9);
  EXPECT_EQ(c.sent(verb::release).size(), 5U);
  c.answer(3, answer::absent);
  c.answer(4, answer::foreign);
  EXPECT_EQ(c.emitted(), event::none);
  c.answer(0, answer::yes);
  EXPECT_EQ(c.emitted(), event::released);
}

TEST(TakingATokenBack, IsUnconfirmedAfterOneTimeOutAndGoesOnBehind) {  // R2, R4
  conversation c(plain_config());
  c.release_by_token(1);
  c.answer(0, answer::yes);
  c.pass(50ms);
  EXPECT_EQ(c.emitted(), event::unconfirmed);
  c.cut(1);
  c.connect(1);
  EXPECT_EQ(c.sent(verb::release), std::vector<node_id>{1});
}

// Another client may have written the same value again by the time that a release comes twice.
TEST(TakingAValueBack, ThatIsNoTokenOfOursAlsoReachesANodeThatAQuorumDidNotNeed) {
  node_view some = all_up(3);
  some.up.erase(2);
  some.connecting.insert(2);
  conversation c(plain_config(3), some);
  c.block(2);
  c.release_by_value();
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.emitted(), event::released);
  c.write(2);
  EXPECT_EQ(c.unanswered(2).size(), 1);
}

TEST(TakingAValueBack, ThatIsNoTokenOfOursTellsEachNodeOnceAndWithinTheRound) {  // R2
  node_view some = all_up(5);
  some.up.erase(3);
  some.up.erase(4);
  some.connecting.insert(4);
  conversation c(plain_config(5), some);
  c.release_by_value();
  EXPECT_EQ(c.sent(verb::release), (std::vector<node_id>{0, 1, 2, 4}));
  c.answer(0, answer::yes);
  c.answer(1, answer::error);
  c.cut(2);
  c.pass(50ms);
  EXPECT_EQ(c.emitted(), event::unconfirmed);
  c.write(4);
  EXPECT_TRUE(c.unanswered(4).empty()) << "written after the round";
  c.connect(2);
  c.connect(3);
  c.pass(10s);
  EXPECT_TRUE(c.sent().empty());
  EXPECT_TRUE(c.op().finished());
}

}  // namespace
}  // namespace redlock::core
