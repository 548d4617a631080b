// waiter_fsm by itself. In the operation as a whole: operation_queue_test.cc.

#include "core/waiting/waiter_fsm.h"

#include <gtest/gtest.h>

#include <vector>

#include "core/conversation.h"

namespace redlock::core {
namespace {

// An operation whose first attempt goes to three nodes, of which node 1 leads.
class one_who_waits {
 public:
  one_who_waits() {
    lock_.start_attempt({}, time_point{}, out_);
    waiter.on_attempt();
  }

  void hear_all() {
    for (const node_id n : nodes_.up)
      waiter.on_vote({.to = {.node = n}, .answer = answer::yes}, n == nodes_.lead, {});
  }
  void lose(errc why = errc::held_by_other) {
    say([&](const auto& c) { return waiter.on_attempt_failed(why, c); });
  }
  void join() {
    say([&](const auto& c) { return waiter.join_when_due(c); });
  }
  void answer(answer a, std::uint32_t before = 0) {
    const reply r{.to = asked_, .answer = a, .waiting = before};
    say([&](const auto& c) { return waiter.on_joined(r, c); });
  }
  void call() {
    say([&](const auto& c) { return waiter.on_wakeup({.from = 1}, c); });
  }
  void give_up() {
    say([&](const auto& c) {
      waiter.on_finished(c.port, false, nodes_.lead);
      return c.retry_at;
    });
  }
  void shorten_pause(nanoseconds span) { until_ = now_ + span; }
  void pass(nanoseconds span) { now_ += span; }

  [[nodiscard]] std::vector<verb> sent() const {
    std::vector<verb> all;
    for (const command& c : out_.commands()) all.push_back(c.what);
    return all;
  }
  [[nodiscard]] nanoseconds pauses_for() const { return until_ - now_; }

  waiter_fsm waiter;

 private:
  template <class Input>
  void say(Input input) {
    out_.clear();
    request_port port(lock_, now_, out_);
    until_ = input(waiter_fsm::context{.port = port,
                                       .nodes = nodes_,
                                       .last_votes = lock_.round().votes(),
                                       .key_left = {},
                                       .retry_at = until_,
                                       .retry_limit = time_point{1h},
                                       .is_pausing = true,
                                       .may_queue = true,
                                       .has_limit = false,
                                       .has_flag = false});
    for (const command& c : out_.commands()) {
      if (c.what == verb::join) asked_ = c;
    }
  }

  const lock_config config_ = plain_config();
  const node_view nodes_ = led_by(1);
  lock_fsm lock_{config_, {1, 1}, nodes_};
  outbox out_;
  time_point now_{1ms};
  time_point until_{1h};
  command asked_;
};

using verbs = std::vector<verb>;

TEST(AWaiter, BeginsWithTheAnswerOfAQuorum) {  // W5
  one_who_waits one;
  one.lose();
  EXPECT_TRUE(one.sent().empty());
  one.hear_all();
  one.join();
  EXPECT_EQ(one.sent(), verbs{verb::join});
  EXPECT_TRUE(one.waiter.is_listed(1));
}

TEST(AWaiter, GoesThroughItsStates) {  // W5, W7
  using enum waiter_fsm::state;
  one_who_waits one;
  EXPECT_EQ(one.waiter.where(), attempting);
  one.lose();
  EXPECT_EQ(one.waiter.where(), refused);
  one.hear_all();
  one.join();
  EXPECT_EQ(one.waiter.where(), queued);
  one.answer(answer::refused);
  one.call();
  EXPECT_EQ(one.waiter.where(), woken);
  one.waiter.on_attempt();
  one.lose();
  EXPECT_EQ(one.waiter.where(), turn_failed);
  EXPECT_EQ(one.waiter.next_timer(true, time_point{50ms}), time_point{50ms});
  one.hear_all();
  one.join();
  EXPECT_EQ(one.waiter.where(), queued);
}

TEST(AWaiter, AwaitsTheReplyToItsJoinEvenIfThePolicyWouldRetryEarlier) {  // W5
  one_who_waits w;
  w.hear_all();
  w.shorten_pause(1ms);
  w.lose();
  EXPECT_EQ(w.sent(), std::vector{verb::join});
  EXPECT_EQ(w.pauses_for(), 50ms);
}

TEST(AWaiter, RetriesAFreeLockAtOnceAgainAfterAWakeUp) {  // W5
  one_who_waits one;
  const auto fail_and_find_it_free = [&] {
    one.waiter.on_attempt();
    one.hear_all();
    one.lose();
    one.answer(answer::absent);
    return one.pauses_for();
  };
  EXPECT_EQ(fail_and_find_it_free(), 0ns);
  EXPECT_GT(fail_and_find_it_free(), 0ns);
  one.call();
  EXPECT_EQ(fail_and_find_it_free(), 0ns);
}

TEST(AWaiter, EndsThePauseWhenTheKeyIsFreeOrItIsCalled) {  // W4, W5
  one_who_waits one;
  one.hear_all();
  one.lose();
  one.answer(answer::refused, 3);
  EXPECT_GT(one.pauses_for(), 1min);
  one.call();
  EXPECT_EQ(one.pauses_for(), 0ns);
  one.waiter.on_attempt();
  EXPECT_TRUE(one.waiter.was_woken());

  one_who_waits other;
  other.hear_all();
  other.lose();
  other.answer(answer::absent);
  EXPECT_EQ(other.pauses_for(), 0ns);
}

TEST(AWaiter, IsHandedOnByWhoeverIsCalledAndHearsNoQuorum) {  // W8
  one_who_waits one;
  one.hear_all();
  one.lose();
  one.call();
  one.waiter.on_attempt();
  one.pass(60ms);  // nobody has answered
  one.lose(errc::no_quorum);
  one.join();
  EXPECT_TRUE(one.sent().empty()) << "it stays out for a while";
  EXPECT_FALSE(one.waiter.was_woken());
}

TEST(AWaiter, StaysListedIfAPollCrossesItsWakeUp) {  // W9
  for (const bool reply_comes_first : {false, true}) {
    one_who_waits one;
    one.hear_all();
    one.lose();
    one.answer(answer::refused);
    one.waiter.on_prompt();
    one.join();
    EXPECT_EQ(one.sent(), verbs{verb::join});
    if (reply_comes_first) one.answer(answer::refused);
    one.call();
    EXPECT_TRUE(one.waiter.is_listed(1));
  }
}

TEST(AWaiter, LeavesTwiceIfItsPollMayHaveCrossedAWakeUp) {  // W9
  for (const bool has_polled : {false, true}) {
    one_who_waits one;
    one.hear_all();
    one.lose();
    one.answer(answer::refused);
    if (has_polled) one.waiter.on_prompt();
    one.join();
    one.give_up();
    EXPECT_EQ(one.sent(), verbs(has_polled ? 2 : 1, verb::leave));
  }
}

TEST(AWaiter, SpacesItsAttemptsAfterManyWakeUps) {  // W14
  one_who_waits one;
  for (int i = 0; i < 3; ++i) one.call();
  EXPECT_EQ(one.pauses_for(), 0ns);
  for (int i = 0; i < 300; ++i) one.call();
  EXPECT_EQ(one.pauses_for(), 49ms);
}

}  // namespace
}  // namespace redlock::core
