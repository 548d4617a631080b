// Permits of a semaphore (E7): each is a slot that a quorum grants, and an operation that finds one
// taken asks for another.

#include "core/conversation.h"

namespace redlock::core {
namespace {

using state = lock_operation::state;

lock_config permit_terms(permit_count permits, nanoseconds wait = 0ns) {
  lock_config t = plain_config();
  t.mode = lock_mode::permit;
  t.permits = permits;
  t.wait = wait;
  return t;
}

permit_id asked_for(const conversation& c) { return c.unanswered(0).back().permit; }

// Nodes 0 and 1 have given that slot to others, and have these free.
void refuse_permit(conversation& c, permit_set free) {
  for (const node_id n : {node_id{0}, node_id{1}}) c.refuse_slot(n, free);
}

TEST(APermit, IsTheSameSlotOnAllNodesAndStaysSo) {
  conversation c(permit_terms(5));
  c.acquire();
  const permit_id one = asked_for(c);
  EXPECT_TRUE(one >= 1 && one <= 5);
  for (const command& sent : c.sent()) EXPECT_EQ(sent.permit, one);
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  ASSERT_TRUE(c.held());
  c.answer(2, answer::refused);
  c.renew();
  for (const command& sent : c.sent()) EXPECT_EQ(sent.permit, one);
}

TEST(APermit, IsLookedForAtOnceWhereAnotherIsFree) {  // also by whoever does not wait
  conversation c(permit_terms(5));
  c.acquire();
  const permit_id taken = asked_for(c);
  const permit_id free = taken == 3 ? 4 : 3;
  refuse_permit(c, bit_of(free));
  ASSERT_EQ(c.where(), state::pausing);
  c.pass(1ns);
  ASSERT_EQ(c.where(), state::acquiring);
  EXPECT_EQ(c.op().attempt(), 2U);
  EXPECT_EQ(asked_for(c), free);
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  EXPECT_TRUE(c.held());
}

TEST(APermit, IsRefusedWhereNoneIsFree) {
  conversation c(permit_terms(5));
  c.acquire();
  refuse_permit(c, 0);
  EXPECT_EQ(c.where(), state::ended);
  EXPECT_EQ(c.op().error(), errc::held_by_other);
}

TEST(ATry, HasOneTimeOutHoweverManySlotsItLooksAt) {  // G4
  conversation c(one_attempt(permit_terms(5)));
  c.acquire();
  c.skip(30ms);
  refuse_permit(c, 0b11111);
  c.pass(1ns);
  ASSERT_EQ(c.where(), state::acquiring);
  c.pass(19ms);
  ASSERT_EQ(c.where(), state::acquiring);
  c.pass(1ms);
  EXPECT_EQ(c.where(), state::ended);
  EXPECT_EQ(c.op().error(), errc::held_by_other) << "the first slot says more";
}

TEST(ATry, CountsAsOneAttemptHoweverManySlotsItLooksAt) {
  lock_config t = permit_terms(5, 10s);
  t.max_attempts = 2;
  conversation c(t);
  c.acquire();
  refuse_permit(c, 0b11111);
  c.pass(1ns);
  refuse_permit(c, 0);
  EXPECT_EQ(c.where(), state::pausing) << "another attempt is left";
  c.pass(40ms);
  ASSERT_EQ(c.where(), state::acquiring);
  refuse_permit(c, 0);
  EXPECT_EQ(c.where(), state::ended);
}

lock_config waiting_terms() {
  lock_config t = permit_terms(60, wait_forever);
  t.fair = true;
  t.retry = {.policy = retry_policy::fixed, .delay = 1h, .max = 1h};
  return t;
}
TEST(APermit, IsTheOneThatACallNames) {  // E5
  const lock_config t = waiting_terms();
  conversation c(t, led_by(1));
  c.acquire();
  refuse_permit(c, 0);
  c.join_as_shared(1, 0);
  c.call(1, false, 0ns, 42);
  c.pass(10ms);
  ASSERT_EQ(c.where(), state::acquiring);
  EXPECT_EQ(asked_for(c), 42);
  EXPECT_TRUE(c.unanswered(0).back().options.ignores_flags)
      << "flags do not keep out who was called";
}

TEST(APermit, ThatACallNamedIsTheNextOnesIfAnotherWasGot) {  // W9
  const lock_config t = waiting_terms();
  conversation c(t, led_by(1));
  c.acquire();
  refuse_permit(c, 0);
  c.join_as_shared(1, 0);
  c.call(1, false, 0ns, 42);
  c.pass(10ms);
  c.call(1, false, 0ns, 17);  // another call, while it asks for the first
  c.answer(0, answer::yes);
  c.answer(1, answer::yes);
  ASSERT_TRUE(c.held());
  EXPECT_EQ(c.sent(verb::leave), std::vector<node_id>{1});
}

TEST(APermit, IsTakenBackWhereItWasSetWhenTheTryGoesOn) {  // R1
  conversation c(permit_terms(5));
  c.acquire();
  c.answer(2, answer::yes);
  refuse_permit(c, 0b11111);
  EXPECT_EQ(c.sent(verb::release), std::vector<node_id>{2});
  c.pass(1ns);
  EXPECT_EQ(c.sent(verb::acquire), (std::vector<node_id>{0, 1})) << "it has yet to answer (R4)";
  c.answer(2, answer::yes);
  EXPECT_EQ(c.sent(verb::acquire), std::vector<node_id>{2});
}

TEST(APermit, IsReleasedWithOtherSlotsOnlyWhereARollbackIsUnconfirmed) {  // R4
  conversation c(permit_terms(5));
  c.acquire();
  c.answer(2, answer::yes);
  refuse_permit(c, 0b11111);
  EXPECT_FALSE(c.unanswered(2).back().options.may_have_other_permits);
  c.answer(2, answer::error);
  c.pass(1ns);
  c.answer_all(answer::yes);
  ASSERT_TRUE(c.held());
  c.release();
  for (const node_id n : node_set::first(3))
    EXPECT_EQ(c.unanswered(n).back().options.may_have_other_permits, n == 2);
}

TEST(APermit, KeepsItsTurnWhileItTriesAnotherSlot) {  // W13
  conversation c(waiting_terms(), led_by(1));
  c.acquire();
  refuse_permit(c, 0);
  c.join_as_shared(1, 0);
  c.call(1, false, 0ns, 42);
  c.pass(10ms);
  refuse_permit(c, 0b1);
  ASSERT_EQ(c.sent(verb::join), std::vector<node_id>{1});
  EXPECT_EQ(c.unanswered(1).back().queue, queueing::join_front);
  c.pass(1ns);
  EXPECT_EQ(asked_for(c), 1);
}

}  // namespace
}  // namespace redlock::core
