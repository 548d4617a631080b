// operation, up to the grant: validity, tokens, waiting, cancelling, rollback (rules G, T, R).

#include <gtest/gtest.h>

#include "core/conversation.h"
#include "exhaustive.h"

namespace redlock::core {
namespace {

using state = lock_operation::state;

TEST(Operation, CountsItsValidityFromBeforeTheSendAndNotFromTheReply) {  // G2, B10, B35
  conversation c(plain_config());
  c.pass(5s);
  c.acquire();
  c.pass(30ms);
  c.answer(0, answer::yes);
  c.pass(10ms);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.emitted(), event::acquired);
  EXPECT_EQ(c.valid_until(), 5s + 1000ms - 10ms - 2ms);
}

// G2, B10, B74: full ttl after a long wait
TEST(Operation, CountsItsValidityFromTheWinningAttempt) {
  lock_config t = plain_config();
  t.wait = 20s;
  conversation c(t);
  c.acquire();
  nanoseconds start = 0ns;
  while (c.clock() < 10s) {
    start = c.clock();
    c.answer_all(answer::refused);
    while (c.where() == state::pausing) c.pass(c.wakes_at() - c.clock());
  }
  start = c.clock();
  for (node_id n = 0; n < 3; ++n) {
    while (c.unanswered(n).front().what == verb::release) c.answer(n, answer::foreign);
  }
  c.pass(7ms);
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.emitted(), event::acquired);
  EXPECT_GT(c.op().attempt(), 100U);
  EXPECT_EQ(c.valid_until(), start + 1000ms - 12ms);
}

TEST(Operation, TakesTheDriftOfTheWholeTtlAndTwoMillisecondsOff) {  // C3, B19: rounded against us
  lock_config t;
  t.drift_factor = 0.01;
  EXPECT_EQ(t.drift(1000ms), 12ms);
  EXPECT_EQ(t.drift(10'000ms), 102ms);
  EXPECT_EQ(t.drift(1ms), 2'010'000ns);
  t.drift_factor = 0;
  EXPECT_EQ(t.drift(1h), 2ms);
  t.drift_factor = 1.0 / 3;
  EXPECT_GE(t.drift(1ms), 2'333'334ns);
  t.drift_factor = 0.5;
  EXPECT_EQ(t.drift(24h * 365), 12h * 365 + 2ms);
}

TEST(Operation, WaitsForANodeNoLongerThanHalfItsTtl) {
  lock_config t = plain_config();
  EXPECT_EQ(t.effective_timeout(), 50ms);
  t.ttl = 61ms;
  EXPECT_EQ(t.effective_timeout(), 30'500us);
}

TEST(Operation, IsTooSlowIfNoMoreThanMinValidityIsLeft) {  // G3, B11
  for (const auto& [late, granted] : {std::pair{0ns, false}, {1ns, false}, {-1ns, true}}) {
    lock_config t = plain_config();
    t.min_validity = 960ms;
    conversation c(t);
    c.acquire();
    c.answer(0, answer::yes);
    c.pass(28ms + late);  // 1000 - 12 - 28 = 960
    c.answer(1, answer::yes);
    EXPECT_EQ(c.emitted(), granted ? event::acquired : event::gave_up);
    if (granted) continue;
    EXPECT_EQ(c.op().error(), errc::too_slow);
    EXPECT_EQ(c.sent(verb::release), (std::vector<node_id>{0, 1, 2}));
  }
}

TEST(Operation, IsTooSlowIfNoMoreThanItsStopMarginIsLeft) {  // G3
  for (const auto& [late, granted] : {std::pair{0ns, false}, {-1ns, true}}) {
    lock_config t = plain_config();
    t.stop_margin = 960ms;
    conversation c(t);
    c.acquire();
    c.answer(0, answer::yes);
    c.pass(28ms + late);
    c.answer(1, answer::yes);
    EXPECT_EQ(c.emitted(), granted ? event::acquired : event::gave_up);
  }
}

TEST(Operation, TriesAgainWhenItWasTooSlow) {
  lock_config t = plain_config();
  t.min_validity = 960ms;
  t.wait = 1s;
  conversation c(t);
  c.acquire();
  c.pass(40ms);
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.where(), state::pausing);
  EXPECT_EQ(c.op().error(), errc::too_slow);
}

TEST(Operation, NeverGrantsAnAttemptThatIsPastItsDeadline) {  // G4, B13
  conversation c(plain_config());
  c.acquire();
  c.answer(0, answer::yes);
  c.pass(50ms);
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().error(), errc::no_quorum);
  c.answer(1, answer::yes);
  EXPECT_FALSE(c.held());
}

TEST(Operation, GivesEveryAttemptANumberOfItsOwn) {  // T1
  lock_config t = plain_config();
  t.wait = wait_forever;
  conversation c(t);
  c.acquire();
  for (attempt_id k = 1; k <= 50; ++k) {
    ASSERT_EQ(c.where(), state::acquiring);
    for (const command& sent : c.sent()) ASSERT_EQ(sent.attempt, k);
    c.answer_all(answer::refused);
    c.answer_all(answer::foreign);
    c.pass(c.wakes_at() - c.clock());
  }
}

TEST(Operation, RollsBackWhereverItsAcquireMayHaveSetTheKey) {  // R1, B22, B24
  for (exhaustive ways; ways.next();) {
    conversation c(one_attempt(plain_config()));
    c.acquire();
    node_set reached = node_set::first(3);
    node_id n = 0;
    for (; n < 3 && c.where() == state::acquiring; ++n) {
      switch (ways.pick(4)) {
        case 0:
          c.answer(n, answer::yes);
          break;
        case 1:
          c.answer(n, answer::refused);
          reached.erase(n);
          break;
        case 2:
          c.answer(n, answer::error);
          break;
        case 3:
          c.cut(n);
          break;
      }
    }
    if (c.where() == state::held) continue;
    ASSERT_EQ(c.emitted(), event::gave_up);
    std::vector<node_id> now;
    for (const node_id id : reached& c.nodes().up) now.push_back(id);
    ASSERT_EQ(c.sent(verb::release), now) << "at once, to those that are up";
    for (const node_id id : reached - c.nodes().up) {
      c.connect(id);
      ASSERT_EQ(c.sent(verb::release), std::vector<node_id>{id}) << "to the others when they are";
    }
  }
}

TEST(Operation, CountsNoAnswerOfAnEarlierAttempt) {  // G5
  lock_config t = plain_config();
  t.wait = wait_forever;
  conversation c(t);
  c.acquire();
  c.pass(100ms);  // time out, wait for its release, and the second attempt
  ASSERT_EQ(c.where(), state::acquiring);
  ASSERT_EQ(c.op().attempt(), 2U);
  for (node_id n = 0; n < 3; ++n) c.answer(n, answer::yes);  // attempt 1
  EXPECT_EQ(c.where(), state::acquiring);
  for (node_id n = 0; n < 3; ++n) c.answer(n, answer::yes);  // its release
  EXPECT_EQ(c.where(), state::acquiring);
  c.answer(0, answer::yes);
  EXPECT_EQ(c.where(), state::acquiring);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.where(), state::held);
}

TEST(Operation, EndsAtOnceWhenCancelledAndRollsBackAllTheSame) {  // R1, B26, B76
  for (const state when : {state::idle, state::contacting, state::acquiring, state::pausing}) {
    lock_config t = plain_config();
    t.wait = wait_forever;
    const node_view fresh{{.up = {}, .connecting = node_set::first(3), .denied = {}}};
    conversation c(t, when == state::contacting ? fresh : all_up(3));
    if (when != state::idle) c.acquire();
    if (when == state::pausing) {
      c.answer_all(answer::refused);
      c.answer_all(answer::absent);
    }
    ASSERT_EQ(c.where(), when);
    c.cancel();
    EXPECT_EQ(c.emitted(), event::gave_up);
    EXPECT_EQ(c.op().error(), errc::cancelled);
    EXPECT_EQ(c.where(), state::ended);
    EXPECT_EQ(c.sent(verb::release).size(), when == state::acquiring ? 3U : 0U);
    EXPECT_EQ(c.op().finished(), when != state::acquiring);
    c.answer_all(answer::yes);
    EXPECT_TRUE(c.op().finished());
    c.pass(1h);
    EXPECT_EQ(c.times(event::acquired), 0);
  }
}

TEST(Operation, IsNotCancelledOnceItHolds) {  // lock_options::stop never ends a lease
  lock_config t = plain_config();
  conversation c(t);
  c.acquire();
  c.answer_all(answer::yes);
  c.cancel();
  EXPECT_EQ(c.emitted(), event::none);
  EXPECT_EQ(c.where(), state::held);
  c.release();
  c.cancel();
  EXPECT_EQ(c.where(), state::releasing);
  c.answer_all(answer::yes);
  c.cancel();
  EXPECT_TRUE(c.sent().empty());
  EXPECT_EQ(c.emitted(), event::none);
}

TEST(Operation, ReleasesNothingWhereItsAcquireWasNeverWritten) {  // R1, R3
  conversation c(plain_config());
  c.block(2);
  c.acquire();
  c.answer(0, answer::refused);
  c.answer(1, answer::refused);
  EXPECT_EQ(c.sent(verb::release), (std::vector<node_id>{}));
  c.write(2);
  EXPECT_TRUE(c.unanswered(2).empty());
  EXPECT_TRUE(c.op().finished());
}

TEST(Operation, TellsWhomItCouldNotAskFromWhoDidNotAnswer) {  // R3
  conversation c(plain_config());
  c.block(1);
  c.acquire();
  c.pass(50ms);
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().votes().said(0), answer::timed_out);
  EXPECT_EQ(c.op().votes().said(1), answer::unsent);
}

// A pause of the client makes a connected Sentinel group or cluster fresh again.
TEST(Operation, ReportsACommandAsUnsentUnlessItsNodeIsDown) {  // R3, A4
  conversation c(one_attempt(plain_config()));
  c.acquire();
  c.set_reach({.up = {0}, .connecting = {1}});
  c.answer(1, answer::unsent);
  c.answer(2, answer::unsent);
  EXPECT_EQ(c.op().votes().said(1), answer::unsent);
  EXPECT_EQ(c.op().votes().said(2), answer::unreachable);
}

// What a stopped node has to do must not grow with every attempt of all that wait.
TEST(Operation, AsksANodeAgainOnlyOnceItHasAnsweredForTheAttemptBefore) {  // R4
  lock_config t = plain_config();
  t.wait = 10s;
  conversation c(t);
  c.acquire();
  c.pass(1s);
  EXPECT_GT(c.op().attempt(), 5U);
  EXPECT_EQ(c.unanswered(0).size(), 2U) << "one acquire, and one release";
  while (c.where() != state::acquiring) c.pass(1ms);
  c.answer(0, answer::yes);
  EXPECT_TRUE(c.sent().empty());
  c.answer(0, answer::yes);
  EXPECT_EQ(c.sent(verb::acquire), std::vector<node_id>{0}) << "within the attempt";
}

TEST(Operation, NeverSendsWhatIsUnsentWhenItsRoundEnds) {  // R3
  conversation c(plain_config(5), {.up = node_set::first(3), .connecting = {}, .denied = {}});
  c.acquire();
  const command acquire{.node = 0, .what = verb::acquire, .attempt = 1, .round = 1, .ttl = 1000ms};
  EXPECT_TRUE(c.op().wants(acquire, c.now()));
  EXPECT_TRUE(c.op().wants(acquire, c.now() + 37ms));
  EXPECT_FALSE(c.op().wants(acquire, c.now() + 38ms)) << "no answer would come in time";
  for (node_id n = 0; n < 3; ++n) c.answer(n, answer::yes);
  EXPECT_EQ(c.where(), state::held);
  EXPECT_FALSE(c.op().wants(acquire, c.now()));
}

TEST(OperationDeathTest, EndsTheProcessWhenItIsAskedForWhatCannotBe) {
  conversation c(plain_config());
  EXPECT_DEATH(c.renew(), "");
  EXPECT_DEATH(c.release(), "");
  c.acquire();
  EXPECT_DEATH(c.acquire(), "");
  EXPECT_DEATH(c.release(), "");
  lock_config t = plain_config();
  t.ttl = 0ms;
  EXPECT_DEATH(conversation{t}, "");
  t.ttl = 100ms;
  t.stop_margin = 100ms;
  EXPECT_DEATH(conversation{t}, "");
}

}  // namespace
}  // namespace redlock::core
