// The rules for when an attempt or a release ends, and with which result.

#include <algorithm>

#include "sim/timing/rule_checker.h"

namespace redlock::sim {
namespace {

// G4: an attempt ends as soon as its outcome is certain, and no sooner.
struct decision_checker final : rule_checker {
  explicit decision_checker(const context& c) : rule_checker(c, check::decision, "G4") {}

  void on_input() override {
    if (!op_.is_open(core::verb::acquire) || op_.step.told == core::event::acquired) return;
    const bool has_quorum = op_.round.yes.size() >= op_.config.quorum;
    if (op_.input_is(input_kind::cancel)) {
      expect(op_.step.told == core::event::gave_up, "an attempt outlives its cancellation");
    } else if (!op_.attempt_fails()) {
      if (has_quorum && exempts(exemption::fence_raises, may_raise())) return;
      expect(!has_quorum, "an attempt goes on after a quorum has said yes");
      // An attempt may fail despite a quorum, if that quorum came too late (G3, G8).
    } else if (!op_.round.has_timed_out && !has_quorum) {
      expect((op_.round.yes | op_.round.pending()).size() < op_.config.quorum,
             "an attempt fails while a quorum is possible");
    }
  }

  // True if a node that said yes may still have to raise its fence counter (F2). That is possible
  // while a command to the node is unanswered, or while the node is not connected.
  [[nodiscard]] bool may_raise() const {
    core::node_set raised = op_.owing;
    for (const core::command& cmd : op_.step.commands) raised.insert(cmd.node);
    return op_.config.fenced && !(op_.round.yes - (op_.step.nodes.reachable() - raised)).empty();
  }
};

// A6: a round times out before its node timeout has passed only if a quorum has replied.
struct early_timeout_checker final : rule_checker {
  explicit early_timeout_checker(const context& c) : rule_checker(c, check::early_timeout, "A6") {}

  void on_input() override {
    // A timer input whose `number` is not 0 times the round out. A `number` in the future means
    // that the client gives up on suspected nodes.
    if (!op_.input_is(input_kind::on_timer) || op_.step.input.number == 0) return;
    const round_record& r = op_.round;
    bool holds = (r.yes | r.no).size() >= op_.config.quorum;
    if (!holds && std::cmp_less_equal(op_.step.input.number, op_.now)) {
      if (!r.is_open || r.has_failed) return;
      holds = op_.now >= r.start + op_.timeout();
      const bool is_retry = r.what != core::verb::release && op_.valid_until == 0 && r.id > 1;
      if (exempts(exemption::shared_timeout, !holds && is_retry) ||
          exempts(exemption::hidden_round, !holds && r.was_hidden)) {
        return;
      }
    }
    expect(holds, "a round times out early although no quorum has replied");
  }
};

// G7: an acquire without a wait retries after a split vote, up to four times. It does not retry
// after any other refusal.
struct split_vote_checker final : rule_checker {
  static constexpr std::size_t tries_max = 5;

  explicit split_vote_checker(const context& c) : rule_checker(c, check::split_vote, "G7") {}

  void on_input() override {
    if (op_.config.wait.count() != 0) return;
    if (op_.input_is(input_kind::acquire)) retries_until = op_.now + 3 * op_.timeout();
    if (const core::reply* const r = op_.reply_to(core::verb::acquire)) {
      has_won_vote = has_won_vote || r->answer == answer::yes;
      // A refusal names its holder even if a guard has voided it as a vote.
      const bool is_refusal = r->answer == answer::refused || r->answer == answer::foreign;
      if (r->to.attempt == op_.attempt && is_refusal) rivals.push_back(r->holder);
    }
    if (op_.attempt_fails() && op_.blocks_quorum(op_.round.no)) {
      ++refusals;
      was_refused = true;
      was_split = !has_seen_holder();
    }
    if (op_.step.told != core::event::gave_up || op_.step.error != errc::held_by_other) return;
    const std::size_t limit = op_.config.max_attempts != 0 ? op_.config.max_attempts : tries_max;
    const bool may_retry = op_.now < retries_until && op_.attempt < std::min(limit, tries_max);
    expect(!may_retry || op_.round.yes.empty() || has_seen_holder(), "a split vote is not retried");
  }
  void on_command(const core::command& cmd) override {
    if (!op_.opens_round(cmd) || cmd.what != core::verb::acquire) return;
    // After a refusal, a semaphore may always ask for another permit (E7).
    if (std::exchange(was_refused, false) && op_.config.permits == 0) {
      expect(has_won_vote && was_split, "a refusal is retried although the vote was not split");
      expect(refusals < tries_max, "a split vote is retried too often");
    }
    rivals.clear();
  }

  [[nodiscard]] bool has_seen_holder() const {
    return std::ranges::any_of(rivals, [this](core::holder_id one) {
      return std::cmp_greater_equal(std::ranges::count(rivals, one), op_.config.quorum);
    });
  }

  // A split vote must be retried until this time, three node timeouts after the acquire began. The
  // tie-break lasts four node timeouts, but the last retry may need one of them.
  ns retries_until = 0;
  std::vector<core::holder_id> rivals;  // The token that each refusal of this attempt has named.
  std::size_t refusals = 0;             // The number of attempts that refusals have ended.
  // Whether refusals ended the latest attempt, and whether that was a split vote.
  bool was_refused = false, was_split = false;
  bool has_won_vote = false;
};

// R4, R6: a release or last extension succeeds if and only if a quorum confirms it. A last
// extension is never repeated, so it also waits for the other nodes until its timeout.
struct release_result_checker final : rule_checker {
  explicit release_result_checker(const context& c)
      : rule_checker(c, check::release_result, "R4") {}

  void on_input() override {
    const bool is_released = op_.step.told == core::event::released;
    if (!is_released && op_.step.told != core::event::unconfirmed) return;
    // A node may confirm a resent release after the operation has counted that node as a fault. So
    // such confirmations do not contradict a result of `unconfirmed`.
    const core::node_set yes = is_released ? op_.round.yes : op_.round.yes - op_.round.resent;
    expect(is_released == (op_.round.is_open && yes.size() >= op_.config.quorum),
           "the result of a release contradicts its replies");
    if (!is_released || op_.round.what != core::verb::renew) return;
    expect(op_.round.pending().empty() || op_.round.has_timed_out,
           "a last extension does not wait for a slow node");
  }
};

}  // namespace

void add_round_rules(rule_checkers& all, const rule_checker::context& c) {
  all.push_back(std::make_unique<decision_checker>(c));
  all.push_back(std::make_unique<early_timeout_checker>(c));
  all.push_back(std::make_unique<split_vote_checker>(c));
  all.push_back(std::make_unique<release_result_checker>(c));
}

}  // namespace redlock::sim
