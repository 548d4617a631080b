// plan: several resources for one operation (rules S). First step by step, then many operations at
// once that want overlapping sets.

#include "core/multi_lock_fsm.h"

#include <gtest/gtest.h>

#include <deque>
#include <random>
#include <set>

#include "core/conversation.h"
#include "core/setting.h"

namespace redlock::core {
namespace {

using kind = multi_lock_fsm::step::kind;

lock_config waiting(nanoseconds wait) {
  lock_config t = plain_config();
  t.wait = wait;
  return t;
}

// What a test reads: "ask 0, ask 1".
std::string all_steps(multi_lock_fsm& p, time_point now) {
  std::string text;
  while (const auto s = p.next(now)) {
    if (!text.empty()) text += ", ";
    const char* words[] = {"ask ", "renew ", "let go "};
    text += words[static_cast<int>(s->what)] + std::to_string(s->resource);
    if (s->what == kind::acquire && s->wait > 0ns) text += " waiting";
  }
  return text;
}

TEST(APlan, AsksForAllAtOnceAndIsCompleteWhenItHasThem) {
  multi_lock_fsm p(3, waiting(0ns), start);
  EXPECT_EQ(all_steps(p, start), "ask 0, ask 1, ask 2");
  p.on_granted(0, 1, 0, at(1s), start);
  p.on_granted(2, 1, 0, at(1s), start);
  EXPECT_FALSE(p.is_complete());
  p.on_granted(1, 1, 0, at(1s), start);
  EXPECT_TRUE(p.is_complete());
  EXPECT_EQ(all_steps(p, start), "");
}

TEST(a_set_that_waits, asks_for_no_later_resource_after_a_local_refusal) {  // S1
  multi_lock_fsm p(3, waiting(10s), start);
  ASSERT_TRUE(p.next(start));
  p.on_refused(0, errc::held_by_other, start);
  EXPECT_EQ(all_steps(p, start), "ask 0 waiting");
  EXPECT_EQ(p.resources_after_next(), 2U);
}

// What a grant is valid until whose attempt began at `start`.
constexpr time_point granted_until = at(988ms);

TEST(APlan, ThatWonSomeRetriesTheFirstMissingOneAndThenTheRest) {  // S4
  multi_lock_fsm p(4, waiting(0ns), start);
  static_cast<void>(all_steps(p, start));
  for (const std::size_t i : {0U, 2U, 3U}) p.on_granted(i, 1, 0, granted_until, at(3ms));
  p.on_refused(1, errc::held_by_other, at(3ms));
  EXPECT_EQ(all_steps(p, at(3ms)), "let go 3, let go 2, ask 1");
  p.on_granted(1, 1, 0, at(1s), at(15ms));
  EXPECT_EQ(all_steps(p, at(15ms)), "ask 2, ask 3");
  for (const std::size_t i : {2U, 3U}) p.on_granted(i, 1, 0, at(1s), at(18ms));
  EXPECT_TRUE(p.is_complete());
}

TEST(APlan, RetriesFourTimesWithinFourTimeOutsAfterGrowingPauses) {  // S4
  multi_lock_fsm p(2, waiting(0ns), start);
  static_cast<void>(all_steps(p, start));
  p.on_granted(0, 1, 0, granted_until, at(3ms));
  for (std::uint32_t retry = 1; retry <= 4; ++retry) {
    p.on_refused(1, errc::held_by_other, at(3ms));
    const auto s = p.next(at(3ms));
    ASSERT_TRUE(s);
    EXPECT_EQ(s->pause, retry * 6ms);
    EXPECT_EQ(s->max_attempts, 5 - retry);
    EXPECT_EQ(p.next_timer(), at(200ms));
  }
  p.on_refused(1, errc::held_by_other, at(3ms));
  EXPECT_EQ(all_steps(p, at(3ms)), "let go 0");
  EXPECT_TRUE(p.has_failed());
}

TEST(APlan, ThatHoldsNothingDoesNotRetry) {  // S4
  multi_lock_fsm p(2, waiting(0ns), start);
  static_cast<void>(all_steps(p, start));
  for (const std::size_t i : {0U, 1U}) p.on_refused(i, errc::held_by_other, start);
  EXPECT_EQ(all_steps(p, start), "");
  EXPECT_TRUE(p.has_failed());
}

TEST(APlan, LetsGoOfAllIfOneIsRefusedAndItHasOneAttempt) {
  lock_config once = waiting(0ns);
  once.max_attempts = 1;
  multi_lock_fsm p(3, once, start);
  static_cast<void>(all_steps(p, start));
  p.on_granted(0, 1, 0, at(1s), start);
  p.on_refused(1, errc::held_by_other, start);
  EXPECT_EQ(all_steps(p, start), "") << "the last may be on its way";
  p.on_granted(2, 1, 0, at(1s), start);
  EXPECT_EQ(all_steps(p, start), "let go 2, let go 0");
  EXPECT_TRUE(p.has_failed());
}

TEST(APlan, WaitsForOneAfterTheOtherAndNeverWithALaterOneInHand) {
  multi_lock_fsm p(4, waiting(10s), start);
  static_cast<void>(all_steps(p, start));
  for (const std::size_t i : {0U, 2U, 3U}) p.on_granted(i, 1, 0, at(1s), start);
  p.on_refused(1, errc::held_by_other, start);
  EXPECT_EQ(all_steps(p, start), "let go 3, let go 2, ask 1 waiting");
  p.on_granted(1, 1, 0, at(1s), start);
  EXPECT_EQ(all_steps(p, start), "ask 2 waiting");
  p.on_granted(2, 1, 0, at(1s), start);
  EXPECT_EQ(all_steps(p, start), "ask 3 waiting");
  p.on_granted(3, 1, 0, at(1s), start);
  EXPECT_EQ(all_steps(p, start), "renew 0, renew 1, renew 2") << "they have stood for a while";
  p.on_renewed(2, 0, at(1s), start);
  p.on_renewed(0, 0, at(1s), start);
  EXPECT_FALSE(p.is_complete());
  p.on_renewed(1, 0, at(1s), start);
  EXPECT_TRUE(p.is_complete());
}

TEST(APlan, StartsAgainFromWhatItLosesOnTheWay) {
  for (const bool is_lost : {true, false}) {
    multi_lock_fsm p(3, waiting(10s), start);
    static_cast<void>(all_steps(p, start));
    p.on_granted(0, 1, 0, at(1s), start);
    p.on_granted(1, 1, 0, at(1s), start);
    p.on_refused(2, errc::held_by_other, start);
    EXPECT_EQ(all_steps(p, start), "ask 2 waiting");
    is_lost ? p.on_lost(0, start) : p.on_expiring(0, start);
    const std::string first = is_lost ? "" : "let go 0, ";
    EXPECT_EQ(all_steps(p, start), "let go 2, let go 1, " + first + "ask 0 waiting");
  }
}

TEST(APlan, AsksAgainForAResourceThatNodesLackWhileItMayWait) {  // S2
  for (const nanoseconds wait : {10s, 1s}) {
    multi_lock_fsm p(2, waiting(wait), start);
    static_cast<void>(all_steps(p, start));
    p.on_granted(0, 1, 0, at(5s), start);
    p.on_refused(1, errc::held_by_other, start);
    EXPECT_EQ(all_steps(p, start), "ask 1 waiting");
    p.on_granted(1, 1, 0, at(5s), at(1s));
    EXPECT_EQ(all_steps(p, at(1s)), "renew 0");
    p.on_key_missing(0, at(1s));
    EXPECT_EQ(all_steps(p, at(1s)), wait > 1s ? "let go 1, let go 0, ask 0 waiting" : "");
  }
}

TEST(APlan, GivesUpWhenItsWaitIsOver) {
  multi_lock_fsm p(2, waiting(1s), start);
  static_cast<void>(all_steps(p, start));
  p.on_refused(0, errc::held_by_other, start);
  p.on_refused(1, errc::held_by_other, start);
  const auto first = p.next(start + 400ms);
  ASSERT_TRUE(first);
  EXPECT_EQ(first->wait, 600ms);
  p.on_granted(0, 1, 0, at(1s), at(1s));
  EXPECT_EQ(all_steps(p, at(1s)), "let go 0");
  EXPECT_TRUE(p.has_failed());
}

// An operation gives up a little before its wait ends, if it could not try again by then.
TEST(APlan, GivesUpWithTheOneThatItWaitedFor) {
  multi_lock_fsm p(2, waiting(1s), start);
  static_cast<void>(all_steps(p, start));
  p.on_refused(0, errc::held_by_other, start);
  p.on_granted(1, 1, 0, at(1s), start);
  EXPECT_EQ(all_steps(p, start), "let go 1, ask 0 waiting");
  p.on_refused(0, errc::held_by_other, start + 999ms);
  EXPECT_TRUE(p.has_failed());
  EXPECT_EQ(all_steps(p, start + 999ms), "");
}

TEST(APlan, GivesUpWhenItsAttemptsAreUsedUp) {
  lock_config t = waiting(1s);
  t.max_attempts = 3;
  multi_lock_fsm p(3, t, start);
  static_cast<void>(all_steps(p, start));
  for (std::size_t i = 0; i < 3; ++i) p.on_refused(i, errc::held_by_other, start);
  std::uint32_t left = 2;
  for (std::size_t i = 0; i < 2; ++i) {
    const auto s = p.next(start);
    ASSERT_TRUE(s);
    EXPECT_EQ(s->max_attempts, left);
    p.on_granted(i, left, 0, at(1s), start);  // only those that were refused count
    left = 1;
  }
  EXPECT_EQ(p.next(start)->max_attempts, 1U);
  p.on_refused(2, errc::held_by_other, start);
  EXPECT_EQ(all_steps(p, start), "let go 1, let go 0");
}

TEST(APlan, GivesUpAtOnceWhereWaitingIsOfNoUse) {
  multi_lock_fsm p(2, waiting(wait_forever), start);
  static_cast<void>(all_steps(p, start));
  p.on_refused(1, errc::bad_configuration, start);
  EXPECT_TRUE(p.has_failed());
  EXPECT_EQ(all_steps(p, start), "let go 0") << "which was still asked for";
}

TEST(APlan, GivesAllTheGreatestNumberBeforeItIsComplete) {  // S3
  multi_lock_fsm p(3, waiting(0ns), start);
  static_cast<void>(all_steps(p, start));
  p.on_granted(0, 1, 7, at(1s), start);
  p.on_granted(1, 1, 9, at(1s), start);
  p.on_granted(2, 1, 8, at(1s), start);
  const auto first = p.next(start);
  ASSERT_TRUE(first);
  EXPECT_EQ(first->fence, 9U);
  EXPECT_EQ(all_steps(p, start), "renew 2");
  p.on_renewed(0, 11, at(1s), start);  // others have tried there
  EXPECT_EQ(all_steps(p, start), "renew 1");
  p.on_renewed(2, 9, at(1s), start);
  EXPECT_EQ(all_steps(p, start), "renew 2");
  p.on_renewed(1, 11, at(1s), start);
  EXPECT_FALSE(p.is_complete());
  p.on_renewed(2, 11, at(1s), start);
  EXPECT_TRUE(p.is_complete());
  EXPECT_EQ(p.fence(), 11U);
}

TEST(APlan, IsNotCompleteWithSomethingThatIsAboutToEnd) {  // S2
  multi_lock_fsm p(2, waiting(0ns), start);
  static_cast<void>(all_steps(p, start));
  p.on_granted(0, 1, 0, start + 40ms, start);
  p.on_granted(1, 1, 0, start + 90ms, start + 39ms);
  EXPECT_FALSE(p.is_complete());
  EXPECT_EQ(all_steps(p, start + 39ms), "renew 0, renew 1");
}

// Where a round trip takes more than half of what there is, one after the other is no use.
TEST(APlan, RenewsAllInStepIfEachGetsTooOldWhileItRenewsTheOther) {
  lock_config t = waiting(0ns);
  t.node_timeout = 1s;
  multi_lock_fsm p(2, t, start);
  static_cast<void>(all_steps(p, start));
  const auto granted = [](time_point at) { return at + 60ms; };
  p.on_granted(0, 1, 7, granted(start), start + 40ms);
  p.on_granted(1, 1, 9, granted(start), start + 40ms);
  EXPECT_EQ(all_steps(p, start + 40ms), "renew 0") << "for its number";
  p.on_renewed(0, 9, granted(start + 40ms), start + 80ms);
  EXPECT_EQ(all_steps(p, start + 80ms), "renew 0, renew 1");
  p.on_renewed(0, 9, granted(start + 80ms), start + 119ms);
  EXPECT_EQ(all_steps(p, start + 119ms), "");
  p.on_renewed(1, 9, granted(start + 80ms), start + 120ms);
  EXPECT_TRUE(p.is_complete());
}

TEST(APlan, ThatHasAllGivesUpWhenTheyAreNotRenewedInTime) {
  for (const nanoseconds wait : {0ns, nanoseconds(1s)}) {
    lock_config t = waiting(wait);
    t.node_timeout = 50ms;
    multi_lock_fsm p(2, t, start);
    static_cast<void>(all_steps(p, start));
    p.on_granted(0, 1, 7, at(1s), start);
    p.on_granted(1, 1, 9, at(1s), start);
    EXPECT_EQ(p.next_timer(), never);
    EXPECT_EQ(all_steps(p, start), "renew 0");
    const time_point end = start + std::max(nanoseconds(50ms), wait);
    ASSERT_EQ(p.next_timer(), end);
    EXPECT_EQ(all_steps(p, end), "let go 1, let go 0");
    EXPECT_TRUE(p.has_failed());
  }
}

// Operations that want some of a few resources, in whatever order things happen. Each has what it
// wants for a moment, and comes again.
class town {
 public:
  explicit town(std::uint64_t seed) : random_(seed), locks_(2 + random_() % 4) {
    for (std::size_t who = 0; who < 2 + seed % 5; ++who) {
      people_.push_back({who, {}, {}, 3});
      want(people_.back());
    }
  }

  void run() {
    for (int i = 0; i < 20'000 && !::testing::Test::HasFailure(); ++i) {
      now_ += 1us;
      std::vector<std::function<void()>> may;
      for (person& p : people_) {
        if (p.visits > 0) collect(p, may);
      }
      if (may.empty()) {
        for (const person& p : people_) EXPECT_EQ(p.visits, 0) << "nothing can happen any more";
        return;
      }
      may[random_() % may.size()]();
    }
    ADD_FAILURE() << "no end";
  }

 private:
  struct person {
    std::size_t who;
    std::vector<std::size_t> wants;  // in order
    std::optional<multi_lock_fsm> how;
    int visits;
    std::set<std::size_t> asked = {};  // by place in `wants`
    std::set<std::size_t> renews = {};
  };
  struct lock {
    std::optional<std::size_t> holder;
    std::deque<std::size_t> line;
    std::uint64_t counter = 0;
    std::uint64_t last_fence = 0;  // of a complete set
  };

  void want(person& p) {
    p.wants.clear();
    for (std::size_t l = 0; l < locks_.size(); ++l) {
      if (random_() % 2 == 0) p.wants.push_back(l);
    }
    if (p.wants.empty()) p.wants.push_back(random_() % locks_.size());
    p.how.emplace(p.wants.size(), waiting(wait_forever), now_);
    p.asked.clear();
    p.renews.clear();
  }

  [[nodiscard]] lock& lock_of(const person& p, std::size_t i) { return locks_[p.wants[i]]; }
  [[nodiscard]] bool has(const person& p, std::size_t i) { return lock_of(p, i).holder == p.who; }

  void let_go(person& p, std::size_t i) {
    lock& l = lock_of(p, i);
    if (l.holder == p.who) l.holder.reset();
    std::erase(l.line, p.who);
    p.asked.erase(i);
    p.renews.erase(i);
  }

  // Everything that may happen next to this one.
  void collect(person& p, std::vector<std::function<void()>>& may) {
    if (p.how->is_complete()) {
      may.emplace_back([this, &p] { leave(p); });
      return;
    }
    may.emplace_back([this, &p] { act(p); });
    if (!is_idle(p)) return;
    may.pop_back();
    for (const std::size_t i : p.asked) {
      lock& l = lock_of(p, i);
      const bool in_line = std::ranges::count(l.line, p.who) > 0;
      const bool is_next = !l.holder && (l.line.empty() || l.line.front() == p.who);
      if (is_next) may.emplace_back([this, &p, i] { grant(p, i); });
      if (!in_line && !is_next) {
        may.emplace_back([this, &p, i] {
          p.asked.erase(i);
          p.how->on_refused(i, errc::held_by_other, now_);
          idle_.erase(p.who);
        });
      }
    }
    for (const std::size_t i : p.renews) may.emplace_back([this, &p, i] { renew(p, i); });
    for (std::size_t i = 0; i < p.wants.size() && random_() % 50 == 0; ++i) {
      if (!has(p, i)) continue;
      may.emplace_back([this, &p, i] {
        let_go(p, i);
        p.how->on_lost(i, now_);
        idle_.erase(p.who);
      });
    }
  }
  [[nodiscard]] bool is_idle(const person& p) const { return idle_.contains(p.who); }

  void act(person& p) {
    const auto s = p.how->next(now_);
    if (!s) {
      idle_.insert(p.who);
      return;
    }
    if (s->what == kind::release) {
      let_go(p, s->resource);
    } else if (s->what == kind::renew) {
      lock& l = lock_of(p, s->resource);
      l.counter = std::max(l.counter, s->fence);
      p.renews.insert(s->resource);
    } else {
      p.asked.insert(s->resource);
      if (s->wait == 0ns) return;
      lock_of(p, s->resource).line.push_back(p.who);
      for (std::size_t i = s->resource; i < p.wants.size(); ++i) {
        EXPECT_FALSE(has(p, i)) << "waits with a at(1s) one in hand";
      }
    }
  }

  void grant(person& p, std::size_t i) {
    lock& l = lock_of(p, i);
    std::erase(l.line, p.who);
    l.holder = p.who;
    p.asked.erase(i);
    l.counter += 1 + random_() % 2;
    p.how->on_granted(i, 1, l.counter, now_ + 1h, now_);
    idle_.erase(p.who);
  }

  void renew(person& p, std::size_t i) {
    lock& l = lock_of(p, i);
    if (random_() % 8 == 0) ++l.counter;  // somebody has tried there
    p.renews.erase(i);
    p.how->on_renewed(i, l.counter, now_ + 1h, now_);
    idle_.erase(p.who);
  }

  void leave(person& p) {
    for (std::size_t i = 0; i < p.wants.size(); ++i) {
      ASSERT_TRUE(has(p, i)) << "complete, and one is missing";
      lock& l = lock_of(p, i);
      EXPECT_GT(p.how->fence(), l.last_fence);
      EXPECT_GE(l.counter, p.how->fence()) << "the next one could have less";
      l.last_fence = p.how->fence();
      let_go(p, i);
    }
    idle_.erase(p.who);
    if (--p.visits > 0) want(p);
  }

  std::mt19937_64 random_;
  std::vector<lock> locks_;
  std::vector<person> people_;
  std::set<std::size_t> idle_;  // they wait for news
  time_point now_{};
};

TEST(ThoroughPlans, OfOverlappingSetsAllComeToTheirEnd) {  // S1
  for (std::uint64_t seed = 1; seed <= 1'000 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    town(seed).run();
  }
}

}  // namespace
}  // namespace redlock::core
