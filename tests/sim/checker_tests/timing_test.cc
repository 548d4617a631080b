// Tests the rule checkers of timing_checker, and leftover_excuses.

#include <array>
#include <string>
#include <vector>

#include "sim/checker_tests/quiet_world.h"
#include "sim/leftover_excuses.h"
#include "sim/timing_checker.h"

namespace redlock::sim {
namespace {

// Imitates an operation on three nodes and its client, so that a test can give the checkers any
// sequence of steps.
class an_operation : public quiet_world {
 protected:
  using enum core::verb;
  using event = core::event;
  using commands = std::vector<core::command>;

  explicit an_operation(const std::string& knobs = "") : quiet_world(knobs) {}

  // Returns the commands of a new round, or of the refills that follow a success.
  commands round(core::verb what, core::node_set to = {0, 1, 2}) {
    if (what == acquire) ++attempt_;
    if (what != release) ++round_;
    commands all;
    for (const core::node_id n : to) {
      all.push_back(
          {.node = n, .what = what, .attempt = attempt_, .round = round_, .ttl = config_.ttl});
    }
    return all;
  }

  // Shows the checkers one input and its outputs. The commands in `sent` are written at once.
  void step(client::operation_input input, const commands& sent = {}, event told = event::none) {
    if (told == event::acquired || told == event::renewed)
      valid_until_ = local(host_.local_time()) + length(config_.ttl) - drift(length(config_.ttl));
    const operation_step s{input, view_, sent, told, errc::held_by_other, valid_until_};
    checker_.on_new_config(config_);
    checker_.judge(s);
    excuses_.on_step(s);
    for (const core::command& cmd : sent) {
      last_.at(cmd.node) = cmd;
      checker_.judge_write(cmd);
      excuses_.on_write(cmd);
    }
  }
  void wake(const commands& sent = {}, event told = event::none) {
    step({input_kind::on_timer}, sent, told);
  }
  void reply(core::node_id n, answer a, event told = event::none, const commands& sent = {}) {
    const core::reply r{.to = last_.at(n), .answer = a, .holder = n};
    step({input_kind::on_reply, 0, &r}, sent, told);
  }

  void start() { step({input_kind::acquire}, round(acquire)); }
  // Nodes 0 and 1 grant the lock, and node 2 then gives the answer `last`.
  void grant(answer last = answer::yes) {
    start();
    reply(0, answer::yes);
    reply(1, answer::yes, event::acquired);
    reply(2, last, event::none, last == answer::yes ? commands{} : round(refill, {2}));
    if (last != answer::yes) reply(2, last);
  }
  void hang(core::node_id n) {
    view_.up.erase(n);
    view_.hung.insert(n);
  }
  void expect_excused(exemption why) {
    EXPECT_EQ(verdict(), "");
    EXPECT_GT(seen_.of(why), 0U);
  }

  core::lock_config config_ = lock_terms();
  core::node_availability view_{.up = {0, 1, 2}};
  timing_checker checker_{run_, host_, config_};
  leftover_excuses excuses_{run_, host_, nodes_, config_};
  std::array<core::command, 3> last_{};  // By node: the command that reply() answers.
  core::attempt_id attempt_ = 0;
  core::round_id round_ = 0;
  ns valid_until_ = 0;
};

TEST_F(an_operation, must_not_write_a_command_after_its_round) {  // R3
  grant();
  checker_.judge_write(last_[2]);
  EXPECT_EQ(verdict(), "a command is written after its round");
}

TEST_F(an_operation, must_not_ask_a_guarded_node) {  // D3
  view_.guarded = {2};
  start();
  EXPECT_EQ(verdict(), "a guarded node gets an acquire");
}

TEST_F(an_operation, must_not_ask_a_node_that_owes_a_reply) {  // R4
  start();
  wake(round(acquire));
  EXPECT_EQ(verdict(), "a node is asked again before it has answered");
}

// Two attempts have failed. Node 2 owes the replies to a resent release of the first attempt, and
// to the release of the second.
class a_third_attempt : public an_operation {
 protected:
  a_third_attempt() {
    config_.wait = config_.node_timeout;
    start();
    reply(2, answer::yes);
    first_release_ = fail_elsewhere();
    reply(2, answer::yes);
    wake(round(acquire));
    reply(2, answer::yes);
    wake({first_release_});  // The release is resent.
    second_release_ = fail_elsewhere();
  }

  // Lets the other nodes refuse the attempt, and returns its release for node 2.
  core::command fail_elsewhere() {
    reply(0, answer::refused);
    reply(1, answer::refused, event::none, round(release, {2}));
    return last_[2];
  }
  void start_after_a_reply_to(const core::command& answered) {
    last_[2] = answered;
    reply(2, answer::yes, event::none, round(acquire));
  }

  core::command first_release_, second_release_;
};

TEST_F(a_third_attempt, may_ask_a_node_that_has_answered_the_last_release) {  // R4
  start_after_a_reply_to(second_release_);
  EXPECT_EQ(verdict(), "");
}

TEST_F(a_third_attempt, must_not_ask_a_node_that_has_answered_only_an_earlier_one) {  // R4
  ASSERT_EQ(verdict(), "");
  start_after_a_reply_to(first_release_);
  EXPECT_EQ(verdict(), "a node is asked again before it has answered");
}

TEST_F(an_operation, must_renew_on_a_hung_node_that_has_confirmed_the_key) {  // D5
  grant();
  hang(2);
  step({input_kind::renew}, round(renew, {0, 1}));
  EXPECT_EQ(verdict(), "a renewal leaves a node out");
}

TEST_F(an_operation, need_not_renew_on_a_hung_node_that_never_had_the_key) {  // D5
  grant(answer::refused);
  hang(2);
  step({input_kind::renew}, round(renew, {0, 1}));
  expect_excused(exemption::hung_without_key);
}

TEST_F(an_operation, may_replace_an_unsent_command_of_a_hung_node_that_never_had_the_key) {  // D5
  grant(answer::refused);
  step({input_kind::renew}, round(renew));
  hang(2);
  reply(2, answer::unsent, event::none, {last_[2]});
  expect_excused(exemption::replaced_renewal);
}

TEST_F(an_operation, must_not_send_that_node_any_other_renewal) {  // D5
  grant(answer::refused);
  hang(2);
  step({input_kind::renew}, round(renew));
  EXPECT_EQ(verdict(), "a command for a node that is not up");
}

TEST_F(an_operation, must_roll_back_a_refused_attempt_at_once) {  // R1
  start();
  reply(0, answer::refused);
  reply(1, answer::refused);
  EXPECT_EQ(verdict(), "a failed attempt is not rolled back at once");
}

TEST_F(an_operation, must_not_wait_beyond_a_quorum) {  // G4
  config_.fenced = true;
  start();
  reply(0, answer::yes);
  reply(1, answer::yes);
  EXPECT_EQ(verdict(), "an attempt goes on after a quorum has said yes");
}

TEST_F(an_operation, may_wait_beyond_a_quorum_while_it_raises_the_fence) {  // F2
  config_.fenced = true;
  start();
  reply(0, answer::yes);
  reply(1, answer::yes, event::none, {{.node = 0, .what = raise, .attempt = 1, .round = 1}});
  expect_excused(exemption::fence_raises);
}

TEST_F(an_operation, must_not_time_out_early_without_a_quorum_of_replies) {  // A6
  start();
  reply(0, answer::yes);
  step({input_kind::on_timer, static_cast<std::uint64_t>(local(host_.local_time()) + 1)},
       round(release));
  EXPECT_EQ(verdict(), "a round times out early although no quorum has replied");
}

class a_round_without_replies : public an_operation {
 protected:
  void time_out_after(ns span) {
    pass(span);
    step({input_kind::on_timer, static_cast<std::uint64_t>(local(host_.local_time()))},
         round(release));
  }
};

TEST_F(a_round_without_replies, may_time_out_after_a_node_timeout) {  // A6
  start();
  time_out_after(config_.node_timeout.count());
  EXPECT_EQ(verdict(), "");
}

TEST_F(a_round_without_replies, must_not_time_out_sooner) {  // A6
  start();
  time_out_after(config_.node_timeout.count() - 1);
  EXPECT_EQ(verdict(), "a round times out early although no quorum has replied");
}

TEST_F(a_round_without_replies, may_time_out_sooner_if_it_repeats_an_adoption) {  // G8
  wake(round(renew, {0, 1}));
  reply(0, answer::yes);
  reply(1, answer::yes, event::none, round(renew, {0, 1}));
  time_out_after(ms);
  expect_excused(exemption::shared_timeout);
}

TEST_F(a_round_without_replies, must_not_time_out_sooner_if_it_is_a_renewal) {  // A6
  grant();
  step({input_kind::renew}, round(renew));
  time_out_after(ms);
  EXPECT_EQ(verdict(), "a round times out early although no quorum has replied");
}

class a_second_attempt : public a_round_without_replies {
 protected:
  a_second_attempt() {
    config_.wait = config_.node_timeout;
    start();
    reply(0, answer::refused);
    reply(1, answer::refused, event::none, round(release, {2}));
    wake(round(acquire, {0, 1}));
  }
};

TEST_F(a_second_attempt, may_end_with_its_wait) {  // G4
  time_out_after(ms);
  expect_excused(exemption::shared_timeout);
}

TEST_F(a_second_attempt, must_not_give_up_on_a_silent_quorum) {  // A6
  step({input_kind::on_timer, static_cast<std::uint64_t>(local(host_.local_time()) + 1)},
       round(release));
  EXPECT_EQ(verdict(), "a round times out early although no quorum has replied");
}

TEST_F(an_operation, must_retry_a_split_vote) {  // G7
  start();
  reply(0, answer::yes);
  reply(1, answer::refused);
  reply(2, answer::refused, event::gave_up, round(release, {0}));
  EXPECT_EQ(verdict(), "a split vote is not retried");
}

TEST_F(an_operation, need_not_retry_if_a_voided_refusal_shows_a_holder_on_a_quorum) {  // G7
  start();
  view_.guarded = {0};
  for (const core::node_id n : core::node_set{0, 1}) {
    const core::reply refusal{.to = last_.at(n), .answer = answer::refused, .holder = 7};
    step({input_kind::on_reply, 0, &refusal});
  }
  reply(2, answer::yes, event::gave_up, round(release, {2}));
  EXPECT_EQ(verdict(), "");
}

TEST_F(an_operation, must_not_retry_a_split_vote_a_fifth_time) {  // G7
  start();
  for (int retry = 1; retry <= 5; ++retry) {
    reply(0, answer::yes);
    reply(1, answer::refused);
    reply(2, answer::refused, event::none, round(release, {0}));
    reply(0, answer::yes);
    ASSERT_EQ(verdict(), "");
    wake(round(acquire));
  }
  EXPECT_EQ(verdict(), "a split vote is retried too often");
}

TEST_F(an_operation, must_not_report_a_release_that_no_quorum_has_confirmed) {  // R4
  grant();
  step({input_kind::release}, round(release));
  reply(0, answer::yes, event::released);
  EXPECT_EQ(verdict(), "the result of a release contradicts its replies");
}

TEST_F(an_operation, may_count_a_confirmed_release_by_token_after_a_clock_step) {  // R4
  attempt_ = 1;
  step({input_kind::release_by_token}, round(release));
  reply(0, answer::yes);
  step({input_kind::on_clock_step, 0});
  reply(1, answer::yes, event::released);
  EXPECT_EQ(verdict(), "");
}

TEST_F(an_operation, must_not_renew_with_the_votes_for_another_ttl) {  // N1
  grant();
  step({input_kind::renew}, round(renew));
  step({input_kind::renew_for, 500});
  reply(0, answer::yes);
  reply(1, answer::yes, event::renewed);
  EXPECT_EQ(verdict(), "a renewal succeeds with the votes of a closed round");
}

TEST_F(an_operation, must_begin_a_renewal_while_a_node_is_free) {  // N6
  grant();
  view_.up = {0};
  step({input_kind::renew});
  EXPECT_EQ(verdict(), "a renewal that was asked for does not begin");
}

TEST_F(an_operation, may_send_no_renewal_while_no_node_is_free) {  // N6, A7
  grant();
  view_ = {.reconnecting = {0, 1, 2}};
  step({input_kind::renew});
  expect_excused(exemption::hidden_round);
}

TEST_F(an_operation, must_not_replace_a_renewal_that_is_in_flight) {  // N6
  grant();
  step({input_kind::renew}, round(renew));
  reply(0, answer::yes);
  step({input_kind::renew}, round(renew, {0}));
  EXPECT_EQ(verdict(), "two renewals are in flight");
}

TEST_F(an_operation, may_replace_a_renewal_that_has_waited_for_a_reconnect) {  // A7
  grant();
  view_ = {.up = {0}, .reconnecting = {1, 2}};
  step({input_kind::renew}, round(renew, {0}));
  reply(0, answer::yes);
  view_ = {.up = {0, 1, 2}};
  step({input_kind::on_nodes_changed}, round(renew));
  expect_excused(exemption::reconnect);
}

TEST_F(an_operation, may_lose_its_lease_to_a_clock_step_that_leaves_no_quorum) {  // D4
  grant(answer::refused);
  step({input_kind::on_clock_step, 0}, {}, event::lost);
  expect_excused(exemption::clock_step);
}

TEST_F(an_operation, must_not_lose_it_to_the_clock_step_of_a_node_without_a_vote) {  // N3
  grant(answer::refused);
  step({input_kind::on_clock_step, 2}, {}, event::lost);
  EXPECT_EQ(verdict(), "a lease is lost although a quorum may have its key");
}

// The parameter is true for the checks of a fresh seed, and false for those of a fixed seed.
class an_operation_of_any_seed : public an_operation, public ::testing::WithParamInterface<bool> {
 protected:
  an_operation_of_any_seed() : an_operation(GetParam() ? "no_exact_checks=1" : "") {}
};

TEST_P(an_operation_of_any_seed, may_renew_late_only_if_the_seed_is_fresh) {  // N6
  config_.renew_every = nanoseconds{300 * ms};
  grant();
  pass(301 * ms);
  wake(round(renew));
  EXPECT_EQ(verdict(), GetParam() ? "" : "an automatic renewal is late");
  EXPECT_EQ(seen_.of(exemption::no_exact_checks), GetParam() ? 1U : 0U);
}

TEST_P(an_operation_of_any_seed, must_not_signal_its_stop_late) {  // N5
  config_.stop_margin = nanoseconds{200 * ms};
  grant();
  pass(900 * ms);
  wake({}, event::expiring);
  EXPECT_EQ(verdict(), "the stop signal is late");
}

TEST_P(an_operation_of_any_seed, must_not_report_a_loss_without_a_cause) {  // N3
  grant();
  wake({}, event::lost);
  EXPECT_EQ(verdict(), "a lease is lost although a quorum may have its key");
}

INSTANTIATE_TEST_SUITE_P(sim, an_operation_of_any_seed, ::testing::Bool());

// One node says yes to a renewal, and one fails. The operation disregards the third node's yes.
class a_disregarded_yes : public an_operation {
 protected:
  void renew_with_a_guard_until(ns end) {
    step({input_kind::renew}, round(renew));
    reply(0, answer::yes);
    reply(1, answer::error);
    const core::reply r{
        .to = last_[2], .answer = answer::yes, .guard = {core::time_point{nanoseconds{end}}}};
    step({input_kind::on_reply, 0, &r, true}, {}, event::renew_failed);
  }
};

TEST_F(a_disregarded_yes, is_excused_by_a_guard_that_may_cover_the_renewal) {  // N9
  grant();
  renew_with_a_guard_until(valid_until_ - length(config_.max_ttl) + 1);
  expect_excused(exemption::guarded_renewal);
}

TEST_F(a_disregarded_yes, is_not_excused_by_an_older_guard) {  // N9
  grant();
  renew_with_a_guard_until(valid_until_ - length(config_.max_ttl));
  EXPECT_EQ(verdict(), "a renewal fails before its outcome is certain");
}

// The client's pause begins before the stop signal is due, and ends 50 ms after it is due.
class a_late_stop_signal : public an_operation {
 protected:
  void fire_after_the_pause(ns delay) {
    config_.stop_margin = nanoseconds{200 * ms};
    grant();
    host_.pause_until(host_.clock.when(valid_until_ - 150 * ms));
    pass_until(host_.resumes_at() + delay);
    wake({}, event::expiring);
  }
};

TEST_F(a_late_stop_signal, is_excused_until_the_client_resumes) {  // N5
  fire_after_the_pause(0);
  expect_excused(exemption::paused_client);
}

TEST_F(a_late_stop_signal, is_excused_no_longer) {  // N5
  fire_after_the_pause(1);
  EXPECT_EQ(verdict(), "the stop signal is late");
}

TEST_F(an_operation, must_repeat_a_refused_refill_after_50_ms) {  // N8
  grant(answer::refused);
  pass(50 * ms + 1);
  wake();
  EXPECT_EQ(verdict(), "a node that lacks the key is not refilled");
}

class a_leftover_key : public an_operation {
 protected:
  a_leftover_key() : an_operation("aimed=1") {}

  // Node 0 confirms the release, node 1 has not replied yet, and the client takes node 2 to be
  // down.
  void release_in_part() {
    grant();
    view_.up.erase(2);
    step({input_kind::release}, round(release, {0, 1}));
    reply(0, answer::yes);
  }
  [[nodiscard]] core::node_set excused_by(exemption why) const {
    core::node_set nodes;
    for (const core::node_id n : nodes_) {
      if (excuses_.of(n) == why) nodes.insert(n);
    }
    return nodes;
  }
};

TEST_F(a_leftover_key, is_excused_by_a_close_only_where_the_release_is_unconfirmed) {  // R2
  release_in_part();
  EXPECT_TRUE(excused_by(exemption::closed_unfinished).empty());
  pass(config_.node_timeout.count());
  excuses_.on_manager_closed(0);
  EXPECT_EQ(excused_by(exemption::closed_unfinished), (core::node_set{1, 2}));
}

TEST_F(a_leftover_key, is_excused_by_a_close_that_does_not_wait_only_on_a_node_in_trouble) {  // R2
  release_in_part();
  host_.paths[1].last_error = run_.now();
  excuses_.on_manager_closed(run_.now());
  EXPECT_EQ(excused_by(exemption::closed_unfinished), core::node_set{1});
}

TEST_F(a_leftover_key, is_not_excused_by_a_close_that_sends_no_release) {  // R2
  grant();
  pass(config_.node_timeout.count());
  excuses_.on_manager_closed(0);
  EXPECT_TRUE(excused_by(exemption::closed_unfinished).empty());
}

TEST_F(a_leftover_key, is_excused_beyond_max_locks_and_only_on_a_node_that_is_down) {  // R2
  release_in_part();
  excuses_.on_releases_forgotten(3, 2);
  EXPECT_TRUE(excused_by(exemption::forgotten_releases).empty()) << "nothing is wrong with node 2";
  host_.paths[1].last_error = host_.paths[2].last_error = run_.now();
  excuses_.on_releases_forgotten(2, 2);
  EXPECT_TRUE(excused_by(exemption::forgotten_releases).empty());
  excuses_.on_releases_forgotten(3, 2);
  EXPECT_EQ(excused_by(exemption::forgotten_releases), core::node_set{2});
}

TEST_F(a_leftover_key, is_excused_by_a_pause_after_its_write_only_if_that_outlasts_the_ttl) {  // R2
  step({input_kind::acquire}, round(acquire, {0}));
  host_.pause_until(run_.now() + length(config_.ttl));
  pass_until(host_.resumes_at());
  wake(round(release, {1}));
  host_.pause_until(run_.now() + length(config_.ttl) + 1);
  pass_until(host_.resumes_at());
  wake();
  EXPECT_EQ(excused_by(exemption::delayed_command), core::node_set{1});
}

TEST_F(a_leftover_key, is_excused_by_a_lost_command_only_if_that_was_held_back_for_a_ttl) {  // R2
  start();
  pass(length(config_.ttl));
  reply(0, answer::unreachable);
  pass(1);
  reply(1, answer::unreachable, event::none, round(release, {2}));
  EXPECT_EQ(excused_by(exemption::delayed_command), core::node_set{1});
}

}  // namespace
}  // namespace redlock::sim
