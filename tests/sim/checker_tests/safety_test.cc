// Tests the limits of the checks for clock steps (D4) and for the promotion record (D7).

#include <initializer_list>

#include "sim/checker_tests/quiet_world.h"
#include "sim/invariant_checker.h"

namespace redlock::sim {
namespace {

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

// The record is 50 ms old when a client starts, and the client reports its guard 30 ms later. The
// world's knobs allow many faults, but none has occurred.
class a_first_guard : public quiet_world {
 protected:
  static constexpr const char* too_long = "a new client does not count its guard from the record";
  static constexpr real started = 50 * ms;
  static constexpr ns slack = 16 * ms;  // What the checker allows for drift and rounding.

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

}  // namespace
}  // namespace redlock::sim
