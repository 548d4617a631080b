// Locks that several may hold (E): what an operation tells the nodes of itself, and what it makes
// of those who keep it out.

#include "core/conversation.h"

namespace redlock::core {
namespace {

using state = lock_operation::state;
using nodes = std::vector<node_id>;

// Three nodes, of which node 1 leads; it waits for ever.
lock_config waiting(lock_mode mode) {
  lock_config t = plain_config();
  t.wait = wait_forever;
  t.fair = true;
  t.mode = mode;
  t.retry = {.policy = retry_policy::fixed, .delay = 1h, .max = 1h};
  return t;
}
// Readers have the lock on every node.
void readers_refuse(conversation& c, bool would_deadlock = false) {
  for (const node_id n : {node_id{0}, node_id{2}, node_id{1}})
    c.refuse_as_shared(n, would_deadlock);
}

bool all_insist(const conversation& c, verb what) {
  return !c.sent(what).empty() && std::ranges::all_of(c.sent(), [what](const command& sent) {
    return sent.what != what ||
           (is_writer(sent.mode) ? sent.options.sets_flag : sent.options.ignores_flags);
  });
}

TEST(AWriter, LeavesFlagsWhereReadersRefuseItIfItWaits) {  // E3
  for (const lock_mode mode : {lock_mode::exclusive, lock_mode::reentrant}) {
    conversation c(waiting(mode), led_by(1));
    c.acquire();
    EXPECT_TRUE(all_insist(c, verb::acquire));
    lock_config t = waiting(mode);
    t.wait = 0ns;
    conversation once(t, led_by(1));
    once.acquire();
    EXPECT_FALSE(all_insist(once, verb::acquire));
  }
}

TEST(AWriter, TakesItsFlagsBackWhenItGivesUp) {  // E3
  conversation c(waiting(lock_mode::exclusive), led_by(1));
  c.acquire();
  c.refuse_as_shared(0);
  c.answer(2, answer::refused, 900ms);  // by one who does not share it, so there is no flag
  c.refuse_as_shared(1);
  c.cancel();
  EXPECT_EQ(c.sent(verb::release), (nodes{0, 1}));
  for (const command& sent : c.sent()) {
    EXPECT_EQ(sent.queue, sent.what == verb::release ? queueing::drop_reservation : queueing::none);
  }
}

TEST(AWriter, FollowsItsPolicyAgainOnceItHasNoFlags) {
  lock_config t = waiting(lock_mode::exclusive);
  t.fair = false;
  conversation c(t, all_up(3));
  c.acquire();
  readers_refuse(c);
  const auto is_held_by_one = [&c] {
    for (const node_id n : {node_id{0}, node_id{2}, node_id{1}}) {
      while (!c.unanswered(n).empty()) {
        const bool asks = c.unanswered(n).front().what == verb::acquire;
        c.answer(n, asks ? answer::refused : answer::absent, 1h);
      }
    }
  };
  for (const attempt_id k : {2U, 3U}) {  // two nodes decide the second, and the third still counts
    is_held_by_one();
    c.pass(300ms);
    ASSERT_EQ(c.op().attempt(), k) << "before its flags end";
  }
  is_held_by_one();
  c.pass(1s);
  EXPECT_EQ(c.op().attempt(), 3U);
  c.cancel();
  EXPECT_TRUE(c.sent(verb::release).empty());
}

TEST(AWriter, AttemptsInsteadOfPollingWhileOthersRead) {  // E3: only an attempt renews the flag
  conversation c(waiting(lock_mode::exclusive), led_by(1));
  const nanoseconds started = c.clock();
  c.acquire();
  readers_refuse(c);
  c.join_as_shared(1, 5);
  while (c.unanswered(1).empty()) c.pass(1ms);
  EXPECT_EQ(c.unanswered(1).front().what, verb::acquire);
  EXPECT_LE(c.clock(), started + flag_renewal + 1ms);
}

TEST(AWriter, FarBackInTheQueueAttemptsWheneverItPollsWhileOthersRead) {  // E3
  conversation c(waiting(lock_mode::exclusive), led_by(1));
  c.acquire();
  readers_refuse(c);
  c.join_as_shared(1, 12);
  while (c.unanswered(1).empty()) c.pass(1ms);
  ASSERT_EQ(c.op().attempt(), 1U);
  c.join_as_shared(1, 10);  // It has moved up.
  c.pass(1ms);
  EXPECT_EQ(c.op().attempt(), 2U);
}

TEST(AReader, MindsFlagsUntilItIsCalled) {  // E3
  conversation c(waiting(lock_mode::shared), led_by(1));
  c.acquire();
  EXPECT_FALSE(all_insist(c, verb::acquire));
  readers_refuse(c);
  c.join_as_shared(1, 0);
  c.call(1, false);
  c.pass(10ms);
  ASSERT_EQ(c.op().attempt(), 2U);
  for (const node_id n : {node_id{0}, node_id{1}, node_id{2}}) {
    EXPECT_TRUE(c.unanswered(n).back().options.ignores_flags);
  }
}

TEST(AReader, IsRefilledWhoeverWaits) {  // E3, N2
  conversation c(waiting(lock_mode::shared), led_by(1));
  c.acquire();
  c.answer(0, answer::yes);
  c.refuse_as_shared(2);
  c.answer(1, answer::yes);
  ASSERT_TRUE(c.held());
  EXPECT_TRUE(all_insist(c, verb::refill));
}

TEST(AnAcquire, EndsAtOnceIfWhoeverHasTheLockWaitsForIt) {  // E3
  conversation c(waiting(lock_mode::reentrant), led_by(1));
  c.acquire();
  c.refuse_as_shared(0, true);
  c.refuse_as_shared(2, true);
  EXPECT_EQ(c.emitted(), event::gave_up);
  EXPECT_EQ(c.op().error(), errc::would_deadlock);
}

TEST(ALeaseThatOthersMayShare, IsHandedOverLikeAPlainLock) {  // E5
  for (const lock_mode mode : {lock_mode::shared, lock_mode::reentrant}) {
    conversation c(waiting(mode), led_by(1));
    c.expect_others({1});
    c.acquire();
    c.join_as_shared(1, 0);
    c.call(1, false);
    c.pass(10ms);
    c.answer_all(answer::yes);
    ASSERT_TRUE(c.held());
    c.release();
    for (const command& sent : c.sent()) {
      EXPECT_EQ(sent.queue, sent.node == 1 ? queueing::wake_and_reserve : queueing::reserve);
      EXPECT_EQ(sent.mode, mode);
    }
    c.answer_all(answer::yes);
    EXPECT_EQ(c.times(event::released), 1);
    for (const node_id n : node_set{0, 2})
      EXPECT_EQ(c.unanswered(n).at(0).queue, queueing::drop_reservation);
  }
}

}  // namespace
}  // namespace redlock::core
