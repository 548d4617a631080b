// operation, from the grant on: renewal (rules N). Refills are in operation_refill_test.cc, and how
// it is lost in operation_loss_test.cc.

#include <gtest/gtest.h>

#include <algorithm>

#include "core/conversation.h"

namespace redlock::core {
namespace {

using state = lock_operation::state;

TEST(Operation, ExtendsItsValidityFromBeforeTheRenewalWasSent) {  // N1, B35
  conversation c = held(plain_config());
  c.pass(400ms);
  c.renew();
  c.pass(30ms);
  c.answer(0, answer::yes);
  EXPECT_EQ(c.valid_until(), 988ms);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.emitted(), event::renewed);
  EXPECT_EQ(c.valid_until(), 400ms + 988ms);
}

TEST(Operation, RenewsOnlyBeforeTheEndOfTheOldValidity) {  // N1, N4
  lock_config t = plain_config();
  conversation c = held(t);
  c.pass(987ms);
  c.renew();
  c.answer(0, answer::yes);
  c.skip(1ms);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.emitted(), event::lost);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.where(), state::lost);
}

TEST(Operation, SendsNoRenewalThatWaitedPastTheSignal) {  // N1
  lock_config t = plain_config();
  t.stop_margin = 100ms;
  conversation c = held(t);
  c.pass(870ms);
  c.renew();
  const command renewal = c.sent()[0];
  EXPECT_TRUE(c.op().wants(renewal, c.now()));
  EXPECT_FALSE(c.op().wants(renewal, c.now() + 18ms)) << "the signal, at 888 ms";
}

TEST(Operation, JoinsARenewalThatIsUnderWay) {  // N6: one round in flight per handle
  conversation c = held(plain_config());
  c.renew();
  EXPECT_EQ(c.sent(verb::renew).size(), 3U);
  c.renew();
  EXPECT_TRUE(c.sent().empty());
  c.answer_all(answer::yes);
  EXPECT_EQ(c.times(event::renewed), 1);
}

TEST(Operation, KeepsARenewalOpenThatMayStillSucceed) {  // N3
  conversation c = held(renewing(300ms));
  c.pass(300ms);
  ASSERT_EQ(c.unanswered(0).size(), 1U);
  const nanoseconds start = c.op().attempt_start() - time_point{};
  c.pass(500ms);
  EXPECT_EQ(c.times(event::renew_failed), 1);
  EXPECT_EQ(c.op().votes().faults().size(), 3U) << "as far as anybody knows, they have timed out";
  for (const node_id n : node_set::first(3)) {
    EXPECT_EQ(c.unanswered(n).size(), 1U) << "a stopped node gets no more to do";
  }
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.emitted(), event::renewed);
  EXPECT_EQ(c.valid_until(), start + 988ms);
}

TEST(Operation, RenewsWithoutANodeThatIsSilent) {  // N3: another had an error that has passed
  conversation c = held(renewing(300ms));
  c.pass(300ms);
  c.answer(0, answer::yes);
  c.answer(1, answer::error);
  while (c.unanswered(0).empty()) c.pass(1ms);
  EXPECT_EQ(c.times(event::renew_failed), 1);
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.emitted(), event::renewed);
}

// A renewal at 300 ms gets a yes and an error. One of them takes 400 ms, which would be too long
// for another round.
conversation after_a_slow_reply(answer slow, answer quick) {
  conversation c = held(renewing(300ms));
  c.pass(300ms);
  c.answer(0, quick);
  c.pass(400ms);
  c.answer(1, slow);
  return c;
}

TEST(Operation, KeepsALateRenewalIfAnotherRoundWouldBeTooSlow) {  // N3
  for (const bool is_yes_slow : {true, false}) {
    conversation c = is_yes_slow ? after_a_slow_reply(answer::yes, answer::error)
                                 : after_a_slow_reply(answer::error, answer::yes);
    c.pass(200ms);
    c.answer(2, answer::yes);
    EXPECT_EQ(c.times(event::renewed), 1) << is_yes_slow;
  }
}

TEST(Operation, GivesALastRoundAWholeTimeoutAfterASlowReply) {  // N3: the stall may be over
  conversation c = after_a_slow_reply(answer::yes, answer::error);
  c.pass(238ms);  // 50 ms before the stop signal
  ASSERT_EQ(c.unanswered(0).size(), 1U);
  c.pass(49ms);
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.times(event::renewed), 1);
}

TEST(Operation, ForgetsASlowReplyWithItsRound) {  // N3
  conversation c = after_a_slow_reply(answer::yes, answer::error);
  c.answer(2, answer::yes);
  c.answer(0, answer::yes);  // its refill
  c.pass(1ms);
  c.answer(0, answer::error);
  c.answer(1, answer::yes);
  c.pass(200ms);
  EXPECT_EQ(c.unanswered(1).size(), 1U) << "a new round has begun";
}

// The node that could make the quorum missed the grant, and came up while the renewal was open.
TEST(Operation, RefillsBeforeItRenewsWithoutANodeThatIsSilent) {  // N2, N3
  conversation c(renewing(300ms), {.up = node_set::first(2), .connecting = {}, .denied = {}});
  c.acquire();
  c.answer_all(answer::yes);
  c.pass(300ms);
  c.answer(0, answer::yes);
  c.connect(2);
  EXPECT_TRUE(c.sent(verb::refill).empty());
  while (c.unanswered(2).empty()) c.pass(1ms);
  EXPECT_EQ(c.unanswered(2).front().what, verb::refill);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.sent(verb::renew), std::vector<node_id>{2});
  c.answer(2, answer::yes);
  c.answer(0, answer::yes);
  EXPECT_EQ(c.emitted(), event::renewed);
}

TEST(Operation, WaitsForASlowNodeWhoseAnswerIsNeeded) {  // N3: another has lost the key
  conversation c = held(renewing(300ms));
  c.pass(300ms);
  c.answer(0, answer::yes);
  c.answer(2, answer::absent);
  c.pass(400ms);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.emitted(), event::renewed);
}

TEST(Operation, RenewsSoonWhenTheNodesAreBack) {  // N3
  conversation c = held(renewing(300ms));
  for (const node_id n : node_set::first(3)) c.cut(n);
  c.pass(301ms);
  EXPECT_EQ(c.times(event::renew_failed), 1);
  EXPECT_EQ(c.op().listens_for(), lock_operation::interest::nodes);
  c.set_reach(all_up(3));
  EXPECT_LE(c.wakes_at() - c.clock(), 90ms) << "an eighth of what is left";
  c.pass(90ms);
  c.answer_all(answer::yes);
  EXPECT_EQ(c.times(event::renewed), 1);
}

TEST(Operation, TellsWhoeverRenewsByHandInTimeAlsoWhileALateRenewalIsOpen) {
  conversation c = held(plain_config());
  c.renew();
  c.pass(50ms);
  EXPECT_EQ(c.times(event::renew_failed), 1);
  c.pass(100ms);
  c.renew();
  EXPECT_TRUE(c.sent().empty()) << "it joins the one that is open";
  EXPECT_EQ(c.emitted(), event::none);
  c.pass(50ms);
  EXPECT_EQ(c.times(event::renew_failed), 2);
}

TEST(Operation, DoesNotLetLatenessAddUp) {  // N6, B45
  constexpr nanoseconds every = 333ms;
  constexpr nanoseconds late_most = 10ms;
  conversation c = held(renewing(every));
  nanoseconds start = 0ns;
  for (int i = 0; i < 10'000; ++i) {
    ASSERT_GT(c.wakes_at() - start, every - every / 10);
    ASSERT_LE(c.wakes_at() - start, every);
    c.skip(c.wakes_at() - c.clock() + late_most * (i % 10) / 9);
    c.wake();
    ASSERT_EQ(c.sent(verb::renew).size(), 3U);
    start = c.clock();
    c.skip(40ms);  // nor does the time that the nodes take
    c.answer_all(answer::yes);
    ASSERT_EQ(c.valid_until(), start + 988ms);
  }
  EXPECT_EQ(c.times(event::renewed), 10'000);
}

// The sorted times at which 1,000 leases that were granted together renew, every 300 ms.
std::vector<nanoseconds> first_renewals(std::uint16_t steps) {
  lock_config config = renewing(300ms);
  config.renewal_steps = steps;
  std::vector<nanoseconds> first;
  for (std::uint64_t who = 1; who <= 1000; ++who) {
    conversation c(config, all_up(3), {who * 0x9e3779b97f4a7c15U, who});
    c.acquire();
    c.answer_all(answer::yes);
    first.push_back(c.wakes_at());
  }
  std::ranges::sort(first);
  return first;
}

TEST(Operation, SpreadsRenewalsOverTheStepsOfACoarseGrid) {  // N6
  const std::vector<nanoseconds> first = first_renewals(renewal_steps_min);
  EXPECT_GE(first.front(), 270ms);
  EXPECT_LE(first.back(), 300ms);
  for (const nanoseconds at : first) {
    const auto later = std::ranges::upper_bound(first, at);
    ASSERT_LT(later - std::ranges::lower_bound(first, at), 250);
    if (later != first.end()) {
      ASSERT_GT(*later - at, 300ms / 65);
    }
  }
}

TEST(Operation, SpreadsTheRenewalsOfLeasesTakenTogether) {  // N6
  const std::vector<nanoseconds> first = first_renewals(renewal_steps_max);
  EXPECT_GE(first.front(), 270ms);
  EXPECT_LE(first.back(), 300ms);
  for (int tenth = 0; tenth < 10; ++tenth) {
    const auto from = 270ms + tenth * 3ms;
    const auto here = [&](nanoseconds t) { return t >= from && t < from + 3ms; };
    EXPECT_NEAR(static_cast<double>(std::ranges::count_if(first, here)), 100, 50);
  }
}

TEST(Operation, IsHeldNoLongerThanMaxHold) {  // N7, B44
  for (const nanoseconds most : {1000ms, 1001ms, 1500ms, 2000ms, 3333ms, 10'000ms}) {
    lock_config t = renewing();
    t.max_hold = most;
    conversation c = held(t);
    int after_the_last = 0;
    while (c.where() == state::held) {
      c.pass(c.wakes_at() - c.clock());
      if (c.sent(verb::renew).empty()) continue;
      EXPECT_LE(c.clock() + c.sent()[0].ttl, most + 1ms) << "no key outlives it";
      if (c.sent()[0].ttl < 1000ms) ++after_the_last;
      c.answer_all(answer::yes);
    }
    EXPECT_LE(after_the_last, 1) << "one last renewal, for what is left";
    EXPECT_LE(c.valid_until(), most);
    EXPECT_GE(c.valid_until(), most - 13ms) << "less the drift, and no more";
    EXPECT_EQ(c.emitted(), event::lost);
  }
}

TEST(Operation, CountsMaxHoldFromBeforeTheAcquireWasSent) {  // N7
  lock_config t = renewing();
  t.max_hold = 1000ms;
  conversation c(t);
  c.acquire();
  c.pass(40ms);
  c.answer_all(answer::yes);
  while (c.where() == state::held) {
    c.pass(c.wakes_at() - c.clock());
    c.answer_all(answer::yes);
  }
  EXPECT_LE(c.valid_until(), 1000ms);
}

TEST(Operation, IsNotHeldPastMaxHoldByRenewingByHand) {  // N7
  lock_config t = plain_config();
  t.max_hold = 1500ms;
  conversation c = held(t);
  nanoseconds before = c.valid_until();
  while (true) {
    c.pass(7ms + 333us);
    if (c.where() != state::held) break;
    c.renew();
    if (c.where() != state::held) break;
    c.answer_all(answer::yes);
    ASSERT_GE(c.valid_until(), before) << "nor ever shortened (N1)";
    before = c.valid_until();
  }
  EXPECT_LE(c.valid_until(), 1500ms);
}

TEST(Operation, ChangesHowItIsRenewedWhileItIsHeld) {  // N7
  conversation c = held(renewing());
  c.pass(400ms);
  c.answer_all(answer::yes);
  lock_config t = plain_config();
  t.max_hold = 2000ms;
  c.set_config(t);
  const nanoseconds since = c.clock();
  c.pass(500ms);
  EXPECT_TRUE(c.sent(verb::renew).empty()) << "by hand only";
  c.renew();
  c.answer_all(answer::yes);
  EXPECT_EQ(c.valid_until(), since + 500ms + 988ms);
  c.pass(900ms);
  c.renew();
  c.answer_all(answer::yes);
  EXPECT_EQ(c.valid_until(), since + 2000ms - 8ms) << "600 ms are left, less the drift";
}

TEST(Operation, StillRetriesAFailedRenewalUnderNewTerms) {  // N3
  conversation c = held(renewing());
  c.renew();
  c.answer_all(answer::error);
  const lock_config same = renewing();
  c.set_config(same);
  c.pass(260ms);
  EXPECT_FALSE(c.unanswered(0).empty());
}

}  // namespace
}  // namespace redlock::core
