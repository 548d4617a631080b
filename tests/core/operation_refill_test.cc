// operation: refills, by which a node that missed the key gets it (rule N2).

#include <gtest/gtest.h>

#include "core/conversation.h"

namespace redlock::core {
namespace {

using state = lock_operation::state;

TEST(Operation, RefillsEachNodeOnceAfterASuccessAndNeverWhileItOwesAnAnswer) {  // N2
  lock_config t = plain_config(5);
  conversation c(t);
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(1, answer::refused);
  c.answer(2, answer::yes);
  c.answer(3, answer::yes);
  EXPECT_EQ(c.emitted(), event::acquired);
  EXPECT_EQ(c.sent(verb::refill), std::vector<node_id>{1}) << "node 4 has not answered yet";
  c.answer(1, answer::refused);
  EXPECT_TRUE(c.sent().empty()) << "once";
  c.answer(4, answer::error);
  EXPECT_EQ(c.sent(verb::refill), std::vector<node_id>{4});
  c.answer(4, answer::yes);
  EXPECT_EQ(c.op().nodes_held(), 4U);
  c.pass(40ms);  // before the first extra refill (N8)
  c.renew();
  c.answer(0, answer::yes);
  c.answer(1, answer::foreign);
  c.answer(2, answer::yes);
  EXPECT_TRUE(c.sent().empty()) << "not before the round has succeeded";
  c.answer(4, answer::yes);
  EXPECT_EQ(c.emitted(), event::renewed);
  EXPECT_EQ(c.sent(verb::refill), std::vector<node_id>{1});
}

TEST(Operation, RefillsANodeThatWasStillBusyWithAnEarlierAttempt) {  // N2
  lock_config t = plain_config();
  t.wait = wait_forever;
  conversation c(t);
  c.acquire();
  c.pass(100ms);  // nobody answers; the second attempt
  ASSERT_EQ(c.op().attempt(), 2U);
  for (const answer a : {answer::yes, answer::yes, answer::yes}) {
    c.answer(0, a);  // the first acquire, its release, the second acquire
    c.answer(1, a);
  }
  ASSERT_EQ(c.where(), state::held);
  EXPECT_TRUE(c.sent().empty());
  c.answer(2, answer::refused);
  EXPECT_EQ(c.sent(verb::refill), std::vector<node_id>{2});
}

TEST(Operation, RefillsANodeThatIsBackAlsoWhenSomethingElseWakesItFirst) {  // N2
  lock_config t = plain_config();
  t.renew_every = 300ms;
  conversation c(t);
  c.cut(2);
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  ASSERT_EQ(c.where(), state::held);
  c.connect_unnoticed(2);
  c.skip(10ms);
  c.wake();
  EXPECT_EQ(c.sent(verb::refill), std::vector<node_id>{2});
}

TEST(Operation, CountsAServerOnceThatIsKnownAsAnotherNodeByNow) {  // D1
  conversation c(plain_config());
  c.cut(1);
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(2, answer::yes);
  ASSERT_EQ(c.op().nodes_held(), 2U);
  c.become_duplicate(2);
  EXPECT_EQ(c.op().nodes_held(), 1U);
  EXPECT_EQ(c.where(), state::held) << "the server has the key";
}

TEST(Operation, CountsARefilledNodeFromTheNextRoundOn) {  // N2
  conversation c(plain_config());
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  c.answer(2, answer::refused);
  c.pass(100ms);
  c.renew();
  c.answer(2, answer::yes);  // the refill's answer, and no vote
  EXPECT_EQ(c.op().votes().yes().size(), 0U);
  c.answer(0, answer::yes);
  EXPECT_EQ(c.valid_until(), 988ms);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.emitted(), event::renewed);
}

TEST(Operation, CountsAsHoldingOnlyNodesWhoseKeyOutlivesTheValidity) {  // N2
  conversation c(plain_config());
  c.acquire();
  c.answer_all(answer::yes);
  EXPECT_EQ(c.op().nodes_held(), 3U);
  c.pass(100ms);
  c.renew();
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.op().nodes_held(), 2U);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.op().nodes_held(), 3U);
  c.release();
  EXPECT_EQ(c.op().nodes_held(), 0U);
}

TEST(Operation, RefillsNobodyForARoundThatFailed) {  // N2: the counterexample in safety.md
  conversation c(plain_config());
  c.acquire();
  for (node_id n = 0; n < 3; ++n) c.answer(n, answer::yes);
  c.renew();
  c.answer(0, answer::error);
  c.answer(1, answer::error);
  EXPECT_EQ(c.emitted(), event::renew_failed);
  c.answer(2, answer::absent);
  EXPECT_EQ(c.where(), state::held);
  EXPECT_TRUE(c.sent().empty());
}

TEST(Operation, RefillsWhomTheLastSuccessMissedAlsoAfterARoundThatFailed) {  // N2
  conversation c(plain_config());
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);  // node 2 owes an answer
  c.renew();
  c.answer(2, answer::refused);
  EXPECT_EQ(c.sent(verb::renew), std::vector<node_id>{2}) << "now that it has answered";
  EXPECT_TRUE(c.sent(verb::refill).empty()) << "not within the round";
  c.answer(0, answer::error);
  c.answer(1, answer::error);
  EXPECT_EQ(c.emitted(), event::renew_failed);
  EXPECT_TRUE(c.sent().empty()) << "not behind the renewal that it has not answered";
  c.answer(2, answer::absent);
  ASSERT_EQ(c.sent().size(), 1U);
  EXPECT_EQ(c.sent()[0].what, verb::refill);
  c.answer(2, answer::refused);
  EXPECT_TRUE(c.sent().empty()) << "once per success";
}

TEST(Operation, RefillsANodeThatComesUpAfterARoundForWhichTooFewWereUp) {  // N2
  conversation c(plain_config(4), node_availability{node_set::first(3), {}, {}});
  c.acquire();
  for (node_id n = 0; n < 3; ++n) c.answer(n, answer::yes);
  c.cut(2);
  c.renew();
  c.answer(0, answer::yes);
  EXPECT_EQ(c.emitted(), event::renew_failed);
  c.connect(3);
  ASSERT_EQ(c.sent().size(), 1U);
  EXPECT_EQ(c.sent()[0].what, verb::refill);
  EXPECT_EQ(c.sent()[0].node, 3);
}

TEST(Operation, SendsNoRefillThatWaitedPastTheNextSuccess) {  // R3
  conversation c(plain_config());
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  c.answer(2, answer::refused);
  const command refill = c.sent()[0];
  ASSERT_EQ(refill.what, verb::refill);
  c.renew();
  EXPECT_TRUE(c.op().wants(refill, c.now()));
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.emitted(), event::renewed);
  EXPECT_FALSE(c.op().wants(refill, c.now()));
}

TEST(Operation, CountsARefilledNodeFromTheSuccessBeforeItNotFromItsReply) {  // N2
  conversation c(plain_config());
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  c.answer(2, answer::refused);
  c.skip(333ms);
  c.renew();
  c.answer(2, answer::yes);  // the refill, which may have been executed 333 ms ago
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.emitted(), event::renewed);
  EXPECT_EQ(c.op().nodes_held(), 2U);
}

TEST(Operation, SendsNoRefillThatWaitedPastTheLeasesEnd) {  // N2, R5
  conversation c(plain_config());
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  c.answer(2, answer::refused);
  const command refill = c.sent()[0];
  ASSERT_EQ(refill.what, verb::refill);
  EXPECT_TRUE(c.op().wants(refill, c.now()));
  EXPECT_FALSE(c.op().wants(refill, c.now() + 988ms));
  c.release();
  EXPECT_FALSE(c.op().wants(refill, c.now()));
}

TEST(Operation, DoesNotTakeOneDeletedKeyForTheLastAfterARefillWasLost) {  // R4
  conversation c(plain_config());
  c.acquire();
  for (node_id n = 0; n < 3; ++n) c.answer(n, answer::yes);
  c.cut(2);  // the key stays there
  c.renew();
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  c.connect(2);
  ASSERT_EQ(c.sent(verb::refill).size(), 1U);
  c.cut(2);  // the refill may be executed yet
  c.release();
  c.connect(2);
  for (node_id n = 0; n < 3; ++n) c.answer(n, answer::yes);
  EXPECT_EQ(c.where(), state::ended);
  EXPECT_FALSE(c.op().finished()) << "what was deleted may have been the older key";
  c.pass(c.wakes_at() - c.clock());
  EXPECT_EQ(c.sent(verb::release).size(), 1U);
}

// Granted by nodes 0 and 1; node 2 has refused the acquire and the first refill.
void win_two_to_one(conversation& c) {
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  c.answer(2, answer::refused);
  c.answer(2, answer::refused);
}

TEST(Operation, RepeatsARefusedRefillAfterDoublingPausesForTheRemainingTime) {  // N8
  conversation c(plain_config());
  win_two_to_one(c);
  for (const auto pause : {50ms, 100ms, 200ms}) {
    EXPECT_EQ(c.wakes_at(), c.clock() + pause);
    c.pass(pause);
    ASSERT_EQ(c.sent(verb::refill), std::vector<node_id>{2});
    EXPECT_LE(c.clock() + c.sent()[0].ttl, 1000ms);
    c.pass(70ms);  // the round trip
    c.answer(2, pause < 200ms ? answer::refused : answer::yes);
  }
  EXPECT_EQ(c.op().nodes_held(), 3U);
  EXPECT_EQ(c.wakes_at(), c.valid_until());
}

TEST(Operation, RepeatsNoRefillWhileTheNodeIsGuarded) {  // N8
  conversation c(plain_config());
  win_two_to_one(c);
  c.guard(2);
  c.pass(300ms);
  EXPECT_TRUE(c.unanswered(2).empty());
  c.trust(2);
  ASSERT_EQ(c.sent(verb::refill), std::vector<node_id>{2});
  const command queued = c.sent()[0];
  c.guard(2);
  EXPECT_FALSE(c.op().wants(queued, c.now()));
}

TEST(Operation, RepeatsNoRefillAfterARoundThatFailed) {  // N8
  conversation c(plain_config());
  win_two_to_one(c);
  c.renew();
  c.answer_all(answer::error);
  c.pass(500ms);
  EXPECT_TRUE(c.unanswered(2).empty());
}

TEST(Operation, RefillsAMinorityThatComesBackButNoMajority) {  // N8
  conversation c(plain_config());
  c.acquire();
  c.answer_all(answer::yes);
  c.cut(0);
  c.connect(0);
  ASSERT_EQ(c.sent(verb::refill), std::vector<node_id>{0});
  c.answer(0, answer::yes);
  for (const node_id n : node_set{1, 2}) c.cut(n);
  for (const node_id n : node_set{1, 2}) c.connect(n);
  c.pass(500ms);
  EXPECT_TRUE(c.unanswered(1).empty() && c.unanswered(2).empty());
}

}  // namespace
}  // namespace redlock::core
