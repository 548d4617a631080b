// timing_checker: checks that one operation acts when it should: it decides rounds as soon as it
// can, keeps its deadlines and timers, and follows its client's view of the nodes. It has a checker
// each for split votes, queue places, refills, releases and load.
//
// These checks read the operation's state and guards, so no safety rule rests on them. See
// safety_checker.h for those.

#ifndef REDLOCK_TESTS_SIM_TIMING_CHECKER_H
#define REDLOCK_TESTS_SIM_TIMING_CHECKER_H

#include <optional>

#include "core/lock_operation.h"
#include "sim/last_extension_checker.h"
#include "sim/load_checker.h"
#include "sim/operation_facts.h"
#include "sim/place_checker.h"
#include "sim/refill_checker.h"
#include "sim/release_checker.h"
#include "sim/tie_checker.h"

namespace redlock::sim {

class timing_checker {
 public:
  timing_checker(run_state& run, const core::lock_config& t) noexcept;

  // Inputs, each told before judge(). Local times of the client.
  void on_acquire(ns now) noexcept;
  void on_queue(ns now) noexcept;
  void on_early_attempt(ns now) noexcept;
  void on_admit(ns now) noexcept;
  void on_adopt(core::attempt_id k, ns now) noexcept;
  void on_take_back(core::attempt_id k, ns now) noexcept;
  void on_keep_under(const core::lock_config& t, ns now) noexcept {
    config_ = t;
    grant_start_ = now;
  }
  void on_forget_releases() noexcept { releases_.on_forget_releases(config_.nodes); }
  void on_detach() noexcept;
  void on_cancel() noexcept { cancelled_ = true; }
  void on_release(ns now) noexcept;
  void on_release_after(core::milliseconds ttl, ns now) noexcept {
    last_extension_.emplace(ttl, last_attempt_, now + timeout());
  }
  // `fence`: 0, or what its number is to be raised to.
  void on_renew(std::uint64_t fence) noexcept {
    asked_to_renew_ = true;
    to_raise_to_ = fence;
  }
  void on_renew_for(core::milliseconds ttl) noexcept;
  void on_owner_saw_expiry() noexcept { owner_saw_expiry_ = true; }
  void on_stop_signalled() noexcept { is_signalled_ = was_lost_; }
  void on_clock_step(core::node_id n) noexcept;
  void on_reconnected(core::node_id n, ns now) noexcept { refills_.on_reconnected(n, now); }
  void on_timer(ns read_until) noexcept;
  void on_wakeup(core::node_id from) noexcept { places_.on_wakeup(from); }
  void on_reply(const core::reply& r, core::node_set guarded, core::node_set reconnecting,
                ns now) noexcept;

  // After every input, with all that came of it.
  void judge(const core::lock_operation& c, const core::outbox& out, const core::node_view& nodes,
             ns now);

  // After on_timer, in which nothing else happened.
  void judge_wake(const core::lock_operation& c, ns now);

  // The driver is about to write a command.
  void judge_write(const core::command& cmd, ns now);

  [[nodiscard]] const std::optional<breach>& found() const noexcept { return found_.first(); }

 private:
  using state = core::lock_operation::state;

  [[nodiscard]] bool is_numbered() const noexcept;  // the round must agree on a fence
  // The nodes that said yes, and in a numbered round have accepted the greatest fence.
  [[nodiscard]] core::node_set acks() const noexcept;
  void note_number(core::node_id n, std::uint64_t number) noexcept;
  void note_servers_time(const core::reply& r, ns now) noexcept;
  void follow_hint(const core::lock_operation& c) noexcept;
  void judge_raise(const core::command& cmd, state is, ns now);

  void judge_state(state now_in);
  void judge_commands(const core::lock_operation& c, const core::outbox& out,
                      const core::node_view& nodes, ns now);
  void judge_acquire(const core::command& cmd, const core::node_view& nodes, ns now);
  void judge_asked(const core::node_view& nodes);
  void judge_renew(const core::command& cmd, const core::node_view& nodes, state is, ns start,
                   ns now);
  void judge_refill(const core::command& cmd, ns now);
  void judge_release(const core::command& cmd, state is);
  void begin_attempt(core::attempt_id number, const core::node_view& nodes, ns now) noexcept;
  void open(const core::command& cmd, const core::node_view& nodes, ns now) noexcept;
  [[nodiscard]] bool is_busy(core::node_id n) const noexcept {
    return load_.owes_vote(n) || (round_.what == core::verb::acquire && load_.owes_release(n));
  }
  void judge_attempt(const core::lock_operation& c, const core::outbox& out,
                     const core::node_view& nodes, ns now);
  void judge_adoption(state is, ns now);
  void judge_grant(const core::lock_operation& c);
  void judge_renewed(const core::lock_operation& c);
  void judge_renew_failed(const core::lock_operation& c, ns now);
  void judge_loss(const core::lock_operation& c, ns now);
  void judge_news(const core::lock_operation& c, core::event told, ns now);
  void judge_validity(const core::lock_operation& c, core::event told);
  void judge_refilled(const core::node_view& nodes, ns now);
  void judge_timer(const core::lock_operation& c, ns now);

  void judge_giving_up(const core::lock_operation& c, ns now);
  void judge_patience(const core::lock_operation& c, ns now);
  [[nodiscard]] bool is_lost(core::node_set to_ask) const noexcept;
  [[nodiscard]] bool is_surely_lost() const noexcept;
  [[nodiscard]] bool is_key_lost() const noexcept;
  [[nodiscard]] bool may_prove_loss() const noexcept;
  [[nodiscard]] bool may_prove_outage() const noexcept;
  [[nodiscard]] bool is_late(ns now) const noexcept {
    return round_.is_late || now >= round_.start + timeout();
  }
  [[nodiscard]] bool is_overdue(ns now) const noexcept {
    return now - round_.start > length(config_.attempt_limit);
  }
  [[nodiscard]] core::node_set guarded_nodes(const core::node_view& nodes) const noexcept {
    return adopts_ ? nodes.guarded - nodes.unverified : nodes.guarded;
  }
  [[nodiscard]] bool may_be_lost() const noexcept { return is_lost(round_.to_ask - round_.gone); }
  [[nodiscard]] bool may_begin_anew(ns now) const noexcept;
  [[nodiscard]] bool limited() const noexcept;  // by a wait budget, or that of a tie-break
  [[nodiscard]] bool repeats_first(const core::lock_operation& c) const noexcept {
    return c.scheduler().is_reopening() && c.attempt() == reopened_;
  }
  [[nodiscard]] ns least_end(const core::lock_operation& c) const noexcept;
  [[nodiscard]] ns budget_end() const noexcept;
  [[nodiscard]] ns timeout() const noexcept;
  [[nodiscard]] ns renewal_ttl(ns now) const noexcept;
  [[nodiscard]] ns signal_at() const noexcept;
  [[nodiscard]] ns deadline() const noexcept;
  void follow_reconnects(const core::lock_operation& c, const core::node_view& nodes, ns now);
  // The extra time of a round that began at `start`, if a node has been reconnecting since (A7).
  [[nodiscard]] ns reconnect_time(ns start) const noexcept {
    return saw_reconnect_at_ >= start ? config_.connect_timeout.count() : 0;
  }
  [[nodiscard]] bool is_past(ns now) const noexcept;
  [[nodiscard]] ns contact_end() const noexcept {
    return contacted_ + config_.connect_timeout.count() * (seen_.has_slow_setup ? 2 : 1);  // B5
  }
  void expect(bool holds, const char* rule, const char* what) { found_.expect(holds, rule, what); }

  run_state& run_;
  core::lock_config config_;
  findings found_{run_};
  tie_checker ties_;
  place_checker places_;
  refill_checker refills_;
  release_checker releases_;
  load_checker load_;
  std::optional<last_extension_checker> last_extension_;  // replaces all other checks

  // What it has seen.
  state was_ = state::idle;
  ns started_ = 0;
  ns contacted_ = 0;   // when it could first ask
  ns read_until_ = 0;  // as of its last timer
  ns released_at_ = 0;
  ns saw_reconnect_at_ = -1;        // its last input while a node was reconnecting
  ns round_start_ = 0;              // of its latest round, even one that has sent nothing
  bool follows_reconnect_ = false;  // that round has replaced one that waited for a reconnect
  // The nodes that have been reconnecting during that round, and have not failed to (A7).
  core::node_set cut_off_since_start_;
  core::node_view nodes_;  // before this input
  core::node_view seen_;   // with it
  bool goes_on_ = false;   // the next attempt belongs to the same try (E7)
  ns try_end_ = 0;         // when that must have settled
  ns repeats_until_ = 0;   // while it repeats an overdue attempt, perhaps beyond its wait (G8)
  core::attempt_id last_attempt_ = 0;
  core::attempt_id attempts_ = 0;  // begun
  core::attempt_id reopened_ = 0;  // of these (A4)
  core::attempt_id last_reopened_ = 0;
  round_record round_;  // the last acquire or renew round
  hold_record hold_;
  ns grant_start_ = 0;
  core::milliseconds renewal_ttl_ = config_.ttl, longest_ttl_ = config_.ttl;
  std::uint64_t number_ = 0;         // of the grant, or what it is raised to
  std::uint64_t to_raise_to_ = 0;    // with this input
  std::uint64_t servers_time_ = 0;   // at the attempt's start, as this input has shown it (F1)
  bool is_signalled_ = false;        // the holder has been told of its loss
  bool raises_ = false;              // no quorum has accepted the number yet
  core::node_set disowned_by_;       // said so last, and were not refilled since
  core::node_set release_answered_;  // finally, of the held attempt
  bool cancelled_ = false, asked_to_renew_ = false, owner_saw_expiry_ = false;
  bool is_early_ = false;                                        // in an attempt from a local queue
  bool adopts_ = false, takes_back_ = false, detached_ = false;  // tokens that change hands
  bool began_early_ = false;  // the latest attempt, even if the operation has left the queue since
  bool is_ending_ = false;    // in an attempt after its wait (W15)
  bool held_once_ = false;
  bool stepped_ = false;  // with this input
  bool disowned_before_ = false;
  bool won_before_ = false;     // its round, with the last input
  bool renewal_waits_ = false;  // it was asked for, and all nodes that were up owed an answer
  bool lost_before_ = false;    // the renewal that failed, by the end of the last input
  bool expiring_ = false, was_lost_ = false, ended_acquire_ = false, ended_release_ = false;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_TIMING_CHECKER_H
