// Those who wait on other clients (W): how an operation gets its turn, and hands the lock on.

#include "core/conversation.h"

namespace redlock::core {
namespace {

using state = lock_operation::state;
using nodes = std::vector<node_id>;

// Three nodes, of which node 1 leads; it waits for ever.
lock_config fair_terms() {
  lock_config t = plain_config();
  t.wait = wait_forever;
  t.fair = true;
  t.retry = {.policy = retry_policy::fixed, .delay = 1h, .max = 1h};
  return t;
}
queueing queue_of(const conversation& c, verb what, node_id n) {
  for (const command& sent : c.sent()) {
    if (sent.what == what && sent.node == n) return sent.queue;
  }
  return queueing::none;
}

// All three nodes refuse an attempt; the last one, which nobody waits for, has a release to answer.
void refuse(conversation& c) {
  c.answer(0, answer::refused, 900ms);
  c.answer(2, answer::refused, 900ms);
  c.answer(1, answer::refused, 900ms);
  c.answer(1, answer::foreign);
}

// It was refused, and stands in the queue of node 1 behind so many.
conversation one_who_waits(std::uint32_t before = 0, const operation_id& who = {1, 2}) {
  conversation c(fair_terms(), led_by(1), who);
  c.acquire();
  refuse(c);
  c.answer_waiting(1, answer::refused, before);
  return c;
}

// It was called, and holds the lock.
conversation one_who_was_called(nanoseconds streak = 0ns) {
  conversation c = one_who_waits();
  c.call(1, true, streak);
  c.answer_all(answer::yes);
  EXPECT_TRUE(c.held());
  return c;
}

TEST(AnAcquire, AsksAllNodesAtOnceAndNoQueue) {  // W1
  conversation c(fair_terms(), led_by(1));
  c.acquire();
  EXPECT_EQ(c.sent(verb::acquire), (nodes{0, 1, 2}));
  for (const command& sent : c.sent()) EXPECT_EQ(sent.queue, queueing::none);
  c.answer(0, answer::yes);
  c.answer(2, answer::yes);
  EXPECT_TRUE(c.held()) << "no node alone can keep it from a quorum (G3)";
}

TEST(ARefusedAcquire, JoinsOnceAQuorumHasAnswered) {  // W5
  conversation c(fair_terms(), led_by(1));
  c.acquire();
  c.answer(0, answer::refused, 900ms);
  EXPECT_EQ(c.sent(verb::join), (nodes{}));
  c.answer(2, answer::refused, 900ms);
  EXPECT_EQ(c.sent(verb::join), (nodes{1}));
}

TEST(ARefusedAcquire, JoinsNoQueueWithoutAQuorum) {  // W5
  node_view r = led_by(1);
  r.up.erase(2);
  conversation c(fair_terms(), r);
  c.acquire();
  c.answer(1, answer::refused, 900ms);
  EXPECT_EQ(c.sent(verb::join), (nodes{}));
  c.pass(50ms);
  EXPECT_EQ(c.where(), state::pausing);
  EXPECT_TRUE(c.unanswered(1).empty());
}

TEST(ARefusedAcquire, JoinsNoQueueIfItDoesNotWait) {
  lock_config t = fair_terms();
  t.wait = 0ns;
  conversation c(t, led_by(1));
  c.acquire();
  c.answer_all(answer::refused);
  EXPECT_EQ(c.where(), state::ended);
  EXPECT_EQ(c.sent(verb::join), (nodes{}));
}

TEST(AWaiter, AttemptsAtOnceIfTheKeyTurnsOutFree) {  // W5
  conversation c(fair_terms(), led_by(1));
  c.acquire();
  refuse(c);
  c.answer_waiting(1, answer::absent, 0);
  EXPECT_EQ(c.sent(verb::acquire), (nodes{0, 1, 2}));
  refuse(c);
  c.answer_waiting(1, answer::absent, 0);
  EXPECT_EQ(c.sent(verb::acquire), (nodes{})) << "from the second time on after a moment";
  EXPECT_LE(c.wakes_at() - c.clock(), 10ms);
}

TEST(AWaiter, TakesWhatWasHandedOnWhenItIsCalled) {  // W4
  conversation c = one_who_waits(7);
  c.call(1);
  EXPECT_EQ(c.sent(verb::acquire), (nodes{0, 1, 2}));
  EXPECT_EQ(queue_of(c, verb::acquire, 0), queueing::take_over);
}

TEST(AWaiter, RemembersACallThatComesDuringAnAttempt) {
  conversation c(fair_terms(), led_by(1));
  c.acquire();
  c.call(1);
  c.answer_all(answer::refused);
  c.pass(1ns);
  EXPECT_EQ(queue_of(c, verb::acquire, 0), queueing::take_over);
}

TEST(AWaiter, MostlyComesAtOnceThoughNothingIsKeptForIt) {  // E5, W11
  int at_once = 0;
  for (std::uint64_t i = 1; i <= 100; ++i) {
    conversation c = one_who_waits(0, {i, 2});
    c.call(1, false);
    if (c.sent(verb::acquire).empty()) {
      EXPECT_GE(c.wakes_at() - c.clock(), 1ms);
      EXPECT_LE(c.wakes_at() - c.clock(), 5ms);
    } else {
      ++at_once;
    }
  }
  EXPECT_GT(at_once, 50);
  EXPECT_LT(at_once, 100);
}

TEST(AWaiter, PollsRarelyFarBackInTheQueue) {  // W6
  conversation c = one_who_waits(100);
  EXPECT_GE(c.wakes_at() - c.clock(), 1500ms);
  EXPECT_LE(c.wakes_at() - c.clock(), 3s);
}

TEST(AWaiter, LooksInCaseACallIsLost) {  // W6
  conversation c = one_who_waits(8);
  EXPECT_LE(c.wakes_at() - c.clock(), 320ms);
  c.skip(320ms);
  c.wake();
  EXPECT_EQ(c.sent(verb::join), (nodes{1}));
  c.answer_waiting(1, answer::refused, 7);
  EXPECT_EQ(c.sent(verb::acquire), (nodes{})) << "it moves up";
  c.skip(320ms);
  c.wake();
  c.answer_waiting(1, answer::refused, 7);
  EXPECT_EQ(c.sent(verb::acquire), (nodes{0, 1, 2})) << "the key there may be the only one";
}

// Who cannot reach its lead waits elsewhere; there it may be served again and again.
TEST(AWaiter, ThatIsNotServedJoinsThoseWhoWaitElsewhere) {  // W10
  for (const bool others : {false, true}) {
    conversation c = one_who_waits(3);
    c.skip(320ms);
    c.wake();
    c.answer_waiting(1, answer::refused, 3);
    ASSERT_EQ(c.where(), state::acquiring);
    c.answer(1, answer::refused, 900ms);
    c.answer(0, answer::refused, 900ms);
    EXPECT_EQ(c.sent(verb::join), (nodes{1, 2}));
    EXPECT_EQ(queue_of(c, verb::join, 2), queueing::join_if_waiters);
    c.answer(2, answer::refused, 900ms);
    c.answer(2, answer::foreign);
    c.answer_waiting(2, answer::refused, others ? 1 : 0);
    c.cancel();
    // The lead's poll is still unanswered, so the waiter leaves there twice (W9).
    EXPECT_EQ(c.sent(verb::leave), (others ? nodes{1, 2, 1} : nodes{1, 1}));
  }
}

TEST(AWaiter, LooksSoonWhereItCannotBeCalled) {
  node_view r = led_by(1);
  r.subscribed = {};
  conversation c(fair_terms(), r);
  c.acquire();
  refuse(c);
  c.answer_waiting(1, answer::refused, 3);
  EXPECT_LE(c.wakes_at() - c.clock(), 20ms);
}

TEST(AWaiter, JoinsAgainOnceItCanBeCalled) {
  node_view r = led_by(1);
  r.subscribed = {};
  conversation c(fair_terms(), r);
  c.acquire();
  refuse(c);
  c.answer_waiting(1, answer::refused, 3);
  c.set_reach(led_by(1));
  EXPECT_EQ(c.sent(verb::join), (nodes{1}));
}

TEST(AWaiter, JoinsTheQueueOfTheNextLeadAndLeavesTheOld) {
  conversation c = one_who_waits();
  c.set_reach(led_by(2));
  EXPECT_EQ(c.sent(verb::join), (nodes{2}));
  EXPECT_EQ(c.sent(verb::leave), (nodes{1}));
}

TEST(AWaiter, LeavesTheQueueOfANodeWhoseMasterIsBeingLookedUp) {  // W9
  conversation c = one_who_waits();
  c.set_reach({.up = {}, .connecting = node_set::first(3)});
  c.cancel();
  EXPECT_EQ(c.sent(verb::leave), (nodes{1}));
}

TEST(AWaiter, LeavesTheQueueOfALeadThatWasCutOffOnceItIsBack) {
  conversation c = one_who_waits();
  node_view cut_off = led_by(2);
  cut_off.up.erase(1);
  c.set_reach(cut_off);
  EXPECT_EQ(c.sent(verb::leave), (nodes{}));
  c.set_reach(led_by(2));
  c.answer_waiting(2, answer::refused, 0);
  c.cancel();
  EXPECT_EQ(c.sent(verb::leave), (nodes{1, 2}));
}

TEST(AWaiter, JoinsTheQueueOfTheNextLeadAlsoAfterAnAttemptMeanwhile) {
  conversation c = one_who_waits();
  c.skip(130ms);
  c.wake();
  ASSERT_EQ(c.sent(verb::join), (nodes{1})) << "which has stopped";
  c.pass(50ms);
  ASSERT_EQ(c.where(), state::acquiring);
  c.set_reach(led_by(2));
  c.answer(0, answer::refused, 900ms);
  c.answer(2, answer::refused, 900ms);
  EXPECT_EQ(c.sent(verb::join).front(), 2);
}

TEST(AWaiter, GoesByItsPolicyWithoutALead) {
  conversation c = one_who_waits();
  c.set_reach(led_by({}));
  c.pass(20ms);
  EXPECT_EQ(c.where(), state::acquiring);
}

TEST(AWaiter, LeavesItsPlaceWhenItIsCancelledOrGranted) {  // W9
  conversation cancelled = one_who_waits();
  cancelled.cancel();
  EXPECT_EQ(cancelled.sent(verb::leave), (nodes{1}));
  conversation c = one_who_waits();
  c.skip(200ms);
  c.wake();
  c.answer_waiting(1, answer::absent, 0);
  c.answer_all(answer::yes);
  ASSERT_TRUE(c.held());
  EXPECT_EQ(c.times(event::acquired), 1);
}

TEST(ACallInVain, PutsItInFrontAgain) {  // W7
  conversation c = one_who_waits();
  c.call(1);
  c.answer(0, answer::refused, 900ms);
  c.answer(2, answer::refused, 900ms);
  EXPECT_EQ(c.sent(verb::join), (nodes{1, 1}));
  EXPECT_EQ(queue_of(c, verb::join, 1), queueing::join_front);
  EXPECT_EQ(c.sent(verb::leave), (nodes{}));
}

TEST(ACallInVain, PutsItInFrontBeforeItsRollbackFreesTheLead) {  // W7, W13
  conversation c = one_who_waits();
  c.answer_all(answer::refused);
  c.call(1);
  c.answer(1, answer::yes);
  c.answer(0, answer::refused, 900ms);
  c.answer(2, answer::refused, 900ms);
  const auto& to_lead = c.unanswered(1);
  ASSERT_EQ(to_lead.size(), 3U);
  EXPECT_EQ(to_lead[0].queue, queueing::join_front);
  EXPECT_TRUE(to_lead[0].options.returns_turn);
  EXPECT_EQ(to_lead[1].what, verb::release);
  EXPECT_EQ(to_lead[2].queue, queueing::join_front);
  EXPECT_FALSE(to_lead[2].options.returns_turn) << "it may cross the next wake-up";
}

TEST(ACallInVain, IsHandedOnWithoutAQuorumOfAnswers) {  // W8
  conversation c = one_who_waits();
  c.call(1);
  c.answer(1, answer::yes);
  c.pass(50ms);
  EXPECT_EQ(c.where(), state::pausing);
  EXPECT_EQ(c.sent(verb::leave), (nodes{1}));
  EXPECT_EQ(queue_of(c, verb::leave, 1), queueing::take_over);
}

// Wakes a waiter until it passes its turn. Each attempt takes `round_trip`, and wins only the lead.
int wakeups_until_passed_on(nanoseconds round_trip, answer of_last_node) {
  lock_config t = fair_terms();
  t.node_timeout = 400ms;
  conversation c(t, led_by(1));
  c.acquire();
  refuse(c);
  for (int wakeups = 1; wakeups < 100; ++wakeups) {
    c.answer_all(answer::refused);
    c.call(1);
    while (c.where() == state::pausing) c.pass(1ms);
    c.pass(round_trip);
    c.answer(1, answer::yes);
    c.answer(0, answer::refused, 900ms);
    c.answer(2, of_last_node, 900ms);
    if (!c.sent(verb::leave).empty()) return wakeups;
    c.answer(1, answer::yes);
    if (!c.unanswered(2).empty()) c.answer(2, answer::absent);
  }
  return 0;
}

TEST(ACallInVain, IsToleratedLongerIfNoOtherWaiterCouldHaveWon) {  // W8, W13
  EXPECT_EQ(wakeups_until_passed_on(1ms, answer::refused), 16);
  EXPECT_EQ(wakeups_until_passed_on(1ms, answer::error), 3);
  EXPECT_EQ(wakeups_until_passed_on(150ms, answer::refused), 3);
}

TEST(ACallInVain, IsHandedOnByWhoeverDoesNotWantItAnyMore) {  // W9
  conversation c = one_who_waits();
  c.call(1);
  c.cancel();
  EXPECT_EQ(c.sent(verb::leave), (nodes{1}));
  EXPECT_EQ(queue_of(c, verb::leave, 1), queueing::take_over);
}

TEST(ARelease, CallsOnTheLeadAndDeletesElsewhere) {  // W2
  conversation c(fair_terms(), led_by(1));
  c.acquire();
  c.answer_all(answer::yes);
  c.release();
  EXPECT_EQ(queue_of(c, verb::release, 0), queueing::none);
  EXPECT_EQ(queue_of(c, verb::release, 1), queueing::wake_and_reserve);
  c.answer(0, answer::yes);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.emitted(), event::released) << "without waiting for the lead";
}

TEST(ARelease, WakesPastAnotherKeyOnlyIfItKnowsOfWaiters) {  // W3, W13
  conversation newcomer(fair_terms(), led_by(1));
  newcomer.acquire();
  newcomer.answer(0, answer::yes);
  newcomer.answer(2, answer::yes);
  newcomer.release();
  ASSERT_EQ(newcomer.unanswered(1).back().queue, queueing::wake_and_reserve);
  EXPECT_EQ(newcomer.unanswered(1).back().options, command_options{});

  conversation woken = one_who_was_called();
  woken.release();
  EXPECT_EQ(woken.unanswered(1).back().options,
            (command_options{.has_turn = true, .ignores_stale_key = true}));
}

TEST(ARelease, KeepsTheKeysWhereWaitersAreKnown) {  // W2, W3
  conversation c = one_who_was_called();
  c.release();
  EXPECT_EQ(queue_of(c, verb::release, 0), queueing::reserve);
  c.answer_waiting(0, answer::yes, 0);
  c.answer_waiting(2, answer::yes, 0);
  EXPECT_EQ(c.where(), state::releasing) << "it waits for the lead's answer";
  c.answer_waiting(1, answer::yes, 2);
  EXPECT_EQ(c.emitted(), event::released);
  EXPECT_EQ(c.sent(verb::release), (nodes{}));
  EXPECT_TRUE(c.op().scheduler().waiter().others.waiters_at.contains(1));
}

TEST(ARelease, FreesWhatWasKeptIfNobodyWasCalled) {  // W3
  conversation c = one_who_was_called();
  c.release();
  c.answer_waiting(0, answer::yes, 0);
  c.answer_waiting(2, answer::yes, 0);
  c.answer_waiting(1, answer::yes, 0);
  EXPECT_EQ(c.sent(verb::release), (nodes{0, 2}));
  EXPECT_EQ(queue_of(c, verb::release, 0), queueing::drop_reservation);
}

TEST(ARelease, FreesWhatWasKeptIfTheLeadIsSilent) {  // W3
  conversation c = one_who_was_called();
  c.release();
  c.answer_waiting(0, answer::yes, 0);
  c.answer_waiting(2, answer::yes, 0);
  c.pass(50ms);
  EXPECT_EQ(c.times(event::released), 1);
  EXPECT_EQ(c.where(), state::ended);
}

TEST(ARelease, LooksNowAndThenForThoseWhoWaitElsewhere) {  // W10
  int looks = 0;
  for (std::uint64_t i = 0; i < 80; ++i) {
    conversation c(fair_terms(), led_by(1), {i, i});
    c.acquire();
    c.answer_all(answer::yes);
    c.release();
    looks += queue_of(c, verb::release, 0) == queueing::count_waiters ? 1 : 0;
  }
  EXPECT_EQ(looks, 10);
}

TEST(ARelease, CallsThoseWhoWaitElsewhere) {  // W10
  conversation c = one_who_was_called();
  c.release();
  c.answer_waiting(0, answer::yes, 3);
  c.answer_waiting(2, answer::yes, 0);
  c.answer_waiting(1, answer::yes, 0);
  EXPECT_EQ(c.sent(verb::leave), (nodes{0}));
  EXPECT_TRUE(c.op().scheduler().waiter().others.waiters_at.contains(0));
}

TEST(ARelease, CallsWhereSomebodyWaitedBeforeOnAnotherNode) {  // W10
  conversation c(fair_terms(), led_by(1));
  c.expect_others(node_set::first(1));
  c.acquire();
  c.answer_waiting(1, answer::refused, 0);
  c.call(1);
  c.answer_all(answer::yes);
  ASSERT_TRUE(c.held());
  c.release();
  EXPECT_EQ(queue_of(c, verb::release, 0), queueing::wake_and_reserve)
      << "each queue would serve itself";
  EXPECT_EQ(queue_of(c, verb::release, 1), queueing::reserve);
}

TEST(ARelease, FreesTheKeysForAllOnceInAWhile) {  // W11
  conversation c = one_who_was_called(2s);
  c.release();
  EXPECT_EQ(queue_of(c, verb::release, 0), queueing::count_waiters);
  EXPECT_EQ(queue_of(c, verb::release, 1), queueing::wake_only);
}

TEST(a_release_that_only_wakes, reports_a_loss_since_it_hands_no_token_over) {  // R7
  for (const auto& [streak, is_lost] : {std::pair(2s, true), {0s, false}}) {
    conversation c = one_who_was_called(streak);
    c.release();
    c.answer_waiting(1, answer::yes, 1);
    c.answer(0, answer::foreign);
    c.answer(2, answer::foreign);
    EXPECT_EQ(c.op().error() == errc::lost, is_lost) << streak.count();
  }
}

TEST(ARelease, ThatIsSentAgainCallsNobody) {
  conversation c = one_who_was_called();
  c.release();
  c.answer(1, answer::error);
  c.answer_waiting(0, answer::yes, 0);
  c.answer_waiting(2, answer::yes, 0);
  c.skip(50ms);
  c.wake();
  EXPECT_EQ(c.sent(verb::release), (nodes{1}));
  EXPECT_EQ(queue_of(c, verb::release, 1), queueing::none);
}

TEST(WhoHasJustHadIt, StandsBehindTheOthers) {  // W5
  conversation c(fair_terms(), led_by(1));
  c.expect_others(node_set::first(1));
  c.acquire();
  EXPECT_EQ(c.sent(verb::acquire), (nodes{}));
  EXPECT_EQ(c.sent(verb::join), (nodes{1}));
  c.pass(50ms);
  EXPECT_EQ(c.where(), state::acquiring) << "whatever becomes of the queue";
}

}  // namespace
}  // namespace redlock::core
