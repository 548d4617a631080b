// operation, to the end: release, and what is remembered of it (rules R, N5).

#include <gtest/gtest.h>

#include "core/conversation.h"

namespace redlock::core {
namespace {

using state = lock_operation::state;

TEST(Operation, TellsEveryNodeOfItsReleaseEvenWhereNothingWasSet) {  // R4, B63
  conversation c(plain_config(5), {.up = node_set::first(3), .connecting = {}, .denied = {}});
  c.acquire();
  c.answer_all(answer::yes);
  c.connect(4);
  c.answer(4, answer::error);  // the refill
  c.release();
  EXPECT_EQ(c.sent(verb::release), (std::vector<node_id>{0, 1, 2, 4}));
  c.answer(0, answer::error);
  c.answer(1, answer::yes);
  c.answer(2, answer::absent);
  EXPECT_EQ(c.emitted(), event::none);
  c.answer(4, answer::foreign);
  EXPECT_EQ(c.emitted(), event::released);
}

TEST(Operation, IsNotReleasedByAnswersToTheReleaseOfAnEarlierAttempt) {  // R4, G5
  lock_config t = plain_config();
  t.wait = wait_forever;
  conversation c(t);
  c.acquire();
  c.pass(100ms);  // nobody answers; the second attempt
  ASSERT_EQ(c.op().attempt(), 2U);
  for (const node_id n : {node_id{0}, node_id{1}}) {
    c.answer(n, answer::yes);    // the first acquire
    c.answer(n, answer::error);  // its release, which is sent again
    c.answer(n, answer::yes);    // the second acquire
  }
  ASSERT_EQ(c.where(), state::held);
  c.pass(60ms);
  ASSERT_EQ(c.unanswered(0).size(), 1U);
  c.release();
  c.answer(0, answer::absent);
  c.answer(1, answer::absent);
  EXPECT_EQ(c.where(), state::releasing);
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.emitted(), event::released);
}

TEST(Operation, IsReleasedWhereverARenewalFoundItsKey) {  // D1, R1
  // The acquire reached that server as another node.
  conversation c(plain_config());
  c.block(1);
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(2, answer::yes);
  c.become_duplicate(2);
  c.renew();
  c.write(1);  // the acquire is not wanted any more
  ASSERT_EQ(c.sent(verb::renew), std::vector<node_id>{1});
  c.answer_all(answer::yes);
  ASSERT_EQ(c.where(), state::held);
  c.pass(990ms);
  ASSERT_EQ(c.where(), state::lost);
  c.signalled();
  EXPECT_EQ(c.sent(verb::release), (std::vector<node_id>{0, 1}));
}

TEST(Operation, OwesAReleaseForAsLongAsAKeyThatWasSetLateMayStand) {  // R2
  conversation c(plain_config());
  c.acquire();
  c.answer(1, answer::refused);
  c.answer(2, answer::refused);
  ASSERT_EQ(c.sent(verb::release), std::vector<node_id>{0});
  c.skip(500ms);
  c.answer(0, answer::yes);  // perhaps executed just now
  c.pass(900ms);
  EXPECT_FALSE(c.op().finished());
}

TEST(Operation, AsksNodesThatNeverHadTheKeyToo) {  // R4: q answers, whoever gives them
  conversation c(plain_config(), {.up = node_set::first(2), .connecting = {}, .denied = {}});
  c.acquire();
  c.answer_all(answer::yes);
  c.renew();
  c.connect(2);  // in time for the release, and for nothing before it
  c.release();
  EXPECT_EQ(c.sent(verb::release), (std::vector<node_id>{0, 1, 2}));
  c.answer_all(answer::yes);  // the renewal, and two of the releases
  EXPECT_TRUE(c.op().finished());
}

TEST(Operation, ResendsAtOnceAReleaseThatWasLostWhileItsMasterWasLookedUp) {  // R2
  conversation c = held(plain_config());
  c.release();
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  c.set_reach({.up = {0, 1}, .connecting = {2}});
  c.answer(2, answer::unreachable);
  c.connect(2);
  EXPECT_EQ(c.sent(verb::release), (std::vector<node_id>{2}));
}

TEST(Operation, EndsItsReleaseAfterOneNodeTimeoutAndGoesOnInTheBackground) {  // R4, B50, B62
  lock_config t = plain_config();
  t.renew_every = 333ms;
  conversation c = held(t);
  c.pass(400ms);  // a renewal is in flight, and no node answers
  c.release();
  EXPECT_EQ(c.wakes_at(), c.clock() + 50ms);
  c.pass(50ms);
  EXPECT_EQ(c.emitted(), event::unconfirmed);
  EXPECT_FALSE(c.op().finished());
  c.answer_all(answer::yes);
  EXPECT_TRUE(c.op().finished());
}

TEST(Operation, EndsItsReleaseAtOnceIfNoQuorumCanBeAsked) {
  conversation c = held(plain_config());
  c.cut(0);
  c.cut(1);
  c.release();
  EXPECT_EQ(c.emitted(), event::unconfirmed);
  c.connect(0);
  c.connect(1);
  c.answer_all(answer::yes);
  EXPECT_TRUE(c.op().finished());
}

TEST(Operation, ForgetsEverythingOnceItsKeysMustHaveExpired) {  // R2: with no node ever back
  conversation c = held(plain_config());
  for (node_id n = 0; n < 3; ++n) c.cut(n);
  c.release();
  EXPECT_FALSE(c.op().finished());
  // Executed within 50 ms, and then it lives for 1000 + 12.
  c.pass(1062ms - c.clock() - 1ns);
  EXPECT_FALSE(c.op().finished());
  c.pass(1ns);
  EXPECT_TRUE(c.op().finished());
  EXPECT_EQ(c.op().next_timer(), never);
}

TEST(Operation,
     RemembersACommandThatWasLostLateFromItsLossOn) {  // R2, R4: nobody knows when it runs
  conversation c(plain_config());
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  c.pass(900ms);
  c.cut(2);  // with the acquire on it
  c.release();
  c.answer_all(answer::yes);
  EXPECT_EQ(c.wakes_at(), 900ms + 1062ms);
}

TEST(Operation, DoesNotTakeOneDeletedKeyForTwo) {  // R4: a lost acquire, and the refill after it
  conversation c(plain_config());
  c.acquire();
  c.answer(0, answer::yes);
  c.cut(2);  // its acquire may yet be executed
  c.answer(1, answer::yes);
  c.connect(2);
  EXPECT_EQ(c.sent(verb::refill), std::vector<node_id>{2});
  c.answer(2, answer::yes);
  c.release();
  c.answer_all(answer::yes);
  EXPECT_FALSE(c.op().finished()) << "the acquire may come after the release of the refilled key";
  c.pass(50ms);
  EXPECT_EQ(c.sent(verb::release), std::vector<node_id>{2});
  c.answer(2, answer::yes);
  while (!c.op().finished()) {
    c.pass(c.wakes_at() - c.clock());
    c.answer_all(answer::absent);
  }
  EXPECT_EQ(c.clock(), 1062ms) << "when the last key must have expired";
}

TEST(Operation, GivesItsKeysTheirTimeEvenIfItsDeadlineWasNear) {  // R2: cut short by the wait's end
  lock_config t = plain_config();
  t.wait = 60ms;
  conversation c(t);
  c.acquire();
  c.answer_all(answer::refused);
  c.answer_all(answer::foreign);
  c.pass(60ms);
  EXPECT_EQ(c.op().attempt(), 2U);
  EXPECT_EQ(c.times(event::gave_up), 1);
  EXPECT_EQ(c.wakes_at(), c.op().attempt_start() - time_point{} + 50ms + 1012ms);
}

TEST(Operation, AsksNobodyWhenNoAnswerCouldHelp) {  // G4
  lock_config t = plain_config();
  t.wait = 1s;
  conversation c(t, {.up = node_set::first(1), .connecting = {}, .denied = {}});
  c.acquire();
  EXPECT_EQ(c.where(), state::pausing);
  EXPECT_TRUE(c.sent().empty());
  c.connect(1);
  c.pass(50ms);
  EXPECT_EQ(c.where(), state::acquiring);
  c.answer_all(answer::yes);
  EXPECT_EQ(c.where(), state::held);
  c.cut(0);
  c.renew();
  EXPECT_EQ(c.emitted(), event::renew_failed);
  EXPECT_TRUE(c.sent().empty());
}

TEST(Operation, SaysTheLossBeforeAnyReleaseWhoeverSeesItFirst) {  // N5, R5, C4
  conversation c = held(plain_config());
  c.skip(988ms);
  c.expired();
  EXPECT_EQ(c.emitted(), event::lost);
  EXPECT_TRUE(c.sent().empty());
  c.wake();
  EXPECT_EQ(c.emitted(), event::none) << "once";
  c.release();  // what an owner that was told may do instead of signalled
  EXPECT_EQ(c.sent(verb::release).size(), 3U);
  c.signalled();
  EXPECT_TRUE(c.sent().empty());
}

TEST(Operation, ReleasesAKeyThatWasSetMoreThanATtlLate) {  // R2
  conversation c(plain_config());
  c.acquire();
  c.pass(1h);
  ASSERT_TRUE(c.op().finished());
  c.answer(0, answer::yes);
  EXPECT_FALSE(c.op().finished());
  c.answer(0, answer::unsent);  // the release, which seemed unnecessary when it was due
  c.pass(plain_config().node_timeout);
  EXPECT_EQ(c.sent(verb::release).size(), 1U);
  c.answer(0, answer::yes);
  EXPECT_TRUE(c.op().finished());
}

TEST(Operation, ReleasesSuchAKeyAlthoughItsVoteWasVoided) {  // R2, D4, V5
  for (const answer voided : {answer::guarded, answer::error}) {
    conversation c(plain_config());
    c.acquire();
    c.pass(1h);
    c.answer(0, voided);
    c.answer(0, answer::unsent);
    c.pass(plain_config().node_timeout);
    EXPECT_EQ(c.sent(verb::release).size(), 1U) << static_cast<int>(voided);
  }
}

}  // namespace
}  // namespace redlock::core
