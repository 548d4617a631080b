// claim, from the grant on: renewal (rules N). Refills are in claim_refill_test.cc, and how it is
// lost in claim_loss_test.cc.

#include <gtest/gtest.h>

#include <algorithm>

#include "core/conversation.h"

namespace redlock::core {
namespace {

using state = claim::state;

TEST(Claim, ExtendsItsValidityFromBeforeTheRenewalWasSent) {  // N1, B35
  conversation c = held(plain_terms());
  c.pass(400ms);
  c.renew();
  c.pass(30ms);
  c.answer(0, answer::yes);
  EXPECT_EQ(c.valid_until(), 988ms);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.told(), news::renewed);
  EXPECT_EQ(c.valid_until(), 400ms + 988ms);
}

TEST(Claim, RenewsOnlyBeforeTheEndOfTheOldValidity) {  // N1, N4
  terms t = plain_terms();
  conversation c = held(t);
  c.pass(987ms);
  c.renew();
  c.answer(0, answer::yes);
  c.skip(1ms);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.told(), news::lost);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.where(), state::lost);
}

TEST(Claim, SendsNoRenewalThatWaitedPastTheSignal) {  // N1
  terms t = plain_terms();
  t.stop_margin = 100ms;
  conversation c = held(t);
  c.pass(870ms);
  c.renew();
  const command renewal = c.sent()[0];
  EXPECT_TRUE(c.claim().wants(renewal, c.now()));
  EXPECT_FALSE(c.claim().wants(renewal, c.now() + 18ms)) << "the signal, at 888 ms";
}

TEST(Claim, JoinsARenewalThatIsUnderWay) {  // N6: one round in flight per handle
  conversation c = held(plain_terms());
  c.renew();
  EXPECT_EQ(c.sent(verb::renew).size(), 3U);
  c.renew();
  EXPECT_TRUE(c.sent().empty());
  c.answer_all(answer::yes);
  EXPECT_EQ(c.times(news::renewed), 1);
}

TEST(Claim, KeepsARenewalOpenThatMayStillSucceed) {  // N3
  conversation c = held(renewing(300ms));
  c.pass(300ms);
  ASSERT_EQ(c.unanswered(0).size(), 1U);
  const nanoseconds start = c.claim().attempt_start() - time_point{};
  c.pass(500ms);
  EXPECT_EQ(c.times(news::renew_failed), 1);
  EXPECT_EQ(c.claim().votes().faults().size(), 3U)
      << "as far as anybody knows, they have timed out";
  for (const node_id n : node_set::first(3)) {
    EXPECT_EQ(c.unanswered(n).size(), 1U) << "a stopped node gets no more to do";
  }
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.told(), news::renewed);
  EXPECT_EQ(c.valid_until(), start + 988ms);
}

TEST(Claim, RenewsWithoutANodeThatIsSilent) {  // N3: another had an error that has passed
  conversation c = held(renewing(300ms));
  c.pass(300ms);
  c.answer(0, answer::yes);
  c.answer(1, answer::error);
  while (c.unanswered(0).empty()) c.pass(1ms);
  EXPECT_EQ(c.times(news::renew_failed), 1);
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.told(), news::renewed);
}

// The node that could make the quorum missed the grant, and came up while the renewal was open.
TEST(Claim, RefillsBeforeItRenewsWithoutANodeThatIsSilent) {  // N2, N3
  conversation c(renewing(300ms), {.up = node_set::first(2), .fresh = {}, .denied = {}});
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
  EXPECT_EQ(c.told(), news::renewed);
}

TEST(Claim, WaitsForASlowNodeWhoseAnswerIsNeeded) {  // N3: another has lost the key
  conversation c = held(renewing(300ms));
  c.pass(300ms);
  c.answer(0, answer::yes);
  c.answer(2, answer::absent);
  c.pass(400ms);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.told(), news::renewed);
}

TEST(Claim, RenewsSoonWhenTheNodesAreBack) {  // N3
  conversation c = held(renewing(300ms));
  for (const node_id n : node_set::first(3)) c.cut(n);
  c.pass(301ms);
  EXPECT_EQ(c.times(news::renew_failed), 1);
  EXPECT_EQ(c.claim().listens_for(), claim::interest::nodes);
  c.set_reach(all_up(3));
  EXPECT_LE(c.wakes_at() - c.clock(), 90ms) << "an eighth of what is left";
  c.pass(90ms);
  c.answer_all(answer::yes);
  EXPECT_EQ(c.times(news::renewed), 1);
}

TEST(Claim, TellsWhoeverRenewsByHandInTimeAlsoWhileALateRenewalIsOpen) {
  conversation c = held(plain_terms());
  c.renew();
  c.pass(50ms);
  EXPECT_EQ(c.times(news::renew_failed), 1);
  c.pass(100ms);
  c.renew();
  EXPECT_TRUE(c.sent().empty()) << "it joins the one that is open";
  EXPECT_EQ(c.told(), news::none);
  c.pass(50ms);
  EXPECT_EQ(c.times(news::renew_failed), 2);
}

TEST(Claim, DoesNotLetLatenessAddUp) {  // N6, B45
  constexpr nanoseconds every = 333ms;
  constexpr nanoseconds late_most = 10ms;
  conversation c = held(renewing(every));
  nanoseconds start = 0ns;
  for (int i = 0; i < 10'000; ++i) {
    ASSERT_GT(c.wakes_at() - start, every - every / 10 - every / 1000);
    ASSERT_LE(c.wakes_at() - start, every);
    c.skip(c.wakes_at() - c.clock() + late_most * (i % 10) / 9);
    c.wake();
    ASSERT_EQ(c.sent(verb::renew).size(), 3U);
    start = c.clock();
    c.skip(40ms);  // nor does the time that the nodes take
    c.answer_all(answer::yes);
    ASSERT_EQ(c.valid_until(), start + 988ms);
  }
  EXPECT_EQ(c.times(news::renewed), 10'000);
}

TEST(Claim, SpreadsTheRenewalsOfLeasesTakenTogether) {  // N6
  std::vector<nanoseconds> first;
  for (std::uint64_t who = 1; who <= 1000; ++who) {
    conversation c(renewing(300ms), all_up(3), {who * 0x9e3779b97f4a7c15U, who});
    c.acquire();
    c.answer_all(answer::yes);
    first.push_back(c.wakes_at());
  }
  std::ranges::sort(first);
  EXPECT_GE(first.front(), 269ms);
  EXPECT_LE(first.back(), 300ms);
  for (int tenth = 0; tenth < 10; ++tenth) {
    const auto from = 270ms + tenth * 3ms;
    const auto here = [&](nanoseconds t) { return t >= from && t < from + 3ms; };
    EXPECT_NEAR(static_cast<double>(std::ranges::count_if(first, here)), 100, 50);
  }
}

TEST(Claim, IsHeldNoLongerThanMaxHold) {  // N7, B44
  for (const nanoseconds most : {1000ms, 1001ms, 1500ms, 2000ms, 3333ms, 10'000ms}) {
    terms t = renewing();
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
    EXPECT_EQ(c.told(), news::lost);
  }
}

TEST(Claim, CountsMaxHoldFromBeforeTheAcquireWasSent) {  // N7
  terms t = renewing();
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

TEST(Claim, IsNotHeldPastMaxHoldByRenewingByHand) {  // N7
  terms t = plain_terms();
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

TEST(Claim, ChangesHowItIsRenewedWhileItIsHeld) {  // N7
  conversation c = held(renewing());
  c.pass(400ms);
  c.answer_all(answer::yes);
  terms t = plain_terms();
  t.max_hold = 2000ms;
  c.keep_under(t);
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

TEST(Claim, StillRetriesAFailedRenewalUnderNewTerms) {  // N3
  conversation c = held(renewing());
  c.renew();
  c.answer_all(answer::error);
  const terms same = renewing();
  c.keep_under(same);
  c.pass(260ms);
  EXPECT_FALSE(c.unanswered(0).empty());
}

}  // namespace
}  // namespace redlock::core
