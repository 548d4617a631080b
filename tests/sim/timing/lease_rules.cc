// The rules for a held lease: its renewals, its refills, and its end.

#include <algorithm>

#include "sim/timing/rule_checker.h"

namespace redlock::sim {
namespace {

// N1: a renewal succeeds only with the votes of a round that sent the requested TTL. A renewal
// never shortens the validity.
struct renewal_result_checker final : rule_checker {
  explicit renewal_result_checker(const context& c)
      : rule_checker(c, check::renewal_result, "N1") {}

  void on_input() override {
    if (op_.step.told != core::event::renewed) return;
    expect(op_.is_open(core::verb::renew), "a renewal succeeds with the votes of a closed round");
    expect(op_.step.valid_until >= op_.valid_until, "a renewal shortens the validity");
  }
};

// N6: a renewal begins when the holder asks for one, or when the renewal interval has passed. No
// renewal begins while another is in flight.
struct renewal_start_checker final : rule_checker {
  explicit renewal_start_checker(const context& c) : rule_checker(c, check::renewal_start, "N6") {}

  void on_input() override { expect_not_overdue(due, "an automatic renewal is late"); }
  void on_command(const core::command& cmd) override {
    if (!op_.is_held || !op_.opens_round(cmd)) return;
    const bool is_in_flight = op_.round.is_open && !op_.round.has_failed;
    if (is_in_flight && exempts(exemption::reconnect, op_.round.saw_reconnect)) return;
    expect(!is_in_flight, "two renewals are in flight");
  }
  void on_done() override {
    // max_hold shortens the TTL of the last automatic renewal (N7). So no further renewal is due
    // after a success with a shortened TTL.
    const bool renews = op_.config.renew_every.count() > 0 && op_.success.ttl == op_.renewal_ttl;
    const bool is_idle = op_.may_renew() && op_.round.id == op_.success.id && !op_.round.has_failed;
    due = is_idle && renews ? std::max(op_.now, op_.success.start + op_.config.renew_every.count())
                            : no_time;
    if (due != no_time && exempts(exemption::hidden_round, op_.may_hide_round)) due = no_time;

    const bool is_asked = op_.input_is(input_kind::renew) || op_.input_is(input_kind::renew_for);
    if (!is_asked || !op_.may_renew() || op_.step.told != core::event::none) return;
    if (!op_.round.is_open && exempts(exemption::hidden_round, op_.may_hide_round)) return;
    expect(op_.round.is_open, "a renewal that was asked for does not begin");
  }

  ns due = no_time;  // When the next automatic renewal must begin.
};

// N3: a lease is lost once too many nodes lack its key, and not for other faults. A renewal does
// not fail while outstanding replies could still give it a quorum, or show that the lease is lost.
struct loss_checker final : rule_checker {
  explicit loss_checker(const context& c) : rule_checker(c, check::loss, "N3") {}

  void on_input() override {
    expect_not_overdue(due, "a lease stays held although too many nodes lack its key");
    const core::reply* const r = op_.reply_to(core::verb::renew);
    if (r != nullptr && (op_.may_renew() || op_.valid_until == 0)) {
      if (r->answer == answer::yes) without_key.erase(r->to.node);
      if (r->answer == answer::absent || r->answer == answer::foreign)
        without_key.insert(r->to.node);
    }
    if (op_.step.told == core::event::lost) judge_loss();
    if (op_.step.told == core::event::renew_failed) judge_failure();
    if (op_.step.told == core::event::acquired || op_.step.told == core::event::renewed)
      has_extended = op_.step.valid_until > op_.valid_until;
  }
  void on_command(const core::command& cmd) override {
    if (cmd.what == core::verb::refill && !cmd.is_extra_refill) without_key.erase(cmd.node);
  }
  void on_done() override {
    due = op_.may_renew() && op_.blocks_quorum(without_key) ? op_.now : no_time;
  }

  // The cause belongs to the contract of the result `lost`, so it has a check of its own.
  void judge_loss() {
    const bool has_cause = op_.now >= op_.valid_until ||
                           op_.input_is(input_kind::holder_saw_expiry) ||
                           op_.blocks_quorum(without_key);
    // A clock step may end the lease if it leaves too few votes. If the last renewal did not extend
    // the lease, the validity rests on an earlier round. That round's votes are not recorded, so
    // any clock step then excuses the loss.
    const bool may_lack_votes = op_.success.yes.size() < op_.config.quorum || !has_extended;
    const bool is_voided = op_.input_is(input_kind::on_clock_step) && may_lack_votes;
    if (!has_cause && exempts(check::loss_cause, exemption::clock_step, is_voided)) return;
    expect(check::loss_cause, has_cause, "a lease is lost although a quorum may have its key");
  }
  void judge_failure() {
    if (!op_.round.is_open && !op_.may_hide_round) {  // The failed round began in this step.
      const auto asks = [this](const core::command& cmd) { return op_.opens_round(cmd); };
      expect(std::ranges::none_of(op_.step.commands, asks),
             "a renewal fails without awaiting its replies");
    }
    if (!op_.is_open(core::verb::renew) || op_.round.has_failed || op_.round.has_timed_out) return;
    const bool is_certain = (op_.round.yes | op_.round.pending()).size() < op_.config.quorum &&
                            !op_.blocks_quorum(without_key | op_.round.pending());
    if (!is_certain && exempts(exemption::reconnect, op_.round.saw_reconnect)) return;
    expect(is_certain, "a renewal fails before its outcome is certain");
  }

  // The nodes that have reported the key as absent or foreign, and have not been refilled since.
  core::node_set without_key;
  ns due = no_time;           // When the loss must be reported.
  bool has_extended = false;  // True if the latest success has moved the end of the validity.
};

// N5: the stop signal fires at the stop margin, and the lease is lost when its validity ends.
struct stop_signal_checker final : rule_checker {
  explicit stop_signal_checker(const context& c) : rule_checker(c, check::stop_signal, "N5") {}

  void on_input() override {
    expect_not_overdue(due,
                       has_fired ? "a lease outlives its validity" : "the stop signal is late");
    if (op_.step.told == core::event::lost) expect(op_.is_held, "a lease is lost after its end");
    if (op_.step.told != core::event::expiring) return;
    expect(!std::exchange(has_fired, true) && op_.now >= op_.signal_at(),
           "the stop signal fires early, or twice");
  }
  void on_done() override {
    due = !op_.is_held ? no_time : has_fired ? op_.valid_until : op_.signal_at();
  }

  // When the holder must get the stop signal or, after that, learn of the expiry.
  ns due = no_time;
  bool has_fired = false;
};

// N2, N8: between rounds, each node that lacks the key gets a refill, whose TTL covers the rest of
// the lease. A refill that fails is repeated, with pauses that double from 50 ms.
struct refill_checker final : rule_checker {
  explicit refill_checker(const context& c) : rule_checker(c, check::refill, "N2") {}

  void on_input() override {
    expect_not_overdue(due, "a node that lacks the key is not refilled");
    const core::reply* const r = op_.step.input.reply;
    if (op_.step.told == core::event::acquired || op_.step.told == core::event::renewed) {
      refilled = failed = {};
      said_yes = op_.round.yes;
      succeeded_at = op_.now;
    } else if (r != nullptr && r->to.what < core::verb::release && r->to.round >= op_.success.id) {
      if (r->answer == answer::yes) said_yes.insert(r->to.node);
      if (r->answer == answer::yes || r->to.what != core::verb::refill) return;
      failed.insert(r->to.node);
      pause_ends = op_.now + (op_.now - succeeded_at) + 50 * ms;
    }
  }
  void on_command(const core::command& cmd) override {
    if (cmd.what != core::verb::refill) return;
    refilled.insert(cmd.node);
    const ns ttl = length(cmd.ttl);
    expect(op_.now + ttl - drift(ttl) >= op_.valid_until - us, "a refill ends before the lease");
    const bool is_in_round = op_.round.is_open && !op_.round.has_failed;
    if (is_in_round && exempts(exemption::reconnect, op_.round.saw_reconnect)) return;
    expect(!is_in_round, "a refill is sent during a round");
  }
  void on_done() override {
    due = no_time;
    has_had_key = has_had_key | said_yes;
    if (!op_.may_renew() || op_.round.id != op_.success.id || op_.round.has_failed) return;
    const core::node_set lacking = op_.step.nodes.up - said_yes - op_.owing;
    // A failed refill must be repeated. That is not required for a guarded node, or for a node that
    // has had the key, because rule N8 limits the refills of such nodes.
    if (!((lacking & failed) - op_.step.nodes.guarded - has_had_key).empty())
      due = std::max(op_.now, pause_ends);
    if (!(lacking - refilled).empty()) due = op_.now;
    if (due != no_time && exempts(exemption::hidden_round, op_.may_hide_round)) due = no_time;
  }

  // These sets start anew at each grant or successful renewal. They have the nodes that were sent a
  // refill, the nodes whose refill failed, and the nodes that confirmed the key.
  core::node_set refilled, failed, said_yes;
  core::node_set has_had_key;  // The nodes that have confirmed the key since the grant.
  ns succeeded_at = 0, pause_ends = 0;
  ns due = no_time;  // When the next refill must be sent.
};

}  // namespace

void add_lease_rules(rule_checkers& all, const rule_checker::context& c) {
  all.push_back(std::make_unique<renewal_result_checker>(c));
  all.push_back(std::make_unique<renewal_start_checker>(c));
  all.push_back(std::make_unique<loss_checker>(c));
  all.push_back(std::make_unique<stop_signal_checker>(c));
  all.push_back(std::make_unique<refill_checker>(c));
}

}  // namespace redlock::sim
