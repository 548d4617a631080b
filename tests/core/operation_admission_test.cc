// An operation under overload, and in a client that is paused (rules A).

#include "conversation.h"

namespace redlock::core {
namespace {

using state = lock_operation::state;

constexpr admission_state full{.has_room = false};
constexpr admission_state stalled{.has_room = false, .is_stalled = true};

lock_config waiting_for(nanoseconds wait) {
  lock_config t = plain_config();
  t.wait = wait;
  return t;
}

// The client stands still between the start of the attempt and its writes.
void pause_before_writing(conversation& c) {
  c.skip(40ms);
  c.set_admission(full);
  for (const node_id n : node_set::first(3)) c.write(n);
  c.set_admission({});
}

TEST(Admission, StartsTheTimeoutAndTheValidityOfAFirstAttemptWhateverItsWait) {  // A1
  for (const nanoseconds wait : {0ms, 1ms, 10'000ms}) {
    conversation c(waiting_for(wait));
    c.set_admission(full);
    c.acquire();
    c.pass(2s);
    c.wake();
    ASSERT_EQ(c.op().attempt(), 0U);
    c.set_admission({});
    c.wake();
    EXPECT_EQ(c.op().attempt_start(), c.now());
    c.pass(49ms);
    c.answer(0, answer::yes);
    c.answer(1, answer::yes);
    EXPECT_TRUE(c.held());
  }
}

TEST(Admission, KeepsARetryOnlyUntilTheEndOfItsWait) {  // A1
  conversation c(waiting_for(1s));
  c.acquire();
  c.set_admission(full);
  for (const node_id n : node_set::first(3)) c.answer(n, answer::refused);
  c.pass(999ms);
  EXPECT_EQ(c.op().scheduler().next_priority(), priority::retry);
  EXPECT_EQ(c.where(), state::pausing);
  c.pass(1ms);
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().error(), errc::held_by_other);
  EXPECT_EQ(c.op().attempt(), 1U);
}

TEST(Admission, FailsInAStalledQueueOnceTheWaitIsOver) {  // A3
  conversation at_once(plain_config());
  at_once.set_admission(stalled);
  at_once.acquire();
  EXPECT_EQ(at_once.emitted(), event::gave_up);
  EXPECT_EQ(at_once.op().error(), errc::no_quorum);

  conversation later(waiting_for(1s));
  later.set_admission(stalled);
  later.acquire();
  later.pass(999ms);
  EXPECT_EQ(later.where(), state::contacting);
  later.pass(1ms);
  EXPECT_EQ(later.emitted(), event::gave_up);
}

TEST(APause, TimesNoAttemptOutWhoseRepliesAreUnread) {  // A4
  conversation c(plain_config());
  c.acquire();
  c.skip(80ms);
  c.wake_with_unread(31ms);
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_TRUE(c.held());
  EXPECT_EQ(c.op().valid_until(), c.now() - 80ms + 1000ms - 12ms);
}

TEST(APause, CountsAgainstTheValidityAndTheAttemptLimit) {  // A4, G3, G8
  for (const milliseconds ttl : {1'000ms, 60'000ms}) {
    lock_config t = plain_config();
    t.ttl = ttl;
    conversation c(t);
    c.acquire();
    c.skip(std::min(ttl, default_attempt_limit + 1ms));
    c.answer(0, answer::yes);
    c.answer(1, answer::yes);
    EXPECT_EQ(c.emitted(), event::gave_up);
    EXPECT_EQ(c.op().error(), errc::too_slow);
  }
}

TEST(ARepetitionBeyondTheWait, EndsTheAcquireAtOnceIfItsConnectionBreaks) {  // G4, G8, A7
  lock_config t = plain_config(1);
  t.wait = 15ms;
  t.attempt_limit = 10ms;
  conversation c(t);
  c.acquire();
  c.pass(20ms);
  c.answer(0, answer::yes);
  c.pass(0ms);
  c.answer(0, answer::yes);  // the rollback
  ASSERT_EQ(c.op().attempt(), 2U);
  c.set_reach(node_availability{.reconnecting = {0}});
  c.answer(0, answer::unreachable);
  EXPECT_EQ(c.emitted(), event::gave_up);
}

TEST(APause, ReopensAnUnsentAttemptBeyondTheWaitAndTheLimitOnAttempts) {  // A4
  for (const nanoseconds wait : {0ms, 1ms}) {
    conversation c(one_attempt(waiting_for(wait)));
    for (const node_id n : node_set::first(3)) c.block(n);
    c.acquire();
    pause_before_writing(c);
    c.pass(0ms);
    ASSERT_EQ(c.op().attempt(), 2U);
    EXPECT_EQ(c.op().attempt_start(), c.now());
    c.pass(49ms);
    c.answer(0, answer::yes);
    c.answer(1, answer::yes);
    EXPECT_TRUE(c.held());
  }
}

TEST(APause, AtTheEndOfAWaitKeepsTheReasonOfTheAttemptBefore) {  // A4
  conversation c(waiting_for(1s));
  c.acquire();
  for (const node_id n : node_set::first(3)) c.answer(n, answer::refused);
  c.answer(2, answer::foreign);
  for (const node_id n : node_set::first(3)) c.block(n);
  c.stand_still(100ms);
  ASSERT_EQ(c.op().attempt(), 2U);
  c.skip(1s);
  pause_before_writing(c);
  EXPECT_EQ(c.where(), state::ended);
  EXPECT_EQ(c.op().error(), errc::held_by_other);
}

TEST(APause, ReopensAtMostThreeAttempts) {  // A4
  conversation c(plain_config());
  for (int i = 0; i < 4; ++i) {
    for (const node_id n : node_set::first(3)) c.block(n);
    i == 0 ? c.acquire() : c.wake();
    pause_before_writing(c);
  }
  EXPECT_EQ(c.where(), state::ended);
  EXPECT_EQ(c.op().error(), errc::no_quorum);
  EXPECT_EQ(c.op().attempt(), 4U);
}

}  // namespace
}  // namespace redlock::core
