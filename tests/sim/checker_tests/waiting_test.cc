// Tests liveness_checker and contention_checker: the progress and the order of waiters.

#include <deque>
#include <string>

#include "sim/checker_tests/quiet_world.h"
#include "sim/contention_checker.h"
#include "sim/liveness_checker.h"

namespace redlock::sim {
namespace {

// A waiter has asked for a free lock, and the faults have stopped. The waiter never gets the lock.
class a_waiter_for_a_free_lock : public quiet_world {
 protected:
  static constexpr const char* starves = "it is free, others wait, and nobody gets it";
  // How long the lock may stay free without an exemption.
  static constexpr ns free_max = 1'000 * ms;
  // The usual pause between polls. `free_max` already covers this much of a longer pause.
  static constexpr ns poll = 300 * ms;

  explicit a_waiter_for_a_free_lock(const std::string& knobs = "")
      : quiet_world("fair=1 " + knobs) {
    run_.is_calm = true;
    config_.node_timeout = nanoseconds{2'000 * ms};
    config_.wait = 4 * config_.node_timeout;
    core::outbox out;
    op_.acquire(host_.local_time(), out);
    operations_.push_back({run_, op_, host_, nodes_, 0, {}, "a", 0, config_.ttl});
  }

  // Expects that the exemption `why` applies for the time `excused`, and that the violation is
  // reported as soon as another `free_max` has passed.
  void expect_an_excuse_for(ns excused, exemption why) {
    for (const ns span : {excused - 1, ns{1}, free_max}) {
      checker_.check();
      pass(span);
    }
    checker_.check();
    EXPECT_EQ(verdict(), "");
    EXPECT_GT(seen_.of(why), 0U);
    pass(1);
    checker_.check();
    EXPECT_EQ(verdict(), starves);
  }

  core::lock_config config_ = lock_terms();
  core::lock_operation op_{config_, {1, 2}, core::node_view{{.up = {0, 1, 2}}}};
  operation_list operations_;
  liveness_checker checker_{run_, layout_, operations_};
};

TEST_F(a_waiter_for_a_free_lock, may_pause_for_an_eighth_of_its_time_behind_one_holder) {  // W6
  pass(8'000 * ms);
  checker_.on_join_reply(operations_.back(), {.to = {}, .answer = answer::refused});
  expect_an_excuse_for(1'000 * ms - poll, exemption::idle_pause);
}

TEST_F(a_waiter_for_a_free_lock, keeps_its_pause_whatever_another_queue_replies) {  // W6, W10
  pass(8'000 * ms);
  checker_.on_join_reply(operations_.back(), {.to = {}, .answer = answer::refused});
  core::command elsewhere{.queue = core::queueing::join_if_waiters};
  elsewhere.join_id = 1;
  checker_.on_join(operations_.back(), elsewhere);
  checker_.on_join_reply(operations_.back(), {.to = elsewhere, .answer = answer::absent});
  expect_an_excuse_for(1'000 * ms - poll, exemption::idle_pause);
}

TEST_F(a_waiter_for_a_free_lock, keeps_its_pause_whatever_its_previous_lead_replies) {  // W6
  core::command to_new_lead{.node = 1};
  to_new_lead.join_id = 1;
  pass(8'000 * ms);
  checker_.on_join(operations_.back(), to_new_lead);
  checker_.on_join_reply(operations_.back(), {.to = to_new_lead, .answer = answer::refused});
  checker_.on_join_reply(operations_.back(), {.to = {}, .answer = answer::absent});
  expect_an_excuse_for(1'000 * ms - poll, exemption::idle_pause);
}

TEST_F(a_waiter_for_a_free_lock, may_never_pause_for_more_than_two_seconds) {  // W6
  pass(80'000 * ms);
  checker_.on_join_reply(operations_.back(), {.to = {}, .answer = answer::refused});
  expect_an_excuse_for(2'000 * ms - poll, exemption::idle_pause);
}

TEST_F(a_waiter_for_a_free_lock, may_pause_for_a_node_timeout_after_a_failed_join) {  // W6
  checker_.on_join_reply(operations_.back(), {.to = {}, .answer = answer::error});
  expect_an_excuse_for(config_.node_timeout.count() - poll, exemption::failed_join);
}

TEST_F(a_waiter_for_a_free_lock, may_pause_as_long_if_its_lead_has_become_a_replica) {  // W6
  checker_.on_join_reply(operations_.back(), {.to = {}, .answer = answer::replica});
  expect_an_excuse_for(config_.node_timeout.count() - poll, exemption::failed_join);
}

TEST_F(a_waiter_for_a_free_lock, may_break_a_tie_for_four_node_timeouts_after_a_fault) {  // G7
  config_.wait = nanoseconds{0};
  expect_an_excuse_for(4 * config_.node_timeout.count() * 101 / 100, exemption::tie_break);
}

TEST_F(a_waiter_for_a_free_lock, may_await_a_delayed_join_until_it_arrives) {  // W6
  host_.paths.at(2).delayed_until = 1'500 * ms;
  checker_.on_join(operations_.back(), {.node = 2});
  expect_an_excuse_for(1'500 * ms, exemption::delayed_join);
}

TEST_F(a_waiter_for_a_free_lock, may_await_a_delayed_join_for_a_node_timeout_at_most) {  // W6
  host_.paths.at(2).delayed_until = 9'000 * ms;
  checker_.on_join(operations_.back(), {.node = 2});
  expect_an_excuse_for(config_.node_timeout.count(), exemption::delayed_join);
}

TEST_F(a_waiter_for_a_free_lock, is_excused_while_delayed_messages_leave_it_no_quorum) {
  host_.paths.at(0).delayed_until = 500 * ms;
  host_.paths.at(1).delayed_until = 9'000 * ms;
  expect_an_excuse_for(500 * ms, exemption::delayed_message);
}

// A set that does not wait retries with a new operation, just after the faults have stopped.
class the_retry_of_a_set : public a_waiter_for_a_free_lock {
 protected:
  the_retry_of_a_set() : a_waiter_for_a_free_lock("chaos_ms=0") { config_.wait = nanoseconds{0}; }
};

TEST_F(the_retry_of_a_set, is_excused_during_its_first_pause) {  // S4
  config_.first_pause = nanoseconds{1'500 * ms};
  expect_an_excuse_for(config_.first_pause.count() * 101 / 100, exemption::tie_break);
}

TEST_F(the_retry_of_a_set, is_excused_for_a_third_of_the_sets_time_at_most) {  // S4
  config_.first_pause = nanoseconds{60'000 * ms};
  expect_an_excuse_for(4 * config_.node_timeout.count() / 3 * 101 / 100, exemption::tie_break);
}

// A writer has its place in the queue, and later acquires of the world's one client overtake it.
// W13 allows that twice.
class an_overtaken_waiter : public quiet_world {
 protected:
  using mode = core::lock_mode;
  static constexpr const char* too_often = "a waiter is overtaken too often";

  explicit an_overtaken_waiter(const std::string& knobs = "")
      : quiet_world("contended=1 " + knobs) {
    pass(ms);
  }

  // Starts an acquire, whose token has the base `base`.
  traced_operation& acquire(const lock_kind& kind, const std::string& base) {
    core::lock_operation& op = ops_.emplace_back(config_, core::operation_id{1, ops_.size()},
                                                 core::node_view{{.up = {0, 1, 2}}});
    out_.clear();
    op.acquire(host_.local_time(), out_);
    operations_.push_back({run_, op, host_, nodes_, 0, kind, base, run_.now(), config_.ttl});
    return operations_.back();
  }
  void queue(const lock_kind& kind = {}) {
    traced_operation& waiter = acquire(kind, "waiter");
    waiter.queued_since = waiter.placed_since = run_.now();
    pass(ms);
  }
  // Lets an acquire succeed. Its lease stays held.
  void grant(const lock_kind& kind, const std::string& base) {
    traced_operation& c = acquire(kind, base);
    checker_.on_input(c, out_);
    const core::outbox asked = out_;
    for (const core::command& sent : asked.commands().first(2)) {
      c.was = c.op.where();
      out_.clear();
      ops_.back().on_reply({.to = sent, .answer = answer::yes}, host_.local_time(), out_);
      checker_.on_input(c, out_);
    }
    ASSERT_TRUE(c.is_held());
  }
  // Lets three acquires succeed and end, each `gap` after the previous one.
  void overtake_three_times(const lock_kind& kind, ns gap = ms) {
    for (int i = 0; i < 3; ++i) {
      grant(kind, "rival");
      operations_.pop_back();
      pass(gap);
    }
  }
  void store(const std::string& value) { servers_[0].put_foreign_key({value + ".1@x"}); }
  void expect_excused(exemption why) {
    EXPECT_EQ(verdict(), "");
    EXPECT_GT(seen_.of(why), 0U);
  }

  core::lock_config config_ = lock_terms();
  std::deque<core::lock_operation> ops_;
  core::outbox out_;
  operation_list operations_;
  contention_checker checker_{run_, servers_, operations_};
};

TEST_F(an_overtaken_waiter, is_excused_by_reentries_of_an_owner_that_holds_the_lock) {  // E6
  grant({.owner = "o"}, "holder");
  store("holder");
  queue();
  overtake_three_times({.owner = "o"});
  expect_excused(exemption::holding_owner);
}

TEST_F(an_overtaken_waiter, is_not_excused_by_the_acquires_of_another_owner) {  // E6
  grant({.owner = "o"}, "holder");
  store("holder");
  queue();
  overtake_three_times({.owner = "p"});
  EXPECT_EQ(verdict(), too_often);
}

TEST_F(an_overtaken_waiter, is_excused_by_readers_that_join_before_its_first_poll) {  // E3
  grant({.mode = mode::shared}, "holder");
  queue();
  pass(296 * ms);
  overtake_three_times({.mode = mode::shared});
  expect_excused(exemption::joining_readers);
}

TEST_F(an_overtaken_waiter, is_not_excused_by_readers_that_join_later) {  // E3
  grant({.mode = mode::shared}, "holder");
  queue();
  pass(300 * ms);
  overtake_three_times({.mode = mode::shared});
  EXPECT_EQ(verdict(), too_often);
}

TEST_F(an_overtaken_waiter, is_not_excused_by_readers_that_find_the_lock_free) {  // E3
  queue();
  overtake_three_times({.mode = mode::shared});
  EXPECT_EQ(verdict(), too_often);
}

TEST_F(an_overtaken_waiter, is_excused_while_its_reservation_leaves_room_for_others) {  // W13
  queue({.mode = mode::shared});
  store("~waiter");
  overtake_three_times({.mode = mode::shared});
  expect_excused(exemption::room_for_both);
}

TEST_F(an_overtaken_waiter, is_not_excused_if_it_could_share_but_has_no_reservation) {  // W13
  queue({.mode = mode::shared});
  overtake_three_times({.mode = mode::shared});
  EXPECT_EQ(verdict(), too_often);
}

TEST_F(an_overtaken_waiter, is_not_excused_if_it_has_a_reservation_but_cannot_share) {  // W13
  queue();
  store("~waiter");
  overtake_three_times({});
  EXPECT_EQ(verdict(), too_often);
}

// A round trip to the lead takes 10 ms.
class a_waiter_on_a_distant_lead : public an_overtaken_waiter {
 protected:
  a_waiter_on_a_distant_lead() : an_overtaken_waiter("zone_us=5000") {
    pass(10 * ms);
    queue();
  }
};

TEST_F(a_waiter_on_a_distant_lead, may_be_overtaken_again_within_a_round_trip) {  // W13
  overtake_three_times({}, 10 * ms - 1);
  expect_excused(exemption::distant_lead);
}

TEST_F(a_waiter_on_a_distant_lead, must_not_be_overtaken_again_and_again_after_that) {  // W13
  overtake_three_times({}, 10 * ms);
  EXPECT_EQ(verdict(), too_often);
}

}  // namespace
}  // namespace redlock::sim
