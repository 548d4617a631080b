// operation: when a lease is lost, when not, and what its owner is told (N3, N5, C4).

#include <gtest/gtest.h>

#include <algorithm>

#include "core/conversation.h"

namespace redlock::core {
namespace {

using state = lock_operation::state;

TEST(Operation, SignalsAtItsStopMarginAndIsHeldUntilItsValidityEnds) {  // N5
  lock_config t = plain_config();
  t.stop_margin = 200ms;
  conversation c = held(t);
  EXPECT_EQ(c.wakes_at(), 788ms);
  c.pass(788ms);
  EXPECT_EQ(c.emitted(), event::expiring);
  EXPECT_EQ(c.where(), state::held);
  EXPECT_EQ(c.wakes_at(), 988ms);
  c.renew();
  EXPECT_TRUE(c.sent().empty()) << "no renewal after the signal";
  EXPECT_EQ(c.emitted(), event::renew_failed);
  c.pass(200ms);
  EXPECT_EQ(c.emitted(), event::lost);
  EXPECT_TRUE(c.sent().empty()) << "no release before the owner has been told";
  c.signalled();
  EXPECT_EQ(c.sent(verb::release).size(), 3U);
}

TEST(Operation, IsLostOnceSoManyNodesDisownItThatNoQuorumCanBe) {  // N3
  for (std::size_t nodes = 1; nodes <= 7; ++nodes) {
    lock_config t = plain_config(nodes);
    conversation c = held(t);
    c.renew();
    const std::size_t spare = nodes - t.quorum;
    for (node_id n = 0; n <= spare; ++n) {
      ASSERT_EQ(c.where(), state::held);
      c.answer(n, n % 2 == 0 ? answer::absent : answer::foreign);
    }
    ASSERT_EQ(c.emitted(), event::lost) << nodes;
    ASSERT_EQ(c.op().error(), errc::lost);
  }
}

TEST(Operation, IsLostAlsoIfTheLastNodeDisownsItAfterTheRenewalHasFailed) {  // N3
  conversation c = held(plain_config());
  c.renew();
  c.answer(0, answer::error);
  c.answer(1, answer::absent);
  c.pass(50ms);
  ASSERT_EQ(c.emitted(), event::renew_failed);
  ASSERT_EQ(c.where(), state::held);
  c.answer(2, answer::absent);
  EXPECT_EQ(c.emitted(), event::lost);
}

// Some nodes are down, and all others have a rival's token.
TEST(Operation, WaitsForTheRepliesThatShowALoss) {  // N3
  for (const auto& [nodes, down] : {std::pair{3U, 1U}, {5U, 1U}, {5U, 2U}, {2U, 1U}, {4U, 2U}}) {
    for (const bool adopts : {false, true}) {
      conversation c = adopts ? conversation(plain_config(nodes)) : held(plain_config(nodes));
      for (node_id n = 0; n < down; ++n) c.cut(n);
      adopts ? c.adopt(1) : c.renew();
      c.answer_all(answer::foreign);
      EXPECT_EQ(c.times(event::renew_failed), 0) << nodes << down << adopts;
      EXPECT_EQ(c.times(adopts ? event::gave_up : event::lost), 1) << nodes << down << adopts;
      EXPECT_EQ(c.op().error(), errc::lost) << nodes << down << adopts;
    }
  }
}

TEST(Operation, WaitsForNoReplyThatCannotShowALoss) {  // N3
  conversation c = held(plain_config());
  c.renew();
  c.answer(0, answer::error);
  c.answer(1, answer::error);
  EXPECT_EQ(c.emitted(), event::renew_failed);
}

TEST(Operation, WaitsForTheReasonOfAFailedAdoptionOnlyForANodeTimeout) {  // N3
  conversation c(plain_config());
  c.cut(0);
  c.adopt(1);
  c.answer(1, answer::absent);
  c.pass(49ms);
  EXPECT_EQ(c.where(), state::adopting);
  c.pass(1ms);
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().error(), errc::no_quorum);
}

TEST(Operation, RenewsNothingThatIsLostWhenItHasStoodStill) {  // R5
  conversation c = held(renewing());
  c.pass(c.wakes_at() - c.clock());
  c.answer(0, answer::error);
  c.answer(1, answer::absent);
  c.pass(50ms);
  ASSERT_EQ(c.emitted(), event::renew_failed);
  c.skip(c.wakes_at() - c.clock());  // the next renewal is due
  c.answer(2, answer::absent);
  EXPECT_EQ(c.emitted(), event::lost);
  EXPECT_TRUE(c.sent().empty());
}

TEST(Operation, IsLostByWhatIsSaidToRenewalsThatWereGivenUp) {  // N3
  conversation c = held(renewing());
  c.pass(333ms);
  c.cut(0);
  ASSERT_EQ(c.unanswered(1).size(), 1U);
  c.cut(2);
  ASSERT_EQ(c.emitted(), event::renew_failed);
  c.pass(c.wakes_at() - c.clock());  // the next one, with one node to ask, which owes an answer
  ASSERT_EQ(c.where(), state::held);
  c.connect(0);
  c.connect(2);
  c.pass(c.wakes_at() - c.clock());
  c.answer(0, answer::absent);
  ASSERT_EQ(c.where(), state::held);
  c.answer(1, answer::absent);
  EXPECT_EQ(c.emitted(), event::lost);
  EXPECT_TRUE(c.sent().empty()) << "nothing is sent for a lease that is lost";
}

TEST(Operation, IsNotLostWhileThoseThatSaidNothingCouldStillMakeAQuorum) {  // N3
  for (std::size_t nodes = 1; nodes <= 7; ++nodes) {
    const lock_config t = plain_config(nodes);
    conversation c = held(t);
    c.renew();
    const std::size_t spare = nodes - t.quorum;
    for (node_id n = 0; n < nodes; ++n) c.answer(n, n < spare ? answer::absent : answer::error);
    ASSERT_EQ(c.where(), state::held) << nodes;
    ASSERT_EQ(c.times(event::renew_failed), 1);
  }
}

TEST(Operation, IsNotLostByFaultsHoweverMany) {  // N3, B39, B41
  conversation c = held(renewing());
  for (const answer a : {answer::error, answer::unreachable, answer::replica, answer::denied}) {
    c.pass(c.wakes_at() - c.clock());
    c.answer_all(a);
    EXPECT_EQ(c.times(event::lost), 0);
    EXPECT_TRUE(c.sent().empty()) << "no key is touched";
  }
  EXPECT_EQ(c.times(event::renew_failed), 4);
  c.pass(c.wakes_at() - c.clock());
  c.answer_all(answer::yes);
  EXPECT_EQ(c.emitted(), event::none);
  EXPECT_EQ(c.times(event::renewed), 1);
}

// How long the nodes fail, from the first renewal on, decides, and nothing else.
void expect_lost_iff_the_burst_outlives_the_validity(answer a, nanoseconds slack) {
  for (nanoseconds burst = 0ms; burst < 1000ms; burst += 5ms) {
    conversation c = held(renewing());
    c.pass(c.wakes_at() - c.clock());
    const nanoseconds begin = c.clock();
    const nanoseconds validity_end = 988ms;
    nanoseconds lost_at = 0ns;
    c.listen = [&] {
      if (c.emitted() == event::lost) lost_at = c.clock();
    };
    while (c.where() == state::held && c.times(event::renewed) == 0) {
      if (a == answer::timed_out && c.clock() < begin + burst) {
        c.pass(1ms);  // they are silent
        continue;
      }
      c.answer_all(c.clock() < begin + burst ? a : answer::yes);
      if (c.where() == state::held && c.times(event::renewed) == 0) {
        c.pass(std::max<nanoseconds>(c.wakes_at() - c.clock(), 0ns));
      }
    }
    if (begin + burst >= validity_end) {
      ASSERT_EQ(c.where(), state::lost) << "a burst of " << burst / 1ms;
      ASSERT_EQ(lost_at, validity_end) << "never earlier, never later";
    } else if (begin + burst < validity_end - slack) {
      ASSERT_EQ(c.where(), state::held) << "a burst of " << burst / 1ms;
    }
  }
}

TEST(Operation, IsLostIfAndOnlyIfErrorsOutliveItsValidity) {  // B41, B36
  expect_lost_iff_the_burst_outlives_the_validity(answer::error, 2ms);
}

TEST(Operation, IsLostIfAndOnlyIfSilenceOutlivesItsValidity) {  // B41
  expect_lost_iff_the_burst_outlives_the_validity(answer::timed_out, 2ms);
}

TEST(Operation, ExpiresWhatHasExpiredBeforeItTakesNoteOfANode) {  // C4
  conversation c(plain_config());
  c.acquire();
  for (node_id n = 0; n < 3; ++n) c.answer(n, answer::yes);
  c.skip(2000ms);
  c.cut(2);
  EXPECT_EQ(c.where(), state::lost);
}

}  // namespace
}  // namespace redlock::core
