// operation, of nodes whose votes do not count for a while, or not any more (rules D3, D4).

#include <gtest/gtest.h>

#include "core/conversation.h"

namespace redlock::core {
namespace {

using state = lock_operation::state;

node_view guarded(std::size_t nodes, std::initializer_list<node_id> which) {
  node_view r = all_up(nodes);
  for (const node_id n : which) r.guarded.insert(n);
  return r;
}

lock_config waiting() {
  lock_config t = plain_config();
  t.wait = 10s;
  return t;
}

TEST(Operation, SendsAGuardedNodeNoAcquire) {  // D3
  conversation c(plain_config(), guarded(3, {1}));
  c.acquire();
  EXPECT_EQ(c.sent(verb::acquire), (std::vector<node_id>{0, 2}));
}

TEST(Operation, FailsAtOnceWithNothingSentWhereGuardedNodesLeaveNoQuorum) {  // D3, G4
  conversation c(plain_config(), guarded(3, {0, 1}));
  c.acquire();
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().error(), errc::no_quorum);
  EXPECT_TRUE(c.sent().empty());
  EXPECT_EQ(c.op().votes().said(0), answer::guarded);
}

TEST(Operation, GivesAGuardedNodeRefillsRenewalsAndReleases) {  // D3
  conversation c(plain_config(), guarded(3, {1}));
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(2, answer::yes);
  ASSERT_EQ(c.emitted(), event::acquired);
  EXPECT_EQ(c.sent(verb::refill), std::vector<node_id>{1});
  c.answer(1, answer::yes);
  EXPECT_EQ(c.op().nodes_held(), 3U);
  c.renew();
  EXPECT_EQ(c.sent(verb::renew).size(), 3U);
  c.answer(0, answer::error);
  c.answer(1, answer::yes);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.emitted(), event::renewed) << "its renewal votes count";
  c.release();
  EXPECT_EQ(c.sent(verb::release).size(), 3U);
}

TEST(Operation, CountsNoAcquireVoteOfANodeThatIsGuardedBeforeTheGrant) {  // D3
  conversation c(plain_config());
  c.acquire();
  c.answer(0, answer::yes);
  c.guard(0);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.where(), state::acquiring);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.emitted(), event::acquired);
}

TEST(Operation, CountsNoAcquireVoteThatArrivesFromANodeThatIsGuardedByThen) {  // D4
  conversation c(one_attempt(plain_config()));
  c.acquire();
  c.answer(0, answer::yes);
  c.guard(1);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.where(), state::acquiring);
  c.answer(2, answer::refused);
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.sent(verb::release).size(), 2U) << "R1";
}

TEST(Operation, WritesNoAcquireToANodeThatIsGuardedByThen) {  // D3
  conversation c(one_attempt(plain_config()),
                 {.up = node_set::first(2), .connecting = node_set::first(3) - node_set::first(2)});
  c.acquire();
  c.connect(2);
  c.guard(2);
  c.write(2);
  c.answer(1, answer::yes);
  c.answer(0, answer::refused);
  EXPECT_EQ(c.op().votes().said(2), answer::guarded);
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.sent(verb::release), std::vector<node_id>{1}) << "nothing was sent to it";
}

TEST(Operation, AsksNoNodeThatBecameGuardedWhileItOwedAReply) {  // D3, R4
  lock_config t = plain_config();
  t.wait = wait_forever;
  conversation c(t);
  c.acquire();
  c.answer(0, answer::refused);
  c.answer(1, answer::refused);
  c.pass(c.wakes_at() - c.clock());
  ASSERT_EQ(c.sent(verb::acquire), (std::vector<node_id>{0, 1}));
  c.guard(2);
  c.answer(2, answer::refused);  // the first attempt
  c.answer(2, answer::foreign);  // its rollback
  EXPECT_TRUE(c.sent(verb::acquire).empty());
}

TEST(Operation, CountsALateAcquireOfAGuardedNodeNowhere) {  // D3, D4
  conversation c(plain_config());
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  c.guard(2);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.op().nodes_held(), 2U);
  EXPECT_EQ(c.sent(verb::refill), std::vector<node_id>{2});
}

TEST(Operation, WaitsAGuardOut) {
  conversation c(waiting(), guarded(3, {0, 1}));
  c.acquire();
  c.pass(3s);
  EXPECT_EQ(c.where(), state::pausing);
  c.trust(0);
  c.pass(30ms);
  EXPECT_EQ(c.where(), state::acquiring) << "soon after the guard ended";
  c.answer(0, answer::yes);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.emitted(), event::acquired);
}

TEST(Operation, WaitsAfterAGuardNoLongerThanItsFirstPauseHoweverLongItsLast) {
  lock_config t = waiting();
  t.retry = {.policy = retry_policy::exponential, .delay = 20ms, .max = 1h};
  t.wait = wait_forever;
  conversation c(t, guarded(3, {0, 1}));
  c.acquire();
  c.pass(60s);
  ASSERT_EQ(c.where(), state::pausing);
  c.trust(0);
  c.pass(60ms);
  EXPECT_EQ(c.where(), state::acquiring);
}

TEST(Operation, WaitsAtFirstContactForNodesThatHaveAVote) {
  node_view r = guarded(3, {0});
  r.up.erase(2);
  r.connecting.insert(2);
  conversation c(plain_config(), r);
  c.acquire();
  EXPECT_EQ(c.where(), state::contacting);
  c.connect(2);
  EXPECT_EQ(c.where(), state::acquiring);
}

TEST(Operation, WaitsTwiceAsLongAtFirstContactWhileANodeLoadsScripts) {  // B5
  node_view r{{.connecting = node_set::first(3)}};
  r.has_slow_setup = true;
  conversation c(plain_config(), r);
  c.acquire();
  c.pass(1999ms);
  EXPECT_EQ(c.where(), state::contacting);
  c.pass(1ms);
  EXPECT_EQ(c.where(), state::acquiring);
}

TEST(Operation, SurvivesAStepOnOneNodeOfThreeIfAllThreeHaveTheKey) {  // D4
  conversation c(plain_config());
  c.acquire();
  c.answer_all(answer::yes);
  ASSERT_EQ(c.op().nodes_held(), 3U);
  c.step(1);
  EXPECT_EQ(c.where(), state::held);
  EXPECT_EQ(c.op().nodes_held(), 2U);
  c.step(2);
  EXPECT_EQ(c.where(), state::lost);
  EXPECT_EQ(c.times(event::lost), 1);
}

TEST(Operation, IsLostByAStepOnOneNodeIfOnlyAQuorumHasTheKey) {  // D4
  conversation c(plain_config());
  c.acquire();
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  c.step(2);
  EXPECT_EQ(c.where(), state::held) << "its vote was not counted";
  c.step(0);
  EXPECT_EQ(c.where(), state::lost);
}

TEST(Operation, CountsANodeAgainThatWasRenewedAfterItsStep) {  // D4
  conversation c(plain_config());
  c.acquire();
  c.answer_all(answer::yes);
  c.step(0);
  c.pass(100ms);
  c.renew();
  c.answer_all(answer::yes);
  ASSERT_EQ(c.op().nodes_held(), 3U);
  c.step(1);
  EXPECT_EQ(c.where(), state::held);
}

TEST(Operation, TakesARenewalVoteBackThatWasGivenBeforeTheStep) {  // D4
  conversation c(plain_config());
  c.acquire();
  c.answer_all(answer::yes);
  c.pass(100ms);
  c.renew();
  c.answer(0, answer::yes);
  c.step(0);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.times(event::renewed), 0);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.times(event::renewed), 1);
}

TEST(Operation, CountsTheRenewalVoteOnTheReplyThatShowedTheStep) {  // D4: it is of after the step
  conversation c(plain_config());
  c.acquire();
  c.answer_all(answer::yes);
  c.pass(100ms);
  c.renew();
  c.step(0);
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.times(event::renewed), 1);
}

TEST(Operation, AdoptsNothingOnVotesFromBeforeAStep) {  // D4
  conversation c(plain_config());
  c.adopt(1);
  c.answer(0, answer::yes);
  c.step(0);
  c.answer(1, answer::absent);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().error(), errc::no_quorum);
}

TEST(Operation, SendsAGuardedNodeNoAdoption) {  // T3
  conversation c(plain_config(), guarded(3, {1}));
  c.adopt(1);
  EXPECT_EQ(c.sent(verb::renew), (std::vector<node_id>{0, 2}));
  c.answer(0, answer::absent);
  c.answer(2, answer::yes);
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().error(), errc::no_quorum);
  EXPECT_EQ(c.op().votes().said(1), answer::guarded);
}

TEST(Operation, WritesNoAdoptionToANodeThatProvesGuardedAtFirstContact) {  // T3
  conversation c(plain_config(), {.up = {0, 1}, .connecting = {2}});
  c.adopt(1);
  c.connect(2);
  c.guard(2);
  c.write(2);
  EXPECT_TRUE(c.unanswered(2).empty());
}

TEST(Operation, CountsNoAdoptionVoteOfANodeThatIsGuardedBeforeTheGrant) {  // T3
  conversation c(plain_config());
  c.adopt(1);
  c.answer(0, answer::yes);
  c.guard(0);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.where(), state::adopting);
}

TEST(Operation, AdoptsAndRenewsOnNodesThatAreOnlyUnverified) {  // T3
  conversation c(plain_config());
  for (node_id n = 0; n < 3; ++n) c.reconnect_unverified(n, 5s);
  c.adopt(1);
  c.answer_all(answer::yes);
  ASSERT_EQ(c.where(), state::held);
  c.answer_all(answer::yes);
  c.renew();
  c.answer_all(answer::yes);
  EXPECT_EQ(c.times(event::renewed), 1);
}

TEST(Operation, TakesNoConfirmedReleaseBack) {  // D4 is about votes
  conversation c(plain_config());
  c.acquire();
  c.answer_all(answer::yes);
  c.release();
  c.answer(0, answer::yes);
  c.step(0);
  c.answer(1, answer::yes);
  EXPECT_EQ(c.emitted(), event::released);
}

}  // namespace
}  // namespace redlock::core
