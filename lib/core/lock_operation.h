// operation: one operation, from asking for a resource until nothing of it is left on any node. A
// pure state machine: inputs are calls, outputs are values, time is an argument.
//
//           acquire()          a quorum is set up            a quorum said yes, in time
//     idle ──────────► contacting ──────────► acquiring ──────────────────────────► held
//                                              │     ▲                               │
//                                 vote lost:   │     │ pause over      renew rounds, │ refills
//                                 roll back    ▼     │                               │
//                                             pausing                                │
//                                                │ out of patience, or cancelled     │
//                                                ▼                                   │
//     ended ◄────────────────────────────────────┴───────────────┐                   │
//       ▲   ▲                                                    │                   │
//       │   └── a quorum answered, or time-out ── releasing ◄────┼── release() ──────┤
//       │                                                        │                   │
//       └── stop_signalled() ── lost ◄── out of time, or so many "not yours" that no ┘
//                                        quorum can be
//
// While it pauses, it waits in the queue of the lead (lead.h), if there is one (W): a release calls
// the first waiter and hands the key on to it. Timers are only a fallback:
//
//     attempt lost ──► join the queue ──► pausing ── called, key free, or no news ──► attempt
//
// Before that, it may have to wait behind others of its process (local_queue.h):
//
//          queue()            admit()
//     idle ───────► queued ────────────► contacting, or pausing for a moment
//                      │ out of patience, or cancelled: ended
//                      │ attempt_early(): contacting, acquiring, and then held or queued again
//
// A token passes a lock to another operation, without the lock being free in between:
//
//          detach()
//     held ────────► ended, owing nothing: the keys stay until their time is up
//
//          adopt()             a quorum is set up           a quorum said yes, in time
//     idle ──────► contacting ──────────► adopting ────────────────────────────────────► held
//                                             │ vote lost, or cancelled: ended, owing nothing
//
//          take_back()
//     idle ──────────► contacting ──────────► releasing ──────► ended
//
// `adopting` is a round of renewal under the token of the detached handle. If it fails, no key is
// released: the keys may belong to a live handle (N3). An operation starts in only one of these
// ways, and never makes an attempt under a token that came from outside (T1).
//
// An ended operation must still release the keys that it may have left on the nodes. It is
// finished() when that is confirmed, or when the keys must have expired.
//
// The driver calls one input at a time, sends the commands that come out, calls on_timer() at
// wake(), and reports the result of every command. `now` never goes back.

#ifndef REDLOCK_LIB_CORE_LOCK_OPERATION_H
#define REDLOCK_LIB_CORE_LOCK_OPERATION_H

#include <memory>

#include "core/safety/drift.h"
#include "core/safety/fencing.h"
#include "core/safety/key_tracker.h"
#include "core/safety/refill_backoff.h"
#include "core/safety/round.h"
#include "core/safety/types.h"
#include "core/waiting/backoff.h"
#include "core/waiting/queue_position.h"
#include "core/waiting/slots.h"
#include "core/waiting/tie_break.h"

namespace redlock::core {

// The settings of one operation. The limits of options.h are already checked.
struct lock_config {
  std::size_t nodes = 1;
  std::size_t quorum = 1;
  nanoseconds node_timeout{0};
  nanoseconds connect_timeout{0};
  milliseconds max_ttl{0};  // that the guards cover (D6)
  double drift_factor = 0.01;
  milliseconds attempt_limit = default_attempt_limit;  // G8

  milliseconds ttl{0};
  nanoseconds wait{0};  // wait_forever: no end
  std::uint32_t max_attempts = 0;
  nanoseconds first_pause{0};  // before the first attempt (S4); only without a wait
  backoff retry;
  nanoseconds usual_hold{0};   // of the resource, for the policies that ask; 0: unknown
  nanoseconds renew_every{0};  // 0: never by itself
  nanoseconds max_hold{0};     // 0: no limit
  nanoseconds min_validity{0};
  nanoseconds stop_margin{0};
  bool fair = false;    // gives others their turn
  bool fenced = false;  // a grant has a number
  lock_mode mode = lock_mode::exclusive;
  slot_id permits = 0;  // of lock_mode::permit: how many slots there are

  friend bool operator==(const lock_config&, const lock_config&) = default;

  // How much of a ttl the owner of a lock must not count on.
  [[nodiscard]] nanoseconds drift(milliseconds of) const noexcept {
    return drift_of(of, drift_factor);
  }

  // A grant must leave more validity than this (G3).
  [[nodiscard]] nanoseconds least_validity() const noexcept {
    return std::max(min_validity, stop_margin);
  }

  // How long a round waits for a node.
  [[nodiscard]] nanoseconds effective_timeout() const noexcept;
};

class lock_operation {
 public:
  enum class state : std::uint8_t {
    idle,
    queued,
    contacting,
    acquiring,
    adopting,
    pausing,
    held,
    releasing,
    lost,
    ended
  };

  lock_operation(const lock_config& t, const operation_id& who,
                 const node_view& nodes);  // keeps a reference to `t`
  lock_operation(lock_config&& t, const operation_id& who, const node_view& nodes) = delete;

  // The user's inputs.
  void acquire(time_point now, outbox& out) noexcept;  // REQUIRES: idle
  // The same, but only after admit(). Ends at once if it does not wait.
  void queue(time_point now, outbox& out) noexcept;  // REQUIRES: idle
  // One attempt, after which it is queued unless it was granted. REQUIRES: idle or queued; a wait.
  void attempt_early(early_attempt how, time_point now, outbox& out) noexcept;
  // REQUIRES: queued, or in an early attempt.
  void admit(time_point not_before, time_point now, outbox& out) noexcept;
  void cancel(time_point now, outbox& out) noexcept;  // ends the waiting; else does nothing
  void adopt(attempt_id k, time_point now, outbox& out) noexcept;  // REQUIRES: idle, k > 0
  void release_by_token(attempt_id k, time_point now,
                        outbox& out) noexcept;  // REQUIRES: idle, k > 0
  // The same for a value that is not a token of ours. Others may write that value again, so each
  // node is told once, while the call waits, and never in the background (R2). REQUIRES: idle.
  void release_by_value(time_point now, outbox& out) noexcept;
  // Joins a renewal under way. If `fence` is above the lease's number, a new round raises that to
  // at least `fence`, and succeeds once a quorum has accepted it (S3). REQUIRES: held; `fence` is 0
  // unless the lease is fenced.
  void renew(time_point now, outbox& out, std::uint64_t fence = 0) noexcept;
  // Replaces the terms of a lease; max_hold counts from now. `t` must outlive the operation.
  // REQUIRES: held, and the same ttl.
  void set_config(const lock_config& t, time_point now) noexcept;
  void release(time_point now, outbox& out) noexcept;  // REQUIRES: held or lost
  void detach() noexcept;                              // REQUIRES: held or lost

  // The owner has seen the validity end before the operation did (two threads, one clock).
  void holder_saw_expiry(time_point now, outbox& out) noexcept;

  // The driver's inputs.
  void on_reply(const reply& r, time_point now, outbox& out) noexcept;
  // Whether on_reply() would take this yes for `guarded`, since it was requested too early (N9).
  [[nodiscard]] bool discounts(const reply& r) const noexcept;
  void on_timer(time_point now, outbox& out) noexcept;  // early and late calls are harmless
  void on_nodes_changed(const node_view& nodes, time_point now, outbox& out) noexcept;
  // Which changes the driver must report with on_nodes_changed(). For others, see() before the next
  // input is enough.
  enum class interest : std::uint8_t { none, nodes, nodes_and_lead };
  [[nodiscard]] interest listens_for() const noexcept;
  void see(const node_view& nodes) noexcept;  // takes no new lead, but drops one that is down
  // Before acquire() and release().
  void see_lead(std::optional<node_id> n) noexcept { reach_.lead = n; }
  // The clock of node n went forward: what it said before is void (D4).
  void on_clock_step(node_id n, time_point now, outbox& out) noexcept;
  // Node n has a new connection, and may have lost the key (N8). Changes listens_for().
  void on_reconnected(node_id n) noexcept;
  void stop_signalled(outbox& out) noexcept;  // after event::lost
  // Others were last seen waiting there, so this operation queues before it attempts.
  void expect_others(node_set at) noexcept { others_.expect_others(at); }
  // It has overtaken the waiters of these nodes without knowing (W13).
  void learn_of_others(node_set at) noexcept { others_.learn_of_others(at); }
  void on_prompt(time_point now, outbox& out) noexcept;  // the lock may be free (W9)
  void on_wakeup(const wakeup& c, time_point now, outbox& out) noexcept;
  [[nodiscard]] bool has_met_others() const noexcept { return others_.has_met_others(); }
  // Where others were last seen waiting, by the answers to its release so far.
  [[nodiscard]] node_set others_at() const noexcept { return others_.others_at(); }

  // Gives up the releases that wait for a node to come back: the keys expire there by themselves.
  // REQUIRES: ended.
  void forget_releases() noexcept;

  // Whether a command should still be written: one that was not written yet, or that the node did
  // not execute (rules R3, R5, N1).
  [[nodiscard]] bool wants(const command& c, time_point now) const noexcept;
  // The command is written now, so the node may execute it (R1).
  void on_written(const command& c, time_point now) noexcept;

  [[nodiscard]] const operation_id& who() const noexcept { return base_; }
  [[nodiscard]] const lock_config& config() const noexcept { return *config_; }
  [[nodiscard]] const node_view& known_nodes() const noexcept { return reach_; }
  [[nodiscard]] state where() const noexcept { return state_; }
  // Of the attempt under way, or the one that was granted.
  [[nodiscard]] bool is_early() const noexcept { return early_ != early_attempt::none; }
  [[nodiscard]] bool is_woken() const noexcept { return others_.is_called(); }
  // Pausing: the next attempt belongs to the same try, since another slot may be free (E7).
  [[nodiscard]] bool tries_another_slot() const noexcept { return slots_ && slots_->has_another(); }
  // The same, or because the last attempt won its quorum too late (G8).
  [[nodiscard]] bool continues_try() const noexcept {
    return repeats_attempt_ || tries_another_slot();
  }
  [[nodiscard]] bool is_adoption() const noexcept { return entry_ == entry::adopt; }
  // It is resolving what may be a split vote, also beyond its wait (G7).
  [[nodiscard]] bool breaks_tie() const noexcept { return tie_ && tie_->is_active(); }
  [[nodiscard]] time_point wake() const noexcept;  // `never`: no timer
  [[nodiscard]] bool finished() const noexcept {
    return state_ == state::ended && keys_.owing().empty();
  }

  // What the owner may rely on. The end of validity is meaningful only in `held`.
  [[nodiscard]] time_point valid_until() const noexcept { return valid_until_; }
  [[nodiscard]] attempt_id attempt() const noexcept { return attempt_; }
  [[nodiscard]] time_point attempt_start() const noexcept { return round_.start; }
  [[nodiscard]] std::size_t nodes_held() const noexcept;
  // Greater than that of every fenced grant before; 0 without fencing.
  [[nodiscard]] std::uint64_t fence() const noexcept { return fence_ ? fence_->number() : 0; }

  // Why it gave up, was lost, or was not renewed, and the vote that decided it.
  [[nodiscard]] errc why() const noexcept { return why_; }
  [[nodiscard]] ballot votes() const noexcept;
  [[nodiscard]] bool was_overdue() const noexcept { return was_overdue_; }

 private:
  enum class entry : std::uint8_t { acquire, adopt, release_by_token };

  // What follows when time passes, and when something ends.
  void advance(time_point now, outbox& out) noexcept;
  void advance_held(time_point now, outbox& out) noexcept;
  void skip_attempt(time_point now, outbox& out) noexcept;
  void contact(time_point now, outbox& out) noexcept;
  void begin(time_point now, outbox& out) noexcept;
  void give_up(errc why, time_point now, outbox& out) noexcept;
  void lose(time_point now, outbox& out) noexcept;
  [[nodiscard]] bool contact_is_over(time_point now) const noexcept;
  [[nodiscard]] bool is_round(round_kind k) const noexcept { return round_.what == k; }
  [[nodiscard]] time_point signal_at() const noexcept {
    return valid_until_ - config_->stop_margin;
  }
  // A token that came from elsewhere gets only one round. A tie-break suspends the waiting.
  [[nodiscard]] nanoseconds patience() const noexcept {
    return entry_ == entry::acquire && !breaks_tie() ? config_->wait : nanoseconds{0};
  }
  [[nodiscard]] time_point give_up_at() const noexcept;
  [[nodiscard]] time_point contact_until() const noexcept;
  [[nodiscard]] time_point last_start() const noexcept;
  [[nodiscard]] time_point pause_limit(time_point now) const noexcept;
  [[nodiscard]] time_point attempt_at() const noexcept;
  // Pausing: when a node that has not answered the releases of the last attempt counts as silent.
  [[nodiscard]] time_point releases_answered_by() const noexcept { return waits_until_; }
  [[nodiscard]] bool is_limited() const noexcept;

  [[nodiscard]] bool may_queue() const noexcept;
  [[nodiscard]] queue_position::scene scene(time_point now, outbox& out) noexcept;
  [[nodiscard]] queue_position::pause pause_left(time_point now) noexcept;

  // Nodes that come and go.
  [[nodiscard]] bool may_reach_quorum() const noexcept;
  void on_nodes_back(time_point now) noexcept;
  [[nodiscard]] node_set voteless() const noexcept;
  void void_guarded_votes() noexcept;

  // Tokens that come from another operation, or go to one.
  void enter(entry how, attempt_id k, time_point now, outbox& out) noexcept;
  void open_adoption(time_point now, outbox& out) noexcept;
  void settle_adoption(time_point now, outbox& out) noexcept;
  void expect_keys_everywhere(time_point now) noexcept;

  // Rounds, and what they settle.
  void open_attempt(time_point now, outbox& out) noexcept;
  void restart_renewal(time_point now, outbox& out) noexcept;
  void open_renewal(time_point now, outbox& out) noexcept;
  void open_release(time_point now, outbox& out) noexcept;
  void open_round(round_kind k, milliseconds ttl, time_point now) noexcept;
  void settle_acquire(time_point now, outbox& out) noexcept;
  void settle_renewal(time_point now, outbox& out) noexcept;
  void on_late_renewal(time_point now, outbox& out) noexcept;
  [[nodiscard]] bool may_renew_without_the_silent() const noexcept;
  [[nodiscard]] time_point renew_again_at(time_point now) const noexcept;
  void settle_release(time_point now, outbox& out) noexcept;
  void fail_attempt(errc why, time_point now, outbox& out) noexcept;
  [[nodiscard]] bool is_between_tries() const noexcept {
    return state_ == state::pausing && !continues_try() && !breaks_tie();
  }
  [[nodiscard]] bool may_break_tie(nanoseconds round_trip) const noexcept;
  void end_early_attempt(time_point now, outbox& out) noexcept;
  void settle_tie(time_point now, outbox& out) noexcept;
  void wait_or_give_up(time_point now, outbox& out) noexcept;
  [[nodiscard]] bool has_attempts_left() const noexcept;
  void pause(time_point now, outbox& out) noexcept;
  [[nodiscard]] bool leaves_enough(time_point until, time_point now) const noexcept;
  [[nodiscard]] bool is_disowned() const noexcept;
  [[nodiscard]] bool may_prove_loss() const noexcept;
  [[nodiscard]] bool is_overdue(time_point now) const noexcept;
  [[nodiscard]] errc why_not_renewed() const noexcept;
  void hold(time_point until, time_point now, outbox& out) noexcept;
  void succeed(time_point now, outbox& out) noexcept;
  void ask_all(verb what, outbox& out) noexcept;
  void ask(const command& c, outbox& out) noexcept;
  void ask_when_free(node_id n, outbox& out) noexcept;
  void pass_over_absent() noexcept;
  void emit(node_id n, verb what, outbox& out) noexcept;
  [[nodiscard]] command command_for(node_id n, verb what) const noexcept;
  void schedule_renewal() noexcept;
  [[nodiscard]] bool is_numbered() const noexcept;
  [[nodiscard]] node_set acks() const noexcept;
  [[nodiscard]] bool is_settled(time_point now) const noexcept;
  void close_round_at_deadline() noexcept;
  [[nodiscard]] time_point confirmed_by(time_point start, milliseconds ttl) const noexcept;
  [[nodiscard]] time_point gone_by(time_point written_by, milliseconds ttl) const noexcept;
  [[nodiscard]] answer absence(node_id n) const noexcept;
  [[nodiscard]] bool reachable(node_id n) const noexcept;
  [[nodiscard]] bool is_busy(node_id n, verb what) const noexcept;
  [[nodiscard]] command_options options_to_take(verb what) const noexcept;

  // Replies, refills, and the releases owed.
  [[nodiscard]] bool is_trusted(const reply& yes) const noexcept;
  void take_reply(const reply& r, time_point now, outbox& out) noexcept;
  void on_owner(const reply& r) noexcept;
  void on_vote(const reply& r) noexcept;
  void note_for_tie_break(const reply& r, time_point now) noexcept;
  [[nodiscard]] std::optional<time_point> start_of(const command& c) const noexcept;
  void on_late_reply(const reply& r, time_point now) noexcept;
  void on_released(const reply& r, time_point now) noexcept;
  [[nodiscard]] round_id success_round() const noexcept { return refill_round_ - 1; }  // held
  void refill(time_point now, outbox& out) noexcept;
  void repeat_refills(time_point now, outbox& out) noexcept;
  [[nodiscard]] bool may_repeat_refill(node_id n) const noexcept;
  [[nodiscard]] node_set refills_to_repeat() const noexcept;
  void raise_those_behind(outbox& out) noexcept;
  void release_touched(outbox& out, bool prompts = false) noexcept;
  void owe_release(node_id n, queueing how, outbox& out) noexcept;
  void send_release(node_id n, queueing how, bool again, outbox& out) noexcept;
  void resend_releases(time_point now, outbox& out) noexcept;

  const lock_config* config_;
  operation_id base_;
  node_view reach_;
  attempt_id attempt_ = 0;
  jitter random_;
  queue_position others_;

  state state_ = state::idle;
  entry entry_ = entry::acquire;
  early_attempt early_ = early_attempt::none;
  bool is_behind_ : 1 = false;        // in a local queue
  bool owes_nothing_ : 1 = false;     // its releases are not sent again
  bool would_deadlock_ : 1 = false;   // to wait: whoever has the lock waits for us (E3)
  bool lead_changed_ : 1 = false;     // and the queue position has not been told yet
  bool was_overdue_ : 1 = false;      // the last quorum that it won came too late (G8)
  bool repeats_attempt_ : 1 = false;  // for that reason
  errc why_ = errc::not_held;
  time_point started_{};
  // One for all three, since there may be a million operations.
  // contacting: when to stop waiting for nodes. pausing: releases_answered_by(). lost: when the
  // keys must have expired, so that the operation ends even if the owner's code never lets the
  // signal through.
  time_point waits_until_{};

  round round_;  // under way, or the last one

  // queued, pausing
  node_set flagged_;         // where a flag of ours may keep readers out (E3)
  std::uint32_t tries_ = 0;  // that count, also those not made since others were ahead
  pacing pacing_;
  time_point retry_at_{};
  nanoseconds key_left_{0};  // the least seen in this attempt; 0: none
  ballot earlier_;           // the vote that lost the attempt before

  // held
  time_point valid_until_{};
  time_point hold_end_ = never;
  time_point renew_at_ = never;
  bool expiring_ = false;      // event::expiring was told
  bool told_late_ = false;     // renew_failed was told, and the renewal is still open
  bool raises_ = false;        // a quorum has not accepted yet the number that it was given
  bool starved_ = false;       // also pausing: too few nodes could be asked
  round_id refill_round_ = 0;  // the number after that of the last successful round
  time_point success_start_{};
  refill_backoff refills_;

  key_tracker keys_;
  std::unique_ptr<fencing> fence_;  // null without fencing
  std::unique_ptr<slots> slots_;    // null but for a semaphore
  std::unique_ptr<tie_break> tie_;  // null before the first refusal, and after the tie-break
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_LOCK_OPERATION_H
