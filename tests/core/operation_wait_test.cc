// operation, while others hold the lock or nodes are not there yet: first contact, pauses, the end
// of the wait (rule G4), and first contact.

#include <gtest/gtest.h>

#include <algorithm>

#include "core/conversation.h"

namespace redlock::core {
namespace {

using state = lock_operation::state;

TEST(Operation, EndsAfterMaxAttemptsHoweverLongItMayWait) {
  lock_config t = plain_config();
  t.wait = wait_forever;
  t.max_attempts = 3;
  conversation c(t);
  c.acquire();
  for (int k = 1; k <= 3; ++k) {
    EXPECT_EQ(c.where(), state::acquiring);
    c.answer_all(answer::refused);
    c.answer_all(answer::foreign);
    if (k < 3) c.pass(c.wakes_at() - c.clock());
  }
  EXPECT_EQ(c.times(event::gave_up), 1);
  EXPECT_EQ(c.op().error(), errc::held_by_other);
  EXPECT_TRUE(c.op().finished());
}

// Refuses every attempt that starts before `freed`, and grants the others.
void wait_until_freed(conversation& c, nanoseconds freed) {
  c.acquire();
  while (c.where() == state::acquiring || c.where() == state::pausing) {
    c.answer_all(c.clock() >= freed ? answer::yes : answer::refused);
    c.answer_all(answer::absent);
    if (c.where() == state::pausing) c.pass(c.wakes_at() - c.clock());
  }
}

TEST(Operation, GivesUpExactlyAtTheEndOfItsWait) {  // G4
  for (const nanoseconds wait : {1ms, 2ms, 7ms, 35ms, 300ms, 5000ms}) {
    lock_config t = plain_config();
    t.wait = wait;
    conversation c(t);
    wait_until_freed(c, 1h);
    EXPECT_EQ(c.clock(), wait);
    EXPECT_EQ(c.op().error(), errc::held_by_other);
  }
}

TEST(Operation, GetsALockThatIsFreedJustBeforeTheEndOfItsWait) {  // G4
  for (const nanoseconds before : {9ms, 5ms, 2ms, 1ms}) {
    lock_config t = plain_config();
    t.wait = 300ms;
    conversation c(t);
    wait_until_freed(c, t.wait - before);
    EXPECT_EQ(c.where(), state::held) << before.count();
  }
}

TEST(Operation, BlamesTheHolderIfItsLastAttemptWasTooShortToBeSent) {  // G4, R3
  lock_config t = plain_config();
  t.wait = 300ms;
  conversation c(t);
  c.acquire();
  while (c.clock() < 297ms) {
    c.answer_all(answer::refused);
    c.answer_all(answer::absent);
    c.pass(c.wakes_at() - c.clock());
  }
  c.answer_all(answer::refused);
  c.answer_all(answer::absent);
  for (node_id n = 0; n < 3; ++n) c.block(n);
  c.pass(2ms + 900us);
  for (node_id n = 0; n < 3; ++n) c.write(n);
  c.pass(100us);
  EXPECT_EQ(c.times(event::gave_up), 1);
  EXPECT_EQ(c.op().error(), errc::held_by_other);
}

TEST(Operation, JoinsNoLeadThatIsDownBeforeItIsToldOfTheNextOne) {
  lock_config t = plain_config();
  t.wait = wait_forever;
  t.fair = true;
  conversation c(t, led_by(0));
  c.acquire();
  c.answer(1, answer::refused);
  c.cut_unnoticed(0);
  c.answer(2, answer::refused);
  EXPECT_TRUE(c.sent(verb::join).empty());
  EXPECT_NE(c.op().next_timer(), never);
}

TEST(Operation, TriesExactlyOnceWithoutAWait) {
  conversation c(plain_config());
  c.acquire();
  c.answer(0, answer::refused);
  c.answer(1, answer::refused);
  EXPECT_EQ(c.emitted(), event::gave_up);
}

TEST(Operation, WaitsForEverIfToldSo) {  // B75
  lock_config t = plain_config();
  t.wait = wait_forever;
  conversation c(t);
  c.pass(24h * 365);
  c.acquire();
  for (int day = 0; day < 30; ++day) {
    c.skip(24h);
    c.wake();
    c.answer_all(answer::refused);
    ASSERT_EQ(c.times(event::gave_up), 0);
  }
}

TEST(Operation, GivesTheFirstAttemptAWholeNodeTimeoutHoweverShortTheWait) {  // G4
  for (const nanoseconds wait : {0ms, 1ms, 2ms, 49ms}) {
    lock_config t = plain_config();
    t.wait = wait;
    conversation c(t);
    c.acquire();
    c.pass(49ms);
    c.answer_all(answer::yes);
    EXPECT_TRUE(c.held()) << wait.count();
    conversation late(t, {.up = {}, .connecting = node_set::first(3), .denied = {}});
    late.acquire();
    late.pass(49ms);
    for (node_id n = 0; n < 3; ++n) late.connect(n);
    late.pass(49ms);
    late.answer_all(answer::yes);
    EXPECT_TRUE(late.held()) << wait.count();
  }
}

// [Else it would ask them late, and their answers would come too late, again and again.]
TEST(Operation, WaitsForItsReleasesBeforeItTriesAgain) {  // R4, G4
  lock_config t = plain_config();
  t.wait = wait_forever;
  t.retry = {.policy = retry_policy::fixed, .delay = 2ms, .max = 2ms};
  conversation c(t);
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(1, answer::refused);
  c.answer(2, answer::error);
  ASSERT_EQ(c.sent(verb::release), (std::vector<node_id>{0, 2}));
  c.pass(30ms);
  ASSERT_EQ(c.where(), state::pausing);
  c.answer(0, answer::yes);
  EXPECT_EQ(c.where(), state::acquiring) << "a quorum owes no answer";
}

TEST(Operation, DoesNotWaitForTheReleasesOfSilentNodes) {
  lock_config t = plain_config();
  t.wait = wait_forever;
  conversation c(t);
  c.acquire();
  c.pass(100ms);  // two node time-outs
  EXPECT_EQ(c.where(), state::acquiring);
}

TEST(Operation, SettlesByTheEndOfItsWaitAndNeverAfter) {  // G4
  for (nanoseconds wait = 1ms; wait < 300ms; wait += 7ms) {
    for (const answer a : {answer::refused, answer::error, answer::timed_out}) {
      lock_config t = plain_config();
      t.wait = wait;
      conversation c(t);
      c.acquire();
      while (c.where() != state::ended) {
        ASSERT_LE(c.wakes_at(), c.op().attempt() == 1 ? std::max<nanoseconds>(wait, 50ms) : wait);
        if (a != answer::timed_out) c.answer_all(a);
        if (c.where() != state::ended) c.pass(c.wakes_at() - c.clock());
      }
      ASSERT_LE(c.clock(), std::max<nanoseconds>(wait, 50ms));
    }
  }
}

TEST(Operation, MindsOnlyTheKeysThatStoodInTheWayOfThisAttempt) {  // B71
  lock_config t = plain_config();
  t.wait = wait_forever;
  t.retry = {.policy = retry_policy::hybrid, .delay = 200ms, .max = 250ms, .spin_budget = 0ms};
  conversation c(t);
  c.acquire();
  c.answer(0, answer::refused, 1ms);
  nanoseconds longest = 0ns;
  for (int i = 0; i < 20; ++i) {
    c.answer_all(answer::error);
    c.answer_all(answer::absent);
    const nanoseconds from = c.clock();
    while (c.where() == state::pausing) c.pass(c.wakes_at() - c.clock());
    longest = std::max(longest, c.clock() - from);
  }
  EXPECT_GT(longest, 100ms);

  conversation d(t);  // and of those, the one that ends first
  d.acquire();
  for (int i = 0; i < 20; ++i) {
    d.answer(0, answer::refused, 3ms);
    d.answer(1, answer::refused, 9s);
    d.answer(2, answer::refused);
    d.answer_all(answer::absent);
    const nanoseconds from = d.clock();
    while (d.where() == state::pausing) d.pass(d.wakes_at() - d.clock());
    ASSERT_LE(d.clock() - from, 7ms);
  }
}

TEST(Operation, TriesOnThroughAWaitThatIsShorterThanANodeTimeout) {
  for (const nanoseconds wait : {10ms, 20ms, 49ms, 50ms, 60ms}) {
    lock_config t = plain_config();
    t.wait = wait;
    conversation c(t);
    c.acquire();
    nanoseconds last_try = 0ns;
    while (c.where() != state::ended) {
      if (c.where() == state::acquiring) last_try = c.clock();
      c.answer_all(answer::refused);
      c.answer_all(answer::foreign);
      if (c.where() != state::ended) c.pass(c.wakes_at() - c.clock());
    }
    EXPECT_GE(last_try, wait - wait / 10 - 2ms) << "nor does it give up early";
    EXPECT_LE(c.op().attempt(), 10U) << "nor flood the nodes";
    EXPECT_EQ(c.op().error(), errc::held_by_other);
  }
}

TEST(Operation, ReportsItsLastAttempt) {
  lock_config t = plain_config();
  t.wait = wait_forever;
  t.max_attempts = 2;
  conversation c(t);
  c.acquire();
  c.answer_all(answer::error);
  EXPECT_EQ(c.op().error(), errc::no_quorum);
  c.pass(40ms);
  for (node_id n = 0; n < 3; ++n) c.answer(n, answer::absent);  // to the release of the first
  for (node_id n = 0; n < 2; ++n) c.answer(n, answer::refused);
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().error(), errc::held_by_other);
  EXPECT_EQ(c.op().votes().no().size(), 2U);
}

TEST(Operation, ReportsNoAttemptThatIsUndecided) {
  lock_config t = plain_config();
  t.wait = wait_forever;
  conversation c(t);
  c.acquire();
  c.answer_all(answer::refused);
  const node_set against = c.op().votes().no();
  while (c.where() != state::acquiring) c.pass(10ms);
  c.answer(0, answer::error);
  EXPECT_EQ(c.op().votes().no(), against);
  c.cancel();
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().votes().no(), against);
}

TEST(Operation, AsksNobodyBeforeAQuorumCanBeAskedOrContactHasEnded) {
  const node_view fresh{{.up = {}, .connecting = node_set::first(5), .denied = {}}};
  conversation c(plain_config(5), fresh);
  c.acquire();
  c.connect(0);
  c.connect(1);
  EXPECT_EQ(c.where(), state::contacting);
  EXPECT_TRUE(c.sent().empty());
  c.connect(2);
  EXPECT_EQ(c.where(), state::acquiring);
  EXPECT_EQ(c.sent(verb::acquire).size(), 5U);

  conversation d(plain_config(5), fresh);  // all have ended, and most of them badly
  d.acquire();
  d.set_reach({.up = node_set::first(2), .connecting = {}, .denied = {}});
  EXPECT_EQ(d.emitted(), event::gave_up);
  EXPECT_EQ(d.op().error(), errc::no_quorum);
}

TEST(Operation, GivesUpAtOnceIfSoManyNodesAreOneServerThatNoQuorumIsLeft) {  // D1
  lock_config t = plain_config(5);
  t.wait = wait_forever;
  node_view nodes{{.up = node_set::first(2)}};
  nodes.duplicate = node_set::first(5) - nodes.up;
  conversation c(t, nodes);
  c.acquire();
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().error(), errc::bad_configuration);
  EXPECT_EQ(c.op().votes().said(2), answer::duplicate);
}

TEST(Operation, WaitsForReplicasToBecomeMasters) {  // D2: it does not last for good
  lock_config t = plain_config();
  t.wait = wait_forever;
  node_view nodes{{.up = node_set::first(1)}};
  nodes.replica = node_set::first(3) - nodes.up;
  conversation c(t, nodes);
  c.acquire();
  EXPECT_EQ(c.where(), state::pausing);
  EXPECT_EQ(c.op().votes().said(1), answer::replica);
  c.set_reach({.up = node_set::first(3)});
  c.pass(c.wakes_at() - c.clock());
  EXPECT_EQ(c.where(), state::acquiring);
}

TEST(Operation, EndsItsWaitInFirstContactToo) {
  lock_config t = plain_config();
  t.wait = 200ms;
  conversation c(t, {.up = {}, .connecting = node_set::first(3), .denied = {}});
  c.acquire();
  EXPECT_EQ(c.wakes_at(), 200ms);
  c.pass(200ms);
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().error(), errc::no_quorum);
  EXPECT_TRUE(c.op().finished());
}

// ---- behind others of its process ----

TEST(Operation, AsksNobodyWhileItQueues) {
  lock_config t = plain_config();
  t.wait = wait_forever;
  conversation c(t);
  c.queue();
  c.pass(24h);
  EXPECT_EQ(c.where(), state::queued);
  EXPECT_EQ(c.op().attempt(), 0U);
  c.reach_head();
  EXPECT_EQ(c.sent(verb::acquire).size(), 3U);
  c.answer_all(answer::yes);
  EXPECT_TRUE(c.held());
}

TEST(Operation, QueuesNoLongerThanItWaits) {
  lock_config t = plain_config();
  t.wait = 300ms;
  conversation c(t);
  c.queue();
  c.pass(299ms);
  EXPECT_EQ(c.where(), state::queued);
  c.pass(1ms);
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().error(), errc::held_by_other);
  EXPECT_TRUE(c.op().finished());
}

TEST(Operation, CountsItsTimeInTheQueueAsWaiting) {
  lock_config t = plain_config();
  t.wait = 300ms;
  conversation c(t);
  c.queue();
  c.pass(290ms);
  c.reach_head();
  c.pass(50ms);  // nobody answers
  EXPECT_EQ(c.times(event::gave_up), 1);
}

TEST(Operation, OpensNoSecondAttemptWhenContactOutlastsItsWait) {  // G4
  lock_config t = plain_config();
  t.wait = 10ms;
  conversation c(t);
  c.attempt_early();
  c.answer_all(answer::refused);
  ASSERT_EQ(c.where(), state::queued);
  c.set_reach({.up = {}, .connecting = node_set::first(3), .denied = {}});
  c.reach_head();
  ASSERT_EQ(c.where(), state::contacting);
  EXPECT_EQ(c.wakes_at() - c.clock(), 10ms);
  c.skip(10ms);
  c.set_reach(all_up(3));
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().attempt(), 1U);
  EXPECT_EQ(c.op().error(), errc::held_by_other);
}

TEST(Operation, DoesNotQueueWithoutAWait) {
  conversation c(plain_config());
  c.queue();
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().error(), errc::held_by_other);
  EXPECT_TRUE(c.op().finished());
}

TEST(Operation, LeavesTheQueueWhenItIsCancelled) {
  lock_config t = plain_config();
  t.wait = wait_forever;
  conversation c(t);
  c.queue();
  c.cancel();
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().error(), errc::cancelled);
  EXPECT_TRUE(c.op().finished());
}

TEST(Operation, SpinsInTheQueueNoLongerThanItsBudget) {
  lock_config t = plain_config();
  t.wait = wait_forever;
  t.retry = {.policy = retry_policy::spin, .delay = 50ms, .max = 1s, .spin_budget = 200ms};
  conversation c(t);
  c.queue();
  c.pass(198ms);
  EXPECT_EQ(c.where(), state::queued);
  c.pass(2ms);
  EXPECT_EQ(c.times(event::gave_up), 1);
}

TEST(Operation, UsesUpItsAttemptsInTheQueue) {
  lock_config t = plain_config();
  t.wait = wait_forever;
  t.max_attempts = 3;
  conversation c(t);
  c.queue();
  c.pass(19ms);  // at most two pauses of 10 to 30 ms each
  EXPECT_EQ(c.where(), state::queued);
  c.pass(41ms);
  EXPECT_EQ(c.times(event::gave_up), 1);
  EXPECT_EQ(c.op().error(), errc::held_by_other);
}

TEST(Operation, HasAnAttemptLeftWheneverItIsLetIn) {
  lock_config t = plain_config();
  t.wait = wait_forever;
  t.max_attempts = 2;
  conversation c(t);
  c.queue();
  c.pass(9ms);
  c.reach_head();
  EXPECT_EQ(c.sent(verb::acquire).size(), 3U);
  c.answer_all(answer::refused);
  EXPECT_EQ(c.times(event::gave_up), 1);
}

TEST(Operation, LetInLatePausesFirst) {
  lock_config t = plain_config();
  t.wait = wait_forever;
  conversation c(t);
  c.queue();
  c.reach_head(7ms);
  c.pass(6ms);
  EXPECT_TRUE(c.unanswered(0).empty());
  c.pass(1ms);
  EXPECT_EQ(c.where(), state::acquiring);
}

TEST(Operation, LetInLateTriesBeforeItsWaitEnds) {
  lock_config t = plain_config();
  t.wait = 20ms;
  conversation c(t);
  c.queue();
  c.pass(10ms);
  c.reach_head(15ms);
  c.pass(9ms);
  EXPECT_EQ(c.where(), state::acquiring);
}

TEST(Operation, HasAllTheTimeForFirstContactThatOthersHaveWhenItIsLetIn) {
  lock_config t = plain_config();
  t.wait = wait_forever;
  conversation c(t, {.up = {}, .connecting = node_set::first(3), .denied = {}});
  c.queue();
  c.pass(10s);
  c.reach_head();
  c.pass(999ms);
  EXPECT_EQ(c.where(), state::contacting);
  c.pass(1ms);
  EXPECT_EQ(c.where(), state::acquiring);
}

}  // namespace
}  // namespace redlock::core
