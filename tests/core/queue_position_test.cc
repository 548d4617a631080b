// queue_position: the place of an operation among those who wait. In the operation as a whole:
// operation_queue_test.cc.

#include "core/waiting/queue_position.h"

#include <gtest/gtest.h>

#include <vector>

namespace redlock::core {
namespace {

using namespace std::chrono_literals;

// An operation that was refused by three nodes, of which node 1 leads.
class one_who_waits {
 public:
  one_who_waits() {
    nodes_.up = nodes_.calls = nodes_.queues = node_set::first(3);
    nodes_.lead = 1;
    others_.on_attempt();
  }

  void hear_all() {
    for (const node_id n : nodes_.up)
      others_.on_vote({.to = {.node = n}, .answer = answer::yes}, n == nodes_.lead);
  }
  void lose(errc why = errc::held_by_other) {
    say([&] { others_.on_attempt_lost(why, scene(), pause()); });
  }
  void join() {
    say([&] { others_.join_when_due(scene(), pause()); });
  }
  void answer(answer a, std::uint32_t before = 0) {
    const reply r{.to = asked_, .answer = a, .waiting = before};
    say([&] { others_.on_joined(r, true, scene(), pause()); });
  }
  void call(bool handed = true, nanoseconds handed_for = 0ns) {
    say([&] {
      others_.on_wakeup({.from = 1, .handed = handed, .handed_for = handed_for}, true, scene(),
                        pause());
    });
  }
  void shorten_pause(nanoseconds span) { until_ = now_ + span; }
  void pass(nanoseconds span) { now_ += span; }

  [[nodiscard]] queue_position& others() { return others_; }
  [[nodiscard]] queue_position::scene scene() {
    return {nodes_, 2, true, true, lock_mode::exclusive, 1, now_, random_, out_};
  }
  [[nodiscard]] std::vector<verb> sent() const {
    std::vector<verb> all;
    for (const command& c : out_.commands()) all.push_back(c.what);
    return all;
  }
  [[nodiscard]] nanoseconds pauses_for() const { return until_ - now_; }

 private:
  queue_position::pause pause() {
    return {until_, time_point{1h}, 50ms, false, false, time_point{50ms}};
  }
  template <class Word>
  void say(Word word) {
    out_.clear();
    word();
    for (const command& c : out_.commands()) {
      if (c.what == verb::join) asked_ = c;
    }
  }

  node_view nodes_;
  jitter random_{1};
  outbox out_;
  queue_position others_{operation_id{1, 1}};
  time_point now_{1ms};
  time_point until_{1h};
  command asked_;
};

using verbs = std::vector<verb>;

TEST(AQueuePosition, BeginsWithTheAnswerOfAQuorum) {  // W5
  one_who_waits one;
  one.lose();
  EXPECT_TRUE(one.sent().empty());
  one.hear_all();
  one.join();
  EXPECT_EQ(one.sent(), verbs{verb::join});
  EXPECT_TRUE(one.others().is_listed(1));
}

TEST(AQueuePosition, AwaitsTheReplyToItsJoinEvenIfThePolicyWouldRetryEarlier) {  // W5
  one_who_waits w;
  w.hear_all();
  w.shorten_pause(1ms);
  w.lose();
  EXPECT_EQ(w.sent(), std::vector{verb::join});
  EXPECT_EQ(w.pauses_for(), 50ms);
}

TEST(AQueuePosition, RetriesAFreeLockAtOnceAgainAfterAWakeUp) {  // W5
  one_who_waits one;
  const auto fail_and_find_it_free = [&] {
    one.others().on_attempt();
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

TEST(AQueuePosition, EndsThePauseWhenTheKeyIsFreeOrItIsCalled) {  // W4, W5
  one_who_waits one;
  one.hear_all();
  one.lose();
  one.answer(answer::refused, 3);
  EXPECT_GT(one.pauses_for(), 1min);
  one.call();
  EXPECT_EQ(one.pauses_for(), 0ns);
  one.others().on_attempt();
  EXPECT_TRUE(one.others().is_called());

  one_who_waits other;
  other.hear_all();
  other.lose();
  other.answer(answer::absent);
  EXPECT_EQ(other.pauses_for(), 0ns);
}

TEST(AQueuePosition, IsHandedOnByWhoeverIsCalledAndHearsNoQuorum) {  // W8
  one_who_waits one;
  one.hear_all();
  one.lose();
  one.call();
  one.others().on_attempt();
  one.pass(60ms);  // nobody has answered
  one.lose(errc::no_quorum);
  one.join();
  EXPECT_TRUE(one.sent().empty()) << "it stays out for a while";
  EXPECT_FALSE(one.others().is_called());
}

TEST(AQueuePosition, TellsEachNodeWhatToDoWithTheKey) {  // W2, W11
  one_who_waits one;
  one.others().on_release(true, {}, one.scene());
  EXPECT_EQ(one.others().of_release(1), queueing::call);
  EXPECT_EQ(one.others().of_release(0), queueing::none) << "it knows of nobody";
  one.others().expect_others({1});
  EXPECT_EQ(one.others().of_release(0), queueing::keep);
  one.call(true, 2s);
  one.others().on_release(true, {}, one.scene());
  EXPECT_EQ(one.others().of_release(1), queueing::free) << "others have waited long enough";
  EXPECT_EQ(one.others().of_release(0), queueing::look);
}

TEST(AQueuePosition, FreesWhatWasKeptUnlessSomebodyWasCalled) {  // W3
  for (const std::uint32_t called : {0U, 1U}) {
    one_who_waits one;
    one.others().expect_others({1});
    one.others().on_release(true, {}, one.scene());
    const command release{.node = 1, .what = verb::release, .queue = queueing::call};
    one.others().on_released({.to = release, .answer = answer::yes, .waiting = called});
    const node_set dropped = one.others().on_release_settled(node_set::first(3), one.scene());
    EXPECT_EQ(dropped, called == 0 ? (node_set{0, 2}) : node_set{});
  }
}

TEST(AQueuePosition, StaysListedIfAPollCrossesItsWakeUp) {  // W9
  for (const bool reply_comes_first : {false, true}) {
    one_who_waits one;
    one.hear_all();
    one.lose();
    one.answer(answer::refused);
    one.others().on_prompt();
    one.join();
    EXPECT_EQ(one.sent(), verbs{verb::join});
    if (reply_comes_first) one.answer(answer::refused);
    one.call();
    EXPECT_TRUE(one.others().is_listed(1));
  }
}

TEST(AQueuePosition, SpacesItsAttemptsAfterManyWakeUps) {  // W14
  one_who_waits one;
  for (int i = 0; i < 3; ++i) one.call();
  EXPECT_EQ(one.pauses_for(), 0ns);
  for (int i = 0; i < 300; ++i) one.call();
  EXPECT_EQ(one.pauses_for(), 49ms);
}

TEST(AQueuePosition, ReservesTheLockForAWaiterThatItOvertook) {  // W13
  one_who_waits one;
  one.others().on_vote({.to = {.node = 1}, .answer = answer::refused, .is_reserved = true}, true);
  one.others().on_release(true, {}, one.scene());
  EXPECT_TRUE(one.others().overtook());
  EXPECT_EQ(one.others().of_release(0), queueing::keep);
}

TEST(AQueuePosition, SuspectsAStaleKeyOnlyWithAReason) {  // W3, W13
  one_who_waits unanswered;
  unanswered.others().on_release(true, {}, unanswered.scene());
  EXPECT_FALSE(unanswered.others().suspects_stale_key());

  one_who_waits refused;
  refused.others().on_vote({.to = {.node = 1}, .answer = answer::refused}, true);
  one_who_waits long_hold;
  long_hold.pass(200ms);
  one_who_waits woken;
  woken.call();
  for (one_who_waits* const one : {&refused, &long_hold, &woken}) {
    one->others().on_release(true, {}, one->scene());
    EXPECT_TRUE(one->others().suspects_stale_key());
  }
}

}  // namespace
}  // namespace redlock::core
