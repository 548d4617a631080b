// Gives the checkers short histories, to show that each timing rule can fail, and that an exemption
// excuses no more than its rule allows.

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>

#include "sim/contract_checker.h"
#include "sim/invariant_checker.h"
#include "sim/liveness_checker.h"
#include "sim/test_worlds.h"

namespace redlock::sim {
namespace {

// A world with three idle servers and one machine, but no lock_manager.
class quiet_world : public ::testing::Test {
 protected:
  explicit quiet_world(const std::string& knobs = "")
      : run_{turned({}, "nodes=3 " + knobs), 1, chance(1), seen_, history()} {}

  static server_list& servers_of(layout& nodes) {
    nodes.add_servers([](const server&, const script_run&) {});
    return nodes.servers();
  }

  static core::lock_config lock_terms() {
    return {{.nodes = 3,
             .quorum = 2,
             .node_timeout = nanoseconds{100 * ms},
             .max_ttl = core::milliseconds{1000},
             .ttl = core::milliseconds{1000}},
            {},
            0,
            {},
            {}};
  }

  void pass(ns span) { pass_until(run_.now() + span); }

  void pass_until(real end) {
    run_.at(end, [] {});
    while (run_.timeline.next().count() <= end) run_.step();
  }

  [[nodiscard]] std::string verdict() const {
    return run_.verdict ? run_.verdict->broken.what : "";
  }

  coverage seen_;
  run_state run_;
  layout layout_{run_};
  server_list& servers_ = servers_of(layout_);
  machine host_{run_, 0, servers_, {}};
  const node_list nodes_{0, 1, 2};
};

class a_clock_step : public quiet_world {
 protected:
  static constexpr core::milliseconds ttl{1000};

  static core::lease_config terms() { return {.nodes = 3, .quorum = 2, .ttl = ttl}; }

  // Shows the checker one successful acquire or renewal, which the nodes in `on` confirm.
  void succeed(core::verb what, core::milliseconds with_ttl,
               std::initializer_list<core::node_id> on) {
    const bool is_grant = what == core::verb::acquire;
    core::command cmd{.what = what, .attempt = 1, .round = ++round_, .ttl = with_ttl};
    checker_.judge({input_kind::on_timer},
                   {.commands = {cmd}, .is_held = !is_grant, .valid_until = valid_until_});
    for (const core::node_id n : on) {
      cmd.node = n;
      checker_.judge_write(cmd);
      checker_.on_key_set(servers_[n], n, is_grant);
      const core::reply yes{.to = cmd, .answer = answer::yes};
      checker_.judge({input_kind::on_reply, 0, &yes},
                     {.is_held = !is_grant, .valid_until = valid_until_});
    }
    if (is_grant) valid_until_ = local(host_.local_time()) + length(ttl) - drift(length(ttl));
    checker_.judge({input_kind::on_timer},
                   {.told = is_grant ? core::event::acquired : core::event::renewed,
                    .is_held = true,
                    .valid_until = valid_until_});
    ASSERT_EQ(verdict(), "");
  }

  void stay_held_after_a_step_of(core::node_id n) {
    checker_.judge({input_kind::on_clock_step, n}, {.is_held = true, .valid_until = valid_until_});
  }

  safety_checker checker_{run_, host_.clock, nodes_, terms()};
  core::round_id round_ = 0;
  ns valid_until_ = 0;
};

TEST_F(a_clock_step, must_end_a_lease_whose_spare_node_confirmed_only_a_shorter_renewal) {  // D4
  succeed(core::verb::acquire, ttl, {0, 1});
  succeed(core::verb::renew, ttl / 10, {1, 2});

  stay_held_after_a_step_of(0);

  EXPECT_EQ(verdict(), "held after a clock step without a quorum of keys that last");
}

TEST_F(a_clock_step, may_leave_a_lease_to_the_nodes_of_an_earlier_and_longer_round) {  // D4
  succeed(core::verb::acquire, ttl, {0, 1});
  succeed(core::verb::renew, ttl / 10, {1, 2});

  stay_held_after_a_step_of(2);

  EXPECT_EQ(verdict(), "");
  EXPECT_EQ(seen_.judged(check::step_quorum), 1U);
}

class an_exemption : public quiet_world {
 protected:
  static constexpr ns timeout = 100 * ms;

  explicit an_exemption(const std::string& knobs = "") : quiet_world(knobs) {
    options_.node_timeout = nanoseconds{timeout};
    contract_.on_new_manager(nodes_, 0);
    // Gets past the time in which a new manager's calls have longer deadlines.
    pass_until(3'600'000 * ms);
  }

  // Sends node 0 a command that it never answers.
  const path& owe_a_reply() {
    path& over = host_.paths.at(0);
    over.blocked_out = run_.now() + 3'600'000 * ms;
    over.links.push_back(std::make_shared<link>(run_, over, nullptr));
    over.links.back()->send("*1\r\n$4\r\nINFO\r\n");
    return over;
  }

  // Reports to the checker a renewal that takes one and a half node timeouts. The lease's token
  // base is "aaa…".
  void renew_slowly() {
    public_call& call =
        contract_.begin({.kind = call_kind::renew, .token = std::string(32, 'a') + ".1@x"});
    pass_until(run_.now() + timeout * 3 / 2);
    contract_.end(call, result<void>{});
  }

  // Records that node `vote` refused a re-entry. Then reports a failed acquire that shows node 1 as
  // refused, although the lock is free.
  void fail_after_a_refused_reentry_on(core::node_id vote) {
    public_call& call = contract_.begin({.has_owner = true});
    host_.reentry_refused_at.at(0).at(vote) = run_.now();
    const votes counted{.nodes = 3, .quorum = 2, .yes = 0, .refused = 1, .faults = 2};
    contract_.end(
        call, result<lease>{failure{
                  errc::no_quorum, counted, {{.node = "1.invalid:2", .answer = answer::refused}}}});
  }

  // Reports to the checker an acquire that fails after `span`. Its wait is one node timeout.
  void fail_after_waiting(ns span) {
    public_call& call = contract_.begin({.options = {.wait = nanoseconds{timeout}}});
    pass(span);
    contract_.end(call, result<lease>{failure{errc::no_quorum, votes{}, {}}});
  }

  options options_;
  contract_checker contract_{run_, host_, layout_, options_};
};

TEST_F(an_exemption, extends_the_deadline_of_a_renewal_that_was_written_late) {  // A2
  host_.renewal_delays[std::string(32, 'a')].written_late_at = run_.now() + timeout;

  renew_slowly();

  EXPECT_EQ(verdict(), "");
  EXPECT_EQ(seen_.of(exemption::late_renewal_write), 1U);
}

TEST_F(an_exemption, does_not_extend_it_for_the_renewal_of_another_lease) {  // A2
  host_.renewal_delays[std::string(32, 'b')] = {run_.now() + timeout, {&owe_a_reply()}};

  renew_slowly();

  EXPECT_EQ(verdict(), "renew outlives its deadline");
}

TEST_F(an_exemption, extends_it_while_the_renewal_is_unwritten_on_a_node_that_answers) {  // A2
  host_.renewal_delays[std::string(32, 'a')].unwritten_on = {&owe_a_reply()};

  renew_slowly();

  EXPECT_EQ(verdict(), "");
  EXPECT_EQ(seen_.of(exemption::unwritten_renewal), 1U);
}

TEST_F(an_exemption, does_not_extend_it_for_a_node_that_has_been_silent_for_a_timeout) {  // A2
  host_.renewal_delays[std::string(32, 'a')].unwritten_on = {&owe_a_reply()};
  pass_until(run_.now() + timeout);

  renew_slowly();

  EXPECT_EQ(verdict(), "renew outlives its deadline");
}

TEST_F(an_exemption, covers_the_node_that_refused_a_reentry) {  // E6
  fail_after_a_refused_reentry_on(1);

  EXPECT_EQ(verdict(), "");
  EXPECT_EQ(seen_.of(exemption::refused_reentry), 1U);
}

TEST_F(an_exemption, covers_no_other_node_for_a_refused_reentry) {  // E6
  fail_after_a_refused_reentry_on(0);

  EXPECT_EQ(verdict(), "acquire wrongly shows a node as refused");
}

// ---- contract_checker ----

using a_wait = an_exemption;

TEST_F(a_wait, may_fail_at_its_end) {  // G4
  fail_after_waiting(timeout);

  EXPECT_EQ(verdict(), "");
}

TEST_F(a_wait, must_not_fail_sooner) {  // G4
  fail_after_waiting(timeout - 1);

  EXPECT_EQ(verdict(), "acquire gives up before the end of its wait");
}

// The client last saw a holder a minute before an acquire that fails without asking any node.
class an_old_refusal : public an_exemption {
 protected:
  an_old_refusal() { host_.saw_holder_until[0] = run_.now() - 60'000 * ms; }

  void report_a_holder() {
    public_call& call = contract_.begin({});
    pass(2 * ms);
    contract_.end(call, result<lease>{failure{errc::held_by_other, votes{}, {}}});
  }
};

TEST_F(an_old_refusal, may_be_reported_after_a_pause_during_the_call) {  // W15
  host_.pause_until(run_.now() + ms);
  report_a_holder();
  EXPECT_EQ(verdict(), "");
}

TEST_F(an_old_refusal, must_not_be_reported_after_an_earlier_pause) {  // W15
  host_.pause_until(run_.now() + ms);
  pass(ms);
  report_a_holder();
  EXPECT_EQ(verdict(), "acquire wrongly reports held_by_other");
}

// Node 0 suffers a failure. The test parameter is true for a hung connection, and false for a
// failed name lookup.
class an_unreachable_node : public an_exemption, public ::testing::WithParamInterface<bool> {
 protected:
  using an_exemption::an_exemption;

  // Returns the client's end of a connection, which ignores what arrives.
  std::shared_ptr<testing::stream_port> deaf_port() {
    auto port = std::make_shared<testing::stream_port>(dynamic_cast<testing::memory_loop&>(*loop_),
                                                       *stream_, handler_);
    port->detach();
    return port;
  }

  // Makes the master of node 0 fail. If `recovers` is true, it has a working connection afterwards.
  // A connection that begins with INFO is one for lock commands.
  void fail(bool recovers, const std::string& command = "INFO") {
    path& over = host_.paths.at(layout_.master_of(0, 0));
    const bool hangs = GetParam();
    if (!hangs) host_.lookup_failed_at[endpoint_of(over.to.id, 0).host] = run_.now();
    if (hangs) over.blocked_out = run_.now() + options_.hung_timeout.count() * (recovers ? 1 : 9);
    if (hangs || recovers) {
      over.links.push_back(std::make_shared<link>(run_, over, deaf_port()));
      over.links.back()->send("*1\r\n$4\r\n" + command + "\r\n");
    }
    pass((options_.hung_timeout + 2 * options_.connect_timeout).count());
  }

  void report_it(call_kind kind = call_kind::release) {
    public_call& call = contract_.begin({.kind = kind});
    const votes counted{.nodes = 3, .quorum = 2, .yes = 0, .refused = 0, .faults = 2};
    contract_.end(
        call,
        result<void>{failure{
            errc::no_quorum, counted, {{.node = "0.invalid:1", .answer = answer::unreachable}}}});
  }

  struct no_handler final : platform::stream::handler {
    void on_connected(platform::time_point /*now*/) noexcept override {}
    void on_data(std::string_view /*bytes*/, platform::time_point /*now*/) noexcept override {}
    void on_writable(platform::time_point /*now*/) noexcept override {}
    void on_broken(platform::stream_error /*error*/,
                   platform::time_point /*now*/) noexcept override {}
  } handler_;
  const std::unique_ptr<platform::virtual_loop> loop_ = host_.make_loop();
  const std::unique_ptr<platform::stream> stream_ = loop_->make_stream(handler_);
};

TEST_P(an_unreachable_node, may_be_reported_until_it_has_a_working_connection) {
  fail(false);
  report_it();
  EXPECT_EQ(verdict(), "");
}

TEST_P(an_unreachable_node, must_not_be_reported_afterwards) {
  fail(true);
  report_it();
  EXPECT_EQ(verdict(), "release wrongly shows a node as unreachable");
}

TEST_P(an_unreachable_node, must_not_be_reported_long_after_a_pause) {
  fail(true);
  host_.pause_until(run_.now() + ms);
  pass(60'000 * ms);
  report_it(call_kind::acquire);
  EXPECT_EQ(verdict(), "acquire wrongly shows a node as unreachable");
}

TEST_P(an_unreachable_node, may_be_reported_by_a_client_that_has_been_paused_since) {
  host_.pause_until(run_.now() + 60'000 * ms);
  fail(true);
  pass_until(host_.resumes_at());
  report_it(call_kind::acquire);
  EXPECT_EQ(verdict(), "");
}

INSTANTIATE_TEST_SUITE_P(sim, an_unreachable_node, ::testing::Bool());

class an_unreachable_cluster_master : public an_unreachable_node {
 protected:
  an_unreachable_cluster_master() : an_unreachable_node("deployments=3") {}
};

TEST_P(an_unreachable_cluster_master, may_be_reported_while_it_works_only_as_a_witness) {
  fail(true, "PING");
  report_it();
  EXPECT_EQ(verdict(), "");
}

TEST_P(an_unreachable_cluster_master, may_be_reported_after_a_witness_failed_until_it_connects) {
  path& witness = host_.paths.at(layout_.master_of(0, 0) == 0 ? 1 : 0);
  host_.lookup_failed_at[endpoint_of(witness.to.id, 0).host] = run_.now();
  witness.links.push_back(std::make_shared<link>(run_, witness, deaf_port()));
  witness.links.back()->send("*1\r\n$4\r\nINFO\r\n");
  pass(2 * options_.connect_timeout.count());
  report_it();
  EXPECT_EQ(verdict(), "");
}

TEST_P(an_unreachable_cluster_master, must_not_be_reported_once_it_takes_lock_commands) {
  for (path& over : host_.paths) {
    over.links.push_back(std::make_shared<link>(run_, over, deaf_port()));
    over.links.back()->send("*1\r\n$4\r\nINFO\r\n");
  }
  fail(true);
  report_it();
  EXPECT_EQ(verdict(), "release wrongly shows a node as unreachable");
}

INSTANTIATE_TEST_SUITE_P(sim, an_unreachable_cluster_master, ::testing::Values(false));

// ---- The promotion record (D7) ----

// The record is 50 ms old when a client starts, and the client reports its guard 30 ms later. The
// world's knobs allow many faults, but none has occurred.
class a_first_guard : public quiet_world {
 protected:
  static constexpr const char* too_long = "a new client does not count its guard from the record";
  static constexpr real started = 50 * ms;
  static constexpr ns slack = 7 * ms;  // What the checker allows for drift and rounding.

  a_first_guard() : quiet_world("deny_queues=1 errors=1 clock_back=1 pause=1 slow=1") {
    servers_[0].recorded = 0;
  }

  // `age` is the age that the client assumes for the record.
  void report(ns age) {
    node_status seen;
    seen.no_vote = no_vote_reason::promoted;
    seen.no_vote_for = run_.profile.longest_ttl() - nanoseconds{age};
    operation_list none;
    invariant_checker(run_, servers_, none)
        .check_first_guard(host_.paths[0], seen, started + 30 * ms, started);
  }
};

TEST_F(a_first_guard, may_count_from_a_reply_that_was_delayed_since_the_start) {
  report(started - slack);
  EXPECT_EQ(verdict(), "");
  EXPECT_EQ(seen_.of(exemption::delayed_message), 1U);
}

TEST_F(a_first_guard, must_not_be_longer_because_of_faults_that_have_not_occurred) {
  report(started - slack - 1);
  EXPECT_EQ(verdict(), too_long);
}

TEST_F(a_first_guard, may_ignore_the_record_after_an_error_reply) {
  host_.paths[0].last_error = started;
  report(0);
  EXPECT_EQ(verdict(), "");
}

TEST_F(a_first_guard, must_not_ignore_it_after_the_error_reply_of_another_server) {
  host_.paths[1].last_error = started;
  report(0);
  EXPECT_EQ(verdict(), too_long);
}

// ---- liveness_checker ----

// A waiter has asked for a free lock, and the faults have stopped. The waiter never gets the lock.
class a_waiter_for_a_free_lock : public quiet_world {
 protected:
  static constexpr const char* starves = "it is free, others wait, and nobody gets it";
  // How long the lock may stay free without an exemption.
  static constexpr ns free_max = 1'000 * ms;
  // The usual pause between polls. `free_max` already covers this much of a longer pause.
  static constexpr ns poll = 300 * ms;

  a_waiter_for_a_free_lock() : quiet_world("fair=1") {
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
  const core::command elsewhere{.queue = core::queueing::join_if_waiters};
  checker_.on_join_reply(operations_.back(), {.to = elsewhere, .answer = answer::absent});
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

TEST_F(a_waiter_for_a_free_lock, may_break_a_tie_for_four_node_timeouts_after_a_fault) {  // G7
  config_.wait = nanoseconds{0};
  expect_an_excuse_for(4 * config_.node_timeout.count() * 101 / 100, exemption::tie_break);
}

TEST_F(a_waiter_for_a_free_lock, is_excused_while_delayed_messages_leave_it_no_quorum) {
  host_.paths.at(0).delayed_until = 500 * ms;
  host_.paths.at(1).delayed_until = 9'000 * ms;
  expect_an_excuse_for(500 * ms, exemption::delayed_message);
}

// ---- timing_checker and leftover_excuses ----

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
