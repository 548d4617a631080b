// claim_checker: watches one claim from outside and knows the rules of safety.md. It sees what goes
// in and what comes out, keeps its own count of votes and deadlines, and never asks the claim what
// it thinks of itself but for its state, its validity and its timer.
//
// What needs more than one claim, or the masters, is in invariant_checker.h.

#ifndef REDLOCK_TESTS_SIM_CLAIM_CHECKER_H
#define REDLOCK_TESTS_SIM_CLAIM_CHECKER_H

#include <array>
#include <optional>
#include <string>

#include "core/claim.h"
#include "sim/run_state.h"
#include "sim/tie_checker.h"

namespace redlock::sim {

class claim_checker {
 public:
  explicit claim_checker(const core::terms& t) noexcept;

  // Inputs, each told before judge(). Local times of the client.
  void on_acquire(ns now) noexcept;
  void on_queue(ns now) noexcept;
  void on_early_attempt(ns now) noexcept;
  void on_admit(ns now) noexcept;
  void on_adopt(core::attempt_id k, ns now) noexcept;
  void on_take_back(core::attempt_id k, ns now) noexcept;
  void on_keep_under(const core::terms& t, ns now) noexcept {
    terms_ = t;
    grant_start_ = now;
  }
  void on_forget_releases() noexcept { maybe_free_ = core::node_set::first(terms_.nodes); }
  void on_detach() noexcept;
  void on_cancel() noexcept { cancelled_ = true; }
  void on_release(ns now) noexcept;
  // `fence`: 0, or what its number is to be raised to.
  void on_renew(std::uint64_t fence) noexcept {
    asked_to_renew_ = true;
    to_raise_to_ = fence;
  }
  void on_owner_saw_expiry() noexcept { owner_saw_expiry_ = true; }
  void on_stop_signalled() noexcept { signalled_ = true; }
  void on_step(core::node_id n) noexcept;
  void on_reconnected(core::node_id n, ns now) noexcept;
  void on_call(core::node_id from) noexcept { places_.erase(from); }
  void on_reply(const core::reply& r, core::node_set guarded, ns now) noexcept;

  // After every input, with all that came of it.
  void judge(const core::claim& c, const core::outbox& out, const core::reach& nodes, ns now);

  // After on_wake, in which nothing else happened.
  void judge_wake(const core::claim& c, ns now);

  // The driver is about to write a command.
  void judge_write(const core::command& cmd, ns now);

  [[nodiscard]] bool is_adoption() const noexcept { return adopts_; }
  // Whose votes made the last success.
  [[nodiscard]] core::node_set counted() const noexcept { return success_.yes; }

  [[nodiscard]] const std::optional<breach>& found() const noexcept { return breach_; }

 private:
  static ns local(core::time_point t) noexcept { return t.time_since_epoch().count(); }

  using state = core::claim::state;
  struct round {
    core::verb what = core::verb::acquire;
    core::round_id id = 0;
    core::attempt_id attempt = 0;
    ns start = 0;
    ns ttl = 0;
    core::node_set asked = {}, answered = {}, yes = {}, no = {};
    core::node_set to_ask = {};  // not yet: they owe an answer (R4)
    core::node_set gone = {};    // of these, those that have been without a connection since
    bool open = false;
    // F2: what the counters of those that have the key show, and the greatest ever shown.
    std::array<std::uint64_t, nodes_max> numbers{};
    std::uint64_t greatest = 0;
  };
  // Who said yes, and has accepted the greatest number where the round is to give one.
  [[nodiscard]] bool is_numbered() const noexcept;
  [[nodiscard]] core::node_set backers() const noexcept;
  void note_number(core::node_id n, std::uint64_t number) noexcept;
  void judge_raise(const core::command& cmd, state is, ns now);

  void judge_state(state now_in);
  void judge_commands(const core::claim& c, const core::outbox& out, const core::reach& nodes,
                      ns now);
  void judge_acquire(const core::command& cmd, const core::reach& nodes, ns now);
  void judge_queueing(const core::command& cmd, state is);
  void judge_places(state is, const core::outbox& out, const core::reach& nodes);
  void judge_asked(const core::reach& nodes);
  void judge_renew(const core::command& cmd, const core::reach& nodes, state is, ns start, ns now);
  void judge_refill(const core::command& cmd, state is, ns now);
  void judge_extra_refill(const core::command& cmd, ns now);
  void judge_extra_refills_due(const core::claim& c, const core::reach& nodes, ns now);
  void judge_release(const core::command& cmd, state is, ns now);
  void begin_attempt(const core::reach& nodes, ns now) noexcept;
  void open(const core::command& cmd, const core::reach& nodes, ns now) noexcept;
  void judge_load(const core::command& cmd);
  [[nodiscard]] bool is_busy(core::node_id n) const noexcept {
    return pending_[n] > 0 || (round_.what == core::verb::acquire && releases_[n] > 0);
  }
  void judge_attempt(const core::claim& c, const core::outbox& out, const core::reach& nodes,
                     ns now);
  void judge_adoption(state is, ns now);
  void judge_rollback(const core::outbox& out, const core::reach& nodes);
  void judge_grant(const core::claim& c, ns now);
  void judge_renewed(const core::claim& c, ns now);
  void judge_renew_failed(const core::claim& c, ns now);
  void judge_loss(const core::claim& c, ns now);
  void judge_news(const core::claim& c, core::news told, ns now);
  void judge_validity(const core::claim& c, core::news told);
  void judge_refilled(const core::reach& nodes, ns now);
  void judge_owed(const core::outbox& out, const core::reach& nodes, ns now);
  void judge_timer(const core::claim& c, ns now);
  [[nodiscard]] ns patience_until(core::claim::state is) const noexcept;
  void judge_patience(state is, ns now);
  [[nodiscard]] bool is_lost(core::node_set to_ask) const noexcept;
  [[nodiscard]] bool is_surely_lost() const noexcept;
  [[nodiscard]] bool is_disowned() const noexcept;
  [[nodiscard]] bool owe_all(core::node_set nodes) const noexcept;
  [[nodiscard]] bool may_be_lost() const noexcept { return is_lost(round_.to_ask - round_.gone); }
  [[nodiscard]] bool may_begin_anew(ns now) const noexcept;
  [[nodiscard]] ns drift(ns ttl) const noexcept { return (ttl + 99) / 100 + 2 * ms; }
  [[nodiscard]] bool limited() const noexcept;  // by a wait budget, or that of a tie-break
  [[nodiscard]] ns budget_end() const noexcept;
  [[nodiscard]] ns timeout() const noexcept;
  [[nodiscard]] ns renewal_ttl(ns now) const noexcept;
  [[nodiscard]] ns signal_at() const noexcept;
  [[nodiscard]] ns deadline() const noexcept;
  void expect(bool holds, const char* rule, const char* what);

  core::terms terms_;
  std::optional<breach> breach_;
  tie_checker ties_;
  core::node_set to_refill_;  // N8: a refill failed there, or it reconnected, since the success
  std::array<ns, nodes_max> refill_by_{};
  ns succeeded_at_ = 0;
  ns refill_not_before_ = 0;

  // What it has seen.
  state was_ = state::idle;
  ns valid_until_ = 0;
  ns started_ = 0;
  ns contacted_ = 0;  // when it could first ask
  ns released_at_ = 0;
  ns lost_at_ = 0;
  core::reach nodes_;     // before this input
  core::reach seen_;      // with it
  bool goes_on_ = false;  // the next attempt belongs to the same try (E7)
  ns try_end_ = 0;        // when that must have settled
  core::attempt_id last_attempt_ = 0;
  std::size_t attempts_ = 0;  // begun
  round round_;               // the last acquire or renew round
  round success_;             // the last that succeeded
  ns grant_start_ = 0;
  bool capped_ = false;                              // max_hold allows no renewal after this
  core::node_set unsure_;                            // acquire written, and not known to be in vain
  std::uint64_t number_ = 0;                         // of the grant, or what it is raised to
  std::uint64_t to_raise_to_ = 0;                    // with this input
  bool raises_ = false;                              // no quorum has accepted the number yet
  core::node_set has_key_;                           // said so since the success, or with it
  core::node_set confirmed_;                         // … and its clock has not gone forward since
  core::node_set success_confirmed_;                 // the same of those that made the success
  core::node_set refilled_;                          // since the success
  core::node_set disowned_by_;                       // said so last, and were not refilled since
  core::round_id refill_round_ = 0, refill_of_ = 0;  // of the last refill, and its success
  core::node_set release_answered_;                  // finally, of the held attempt
  core::node_set release_lost_;                      // with its connection, of any attempt
  core::node_set places_;                            // where it may have one in a queue
  core::node_set maybe_free_;                        // a release may have been confirmed there
  std::array<ns, nodes_max> stands_until_{};         // at least so long a key may be there,
  std::array<ns, nodes_max> owed_until_{};           // and as of the loss of its release
  std::array<std::uint32_t, nodes_max> pending_{};   // acquire, renew, refill, of any attempt
  std::array<std::uint32_t, nodes_max> releases_{};  // not answered, but those that only leave
  bool cancelled_ = false, signalled_ = false, asked_to_renew_ = false, owner_saw_expiry_ = false;
  bool is_early_ = false;                                        // in an attempt from a local queue
  bool adopts_ = false, takes_back_ = false, detached_ = false;  // tokens that change hands
  bool held_once_ = false;
  bool stepped_ = false;       // with this input
  bool renew_failed_ = false;  // since the success
  bool disowned_before_ = false;
  bool won_before_ = false;     // its round, with the last input
  bool renewal_waits_ = false;  // it was asked for, and all nodes that were up owed an answer
  bool lost_before_ = false;    // the renewal that failed, by the end of the last input
  bool expiring_ = false, was_lost_ = false, ended_acquire_ = false, ended_release_ = false;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_CLAIM_CHECKER_H
