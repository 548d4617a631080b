// Tests contract_checker: the deadlines of public calls, and the truth of their failures.

#include <memory>
#include <string>

#include "sim/checker_tests/quiet_world.h"
#include "sim/contract_checker.h"

namespace redlock::sim {
namespace {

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

TEST_F(an_exemption, does_not_exist_for_give_up_after) {  // A9
  static_cast<void>(contract_.begin({.options = {.give_up_after = nanoseconds{timeout / 10}}}));

  pass(timeout / 2);

  EXPECT_EQ(verdict(), "acquire outlives its give_up_after");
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

// The parameter is true for the checks of a fresh seed, and false for those of a fixed seed.
class a_call_of_any_seed : public an_exemption, public ::testing::WithParamInterface<bool> {
 protected:
  a_call_of_any_seed() : an_exemption(GetParam() ? "no_exact_checks=1" : "") {}

  void fail_with(answer of_node_0) {
    public_call& call = contract_.begin({.kind = call_kind::release});
    const votes counted{.nodes = 3, .quorum = 2, .yes = 0, .refused = 0, .faults = 2};
    contract_.end(call,
                  result<void>{failure{
                      errc::no_quorum, counted, {{.node = "0.invalid:1", .answer = of_node_0}}}});
  }
};

TEST_P(a_call_of_any_seed, may_outlive_its_deadline_only_if_the_seed_is_fresh) {
  renew_slowly();
  EXPECT_EQ(verdict(), GetParam() ? "" : "renew outlives its deadline");
}

TEST_P(a_call_of_any_seed, may_show_an_unexplained_timeout_only_if_the_seed_is_fresh) {
  fail_with(answer::timed_out);
  EXPECT_EQ(verdict(), GetParam() ? "" : "release wrongly shows a node as timed_out");
}

TEST_P(a_call_of_any_seed, must_not_show_an_error_that_no_node_has_given) {
  fail_with(answer::error);
  EXPECT_EQ(verdict(), "release wrongly shows a node as error");
}

TEST_P(a_call_of_any_seed, must_not_give_up_before_the_end_of_its_wait) {  // G4
  fail_after_waiting(timeout - 1);
  EXPECT_EQ(verdict(), "acquire gives up before the end of its wait");
}

INSTANTIATE_TEST_SUITE_P(sim, a_call_of_any_seed, ::testing::Bool());

// The release of a lease with the token base "aaa…" is written again after half a node timeout.
class a_rewritten_release : public an_exemption {
 protected:
  // The checker adds 1 % for the clock, and 25 ms for the callback.
  static constexpr ns deadline = (timeout / 2 + timeout) * 101 / 100 + 25 * ms;

  void release_for(ns span, char base = 'a') {
    public_call& call =
        contract_.begin({.kind = call_kind::release, .token = std::string(32, base) + ".1@x"});
    pass(timeout / 2);
    host_.release_rewritten_at[std::string(32, 'a')] = run_.now();
    pass(span - timeout / 2);
    contract_.end(call, result<void>{});
  }
};

TEST_F(a_rewritten_release, has_a_node_timeout_from_that_write) {  // A2
  release_for(deadline - 1);
  EXPECT_EQ(verdict(), "");
  EXPECT_EQ(seen_.of(exemption::rewritten_release), 1U);
}

TEST_F(a_rewritten_release, gets_no_more_time) {  // A2
  release_for(deadline);
  EXPECT_EQ(verdict(), "release outlives its deadline");
}

TEST_F(a_rewritten_release, gives_the_release_of_another_lease_no_time) {  // A2
  release_for(deadline - 1, 'b');
  EXPECT_EQ(verdict(), "release outlives its deadline");
}

// An inspection begins long after the manager's start, and soon after a short pause of the client.
class a_call_after_a_pause : public an_exemption {
 protected:
  using an_exemption::an_exemption;

  void inspect_slowly() {
    host_.pause_until(run_.now() + ms);
    pass(ms + timeout);
    static_cast<void>(contract_.begin({.kind = call_kind::inspect}));
    pass(2 * timeout + options_.connect_timeout.count());
  }
};

TEST_F(a_call_after_a_pause, gets_no_time_to_connect_to_standalone_masters) {
  inspect_slowly();
  EXPECT_EQ(verdict(), "inspect outlives its deadline");
}

class a_cluster_call_after_a_pause : public a_call_after_a_pause {
 protected:
  a_cluster_call_after_a_pause() : a_call_after_a_pause("deployments=3") {}
};

TEST_F(a_cluster_call_after_a_pause, may_wait_for_the_witnesses) {  // A4
  inspect_slowly();
  EXPECT_EQ(verdict(), "");
  EXPECT_EQ(seen_.of(exemption::first_connection), 1U);
}

// The client is paused for one node timeout, and an acquire is made at the start of that pause.
class an_acquire_in_a_pause : public an_exemption {
 protected:
  static constexpr ns wait = 10 * timeout;

  void fail_after(ns span) {
    host_.pause_until(run_.now() + timeout);
    public_call& call = contract_.begin({.options = {.wait = nanoseconds{wait}}});
    pass(span);
    contract_.end(call, result<lease>{failure{errc::no_quorum, votes{}, {}}});
  }

  // The wait, one attempt, the late start, and the repeat of an attempt after a pause (A4). The
  // checker adds 1 % for the clock, and 25 ms for the callback.
  static constexpr ns deadline = (wait + timeout + timeout + 2 * timeout) * 101 / 100 + 25 * ms;
};

TEST_F(an_acquire_in_a_pause, counts_its_wait_from_the_end_of_the_pause) {  // A5
  fail_after(deadline - 1);
  EXPECT_EQ(verdict(), "");
  EXPECT_EQ(seen_.of(exemption::late_start), 1U);
}

TEST_F(an_acquire_in_a_pause, gets_no_more_time) {  // A5
  fail_after(deadline);
  EXPECT_EQ(verdict(), "acquire outlives its deadline");
}

// A release reports that node 0 has timed out. The world's knobs allow faults.
class a_reported_timeout : public an_exemption {
 protected:
  static constexpr const char* untrue = "release wrongly shows a node as timed_out";

  a_reported_timeout() : an_exemption("slow=1 block=1 pause=1") {}

  void report_it(const public_call& made = {.kind = call_kind::release}) {
    public_call& call = contract_.begin(made);
    pass(timeout);
    const votes counted{.nodes = 3, .quorum = 2, .yes = 0, .refused = 0, .faults = 2};
    contract_.end(
        call,
        result<void>{failure{
            errc::no_quorum, counted, {{.node = "0.invalid:1", .answer = answer::timed_out}}}});
  }
};

TEST_F(a_reported_timeout, is_excused_if_the_node_owes_a_reply) {
  owe_a_reply();
  report_it();
  EXPECT_EQ(verdict(), "");
  EXPECT_EQ(seen_.of(exemption::slow_node), 1U);
}

TEST_F(a_reported_timeout, is_excused_by_a_pause_during_the_call) {
  host_.pause_until(run_.now() + timeout);
  report_it();
  EXPECT_EQ(verdict(), "");
  EXPECT_EQ(seen_.of(exemption::paused_client), 1U);
}

TEST_F(a_reported_timeout, is_not_excused_by_the_delay_of_another_node) {
  host_.paths[1].delayed_until = run_.now() + timeout;
  report_it();
  EXPECT_EQ(verdict(), untrue);
}

TEST_F(a_reported_timeout, of_a_fenced_acquire_is_excused_by_the_delay_of_another_node) {  // F2
  host_.paths[1].delayed_until = run_.now() + timeout;
  report_it({.options = {.fenced = true}});
  EXPECT_EQ(verdict(), "");
  EXPECT_EQ(seen_.of(exemption::fence_raises), 1U);
}

TEST_F(a_reported_timeout, of_a_fenced_acquire_is_not_excused_if_no_node_was_slow) {  // F2
  report_it({.options = {.fenced = true}});
  EXPECT_EQ(verdict(), "acquire wrongly shows a node as timed_out");
}

TEST_F(a_reported_timeout, is_not_excused_by_a_delay_or_a_pause_before_the_call) {
  host_.paths[0].delayed_until = run_.now() + ms;
  host_.pause_until(run_.now() + ms);
  pass(ms + 1);
  report_it();
  EXPECT_EQ(verdict(), untrue);
}

using a_wait = an_exemption;

TEST_F(a_wait, may_fail_at_its_end) {  // G4
  fail_after_waiting(timeout);

  EXPECT_EQ(verdict(), "");
}

TEST_F(a_wait, must_not_fail_sooner) {  // G4
  fail_after_waiting(timeout - 1);

  EXPECT_EQ(verdict(), "acquire gives up before the end of its wait");
}

// This client has measured no round trip, so it has no reason to give up before the limit.
class a_limited_wait : public an_exemption {
 protected:
  void fail_after(ns span, nanoseconds wait, std::vector<node_answer> answers = {}) {
    public_call& call =
        contract_.begin({.options = {.wait = wait, .give_up_after = nanoseconds{timeout}}});
    pass(span);
    contract_.end(call, result<lease>{failure{errc::no_quorum, votes{}, std::move(answers)}});
  }
};

TEST_F(a_limited_wait, may_fail_at_its_limit) {  // A9
  fail_after(timeout, wait_forever, {{.node = "1.invalid:2", .answer = answer::timed_out}});

  EXPECT_EQ(verdict(), "");
}

TEST_F(a_limited_wait, must_not_fail_sooner) {  // A9
  fail_after(timeout - 1, wait_forever);

  EXPECT_EQ(verdict(), "acquire gives up before the end of its wait");
}

TEST_F(a_limited_wait, excuses_no_timeout_before_its_limit) {  // A9
  fail_after(timeout - 1, nanoseconds{0}, {{.node = "1.invalid:2", .answer = answer::timed_out}});

  EXPECT_EQ(verdict(), "acquire wrongly shows a node as timed_out");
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

  void report_it(call_kind kind = call_kind::release, answer as = answer::unreachable) {
    public_call& call = contract_.begin({.kind = kind});
    const votes counted{.nodes = 3, .quorum = 2, .yes = 0, .refused = 0, .faults = 2};
    contract_.end(call, result<void>{failure{
                            errc::no_quorum, counted, {{.node = "0.invalid:1", .answer = as}}}});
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

TEST_P(an_unreachable_node, may_be_reported_as_denied_if_its_name_has_led_to_the_wrong_server) {
  host_.paths[0].misled_until = run_.now();
  fail(false);
  report_it(call_kind::release, answer::denied);
  EXPECT_EQ(verdict(), "");
  EXPECT_EQ(seen_.of(exemption::stale_name), 1U);
}

TEST_P(an_unreachable_node, must_not_be_reported_as_denied_once_it_works_again) {
  host_.paths[0].misled_until = run_.now();
  fail(true);
  report_it(call_kind::release, answer::denied);
  EXPECT_EQ(verdict(), "release wrongly shows a node as denied");
}

TEST_P(an_unreachable_node, must_not_be_reported_as_denied_for_the_name_of_another_node) {
  host_.paths[1].misled_until = run_.now();
  fail(false);
  report_it(call_kind::release, answer::denied);
  EXPECT_EQ(verdict(), "release wrongly shows a node as denied");
}

TEST_P(an_unreachable_node, may_be_reported_only_once_its_open_set_up_has_timed_out) {
  const bool has_timed_out = GetParam();
  options_.hung_timeout = 10 * options_.connect_timeout;
  path& over = host_.paths.at(0);
  over.blocked_out = run_.now() + options_.hung_timeout.count();
  over.links.push_back(std::make_shared<link>(run_, over, deaf_port()));
  over.links.back()->send("*1\r\n$4\r\nINFO\r\n");
  pass(options_.connect_timeout.count() * (has_timed_out ? 100 : 98) / 100);
  report_it();
  EXPECT_EQ(verdict(), has_timed_out ? "" : "release wrongly shows a node as unreachable");
}

TEST_P(an_unreachable_node, must_not_be_reported_once_its_overdue_set_up_has_succeeded) {
  const bool has_succeeded = GetParam();
  options_.hung_timeout = 10 * options_.connect_timeout;
  path& over = host_.paths.at(0);
  over.blocked_out = run_.now() + options_.connect_timeout.count() * (has_succeeded ? 2 : 9);
  over.links.push_back(std::make_shared<link>(run_, over, deaf_port()));
  over.links.back()->send("*1\r\n$4\r\nINFO\r\n");
  pass(4 * options_.connect_timeout.count());
  report_it();
  EXPECT_EQ(verdict(), has_succeeded ? "release wrongly shows a node as unreachable" : "");
}

TEST_P(an_unreachable_node, must_not_be_reported_for_an_overdue_set_up_that_the_client_has_kept) {
  const bool is_used = GetParam();
  options_.hung_timeout = 10 * options_.connect_timeout;
  path& over = host_.paths.at(0);
  over.blocked_out = run_.now() + options_.connect_timeout.count() * 2;
  over.links.push_back(std::make_shared<link>(run_, over, deaf_port()));
  over.links.back()->send("*1\r\n$4\r\nINFO\r\n");
  pass(options_.connect_timeout.count() * 5 / 2);
  if (is_used) over.links.back()->send("*1\r\n$4\r\nPING\r\n");
  report_it();
  EXPECT_EQ(verdict(), is_used ? "release wrongly shows a node as unreachable" : "");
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

}  // namespace
}  // namespace redlock::sim
