// operation: the number of a grant, which a quorum has to accept (rules F1 to F3).

#include <gtest/gtest.h>

#include "core/conversation.h"

namespace redlock::core {
namespace {

lock_config fenced_terms(std::size_t nodes = 3) {
  lock_config t = plain_config(nodes);
  t.fenced = true;
  return t;
}

TEST(FencedOperation, IsGrantedInOneRoundWhereTheNodesGiveTheSameNumber) {  // F2
  conversation c(fenced_terms());
  c.acquire();
  c.accept(0, 100);
  EXPECT_EQ(c.emitted(), event::none);
  c.accept(1, 100);
  EXPECT_EQ(c.emitted(), event::acquired);
  EXPECT_EQ(c.op().fence(), 100U);
}

TEST(FencedOperation, IsGrantedOnceAQuorumHasAcceptedTheGreatestNumber) {  // F2
  conversation c(fenced_terms(5));
  c.acquire();
  c.accept(0, 100);
  c.accept(1, 102);
  EXPECT_TRUE(c.sent().empty()) << "there may be no quorum";
  c.accept(2, 101);
  EXPECT_EQ(c.emitted(), event::none);
  ASSERT_EQ(c.sent(verb::raise), (std::vector<node_id>{0, 2}));
  EXPECT_EQ(c.sent()[0].fence, 102U);
  c.accept(0, 102);
  EXPECT_EQ(c.emitted(), event::none);
  c.accept(3, 102);  // as good as one that was raised
  EXPECT_EQ(c.emitted(), event::acquired);
  EXPECT_EQ(c.op().fence(), 102U);
}

TEST(FencedOperation, RaisesAFenceWhoseHintWasOverASecondBehindTheServers) {  // F1
  constexpr std::uint64_t hint = 50'000'000;
  for (const std::uint64_t behind : {1'000'000U, 1'000'001U}) {
    conversation c(fenced_terms());
    c.acquire();
    c.send_hint(hint);
    c.pass(3ms);
    c.accept(0, hint, 2 * hint);  // Nothing has contradicted this server yet.
    c.accept(1, hint, hint + behind + 3'000);
    if (behind > 1'000'000) {
      ASSERT_EQ(c.sent(verb::raise), (std::vector<node_id>{0, 1}));
      c.accept(0, hint + behind);
      c.accept(1, hint + behind);
    }
    EXPECT_EQ(c.emitted(), event::acquired);
    EXPECT_EQ(c.op().fence(), behind > 1'000'000 ? hint + behind : hint);
  }
}

TEST(FencedOperation, FollowsANumberThatGrowsMeanwhile) {  // F2
  conversation c(fenced_terms());
  c.acquire();
  c.accept(0, 100);
  c.accept(1, 101);
  EXPECT_EQ(c.sent(verb::raise), std::vector<node_id>{0});
  c.accept(2, 103);
  EXPECT_EQ(c.sent(verb::raise), std::vector<node_id>{1}) << "node 0 has yet to answer";
  c.accept(0, 101);
  EXPECT_EQ(c.sent(verb::raise), std::vector<node_id>{0});
  c.accept(1, 103);
  EXPECT_EQ(c.emitted(), event::acquired);
  EXPECT_EQ(c.op().fence(), 103U);
}

TEST(FencedOperation, CountsNoNodeThatDidNotTakeTheNumber) {  // F2
  for (const answer a : {answer::absent, answer::foreign, answer::error}) {
    conversation c(one_attempt(fenced_terms()));
    c.acquire();
    c.accept(0, 100);
    c.accept(1, 101);
    c.answer(0, a);
    EXPECT_EQ(c.emitted(), event::none) << "node 2 may still say yes";
    c.answer(2, answer::refused);
    EXPECT_EQ(c.emitted(), event::gave_up);
    EXPECT_EQ(c.sent(verb::release), (std::vector<node_id>{0, 1})) << "R1";
  }
}

TEST(FencedOperation, FailsWhenItsNumberIsNotAcceptedInTime) {  // F2, G4
  conversation c(fenced_terms());
  c.acquire();
  c.accept(0, 100);
  c.accept(1, 101);
  c.pass(49ms);
  EXPECT_EQ(c.where(), lock_operation::state::acquiring);
  c.pass(1ms);
  EXPECT_EQ(c.times(event::gave_up), 1);
  EXPECT_EQ(c.op().error(), errc::no_quorum);
}

TEST(FencedOperation, KeepsItsNumberAndGivesItToWhoeverLacksIt) {  // F2, F3, N2
  conversation c(fenced_terms());
  c.acquire();
  c.accept(0, 100);
  c.accept(1, 100);
  c.accept(2, 90);
  ASSERT_EQ(c.sent(verb::refill), std::vector<node_id>{2}) << "it has the key, and not the number";
  EXPECT_EQ(c.sent()[0].fence, 100U);
  c.accept(2, 100);
  c.renew();
  ASSERT_EQ(c.sent(verb::renew).size(), 3U);
  for (const command& one : c.sent()) EXPECT_EQ(one.fence, 100U);
  c.accept(0, 250);  // of whoever tried there, and took it back
  c.accept(1, 100);
  EXPECT_EQ(c.emitted(), event::renewed);
  EXPECT_EQ(c.op().fence(), 100U);
  EXPECT_TRUE(c.sent(verb::refill).empty()) << "node 2 has yet to answer";
}

TEST(FencedOperation, HasANewNumberWithEachAttempt) {  // F1
  lock_config t = fenced_terms();
  t.wait = 1s;
  conversation c(t);
  c.acquire();
  c.accept(0, 500);
  c.answer(1, answer::refused);
  c.answer(2, answer::refused);
  c.answer(0, answer::yes);  // the release
  c.pass(31ms);              // the pause is 10 to 30
  c.accept(1, 300);
  c.accept(2, 300);
  EXPECT_EQ(c.emitted(), event::acquired);
  EXPECT_EQ(c.op().fence(), 300U);
}

TEST(FencedOperation, TakesAGreaterNumberWhileItIsHeldOnceAQuorumHasAcceptedIt) {  // S3
  conversation c(fenced_terms());
  c.acquire();
  for (const node_id n : all_up(3).up) c.accept(n, 100);
  c.renew(300);
  ASSERT_EQ(c.sent(verb::renew).size(), 3U);
  for (const command& one : c.sent()) EXPECT_EQ(one.fence, 300U);
  c.accept(0, 300);
  EXPECT_EQ(c.emitted(), event::none);
  c.accept(1, 400);  // of somebody who tried there
  EXPECT_EQ(c.emitted(), event::none) << "two have the key, and one the number";
  ASSERT_EQ(c.sent(verb::raise), std::vector<node_id>{0});
  EXPECT_EQ(c.sent()[0].fence, 400U);
  c.accept(0, 400);
  EXPECT_EQ(c.emitted(), event::renewed);
  EXPECT_EQ(c.op().fence(), 400U);
  c.accept(2, 300);
  EXPECT_EQ(c.sent(verb::refill), std::vector<node_id>{2}) << "F2: it is behind";
}

TEST(FencedOperation, TriesAgainToRaiseItsNumber) {  // S3, N3
  lock_config t = fenced_terms();
  t.renew_every = 300ms;
  conversation c(t);
  c.acquire();
  for (const node_id n : all_up(3).up) c.accept(n, 100);
  c.renew(300);
  c.answer_all(answer::error);
  EXPECT_EQ(c.times(event::renew_failed), 1);
  c.pass(300ms);
  c.accept(0, 300);
  c.accept(1, 299);
  EXPECT_EQ(c.times(event::renewed), 0) << "node 1 has lost what it was told";
  c.accept(1, 300);
  EXPECT_EQ(c.emitted(), event::renewed);
}

TEST(Operation, HasNoNumberUnlessItIsAskedFor) {
  conversation c(plain_config());
  c.acquire();
  for (const command& one : c.sent()) EXPECT_FALSE(one.fenced);
  c.answer_all(answer::yes);
  EXPECT_EQ(c.op().fence(), 0U);
}

}  // namespace
}  // namespace redlock::core
