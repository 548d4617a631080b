// acquire_scheduler: decides when an operation makes its attempts, and when it gives up (G4, G7,
// E7, rules W). It reads the kernel's state and acts only through a request_port, so none of this
// can affect exclusion.
//
//             start()                 a quorum is set up               granted, or given up
//     idle ─────────────► contacting ────────────────────► attempting ─────────────────────► done
//       │                     ▲                          failed │ ▲ the pause is over,
//       │ queue()             │ reach_head(), attempt_early()   ▼ │ or waiter_fsm ends it
//       └───────► queued ─────┘                               pausing
//
// `queued` is behind other operations of this process (local_queue.h). A failed early attempt leads
// back there. An attempt that is due stays in `contacting` or `pausing` until it is admitted.

#ifndef REDLOCK_LIB_CORE_WAITING_ACQUIRE_SCHEDULER_H
#define REDLOCK_LIB_CORE_WAITING_ACQUIRE_SCHEDULER_H

#include <cstddef>
#include <cstdint>
#include <memory>

#include "core/safety/types.h"
#include "core/waiting/attempt_log.h"
#include "core/waiting/lock_config.h"
#include "core/waiting/permit_chooser.h"
#include "core/waiting/tie_break.h"
#include "core/waiting/waiter_fsm.h"

namespace redlock::core {

// Attempts of one priority leave the queue in arrival order.
enum class priority : std::uint8_t {
  urgent,  // a waiter whose turn has come, and an attempt that is reopened
  first,   // first attempts, and the early attempts of readers
  retry,   // other attempts of a waiter
};
inline constexpr std::size_t priorities = 3;

struct admission_state {
  bool has_room = true;     // for the operation's next attempt
  bool is_stalled = false;  // no quorum answers (A3)
};

// wait_limits: the times that follow from an acquire's wait (G4).
struct wait_limits {
  time_point start;
  nanoseconds wait;     // 0 for a single try
  time_point end;       // when it gives up; `never` for a single try
  nanoseconds timeout;  // of one attempt

  // The last ordinary attempt needs enough time that a busy machine does not make a held lock look
  // like nodes that do not reply.
  [[nodiscard]] time_point last_start() const noexcept {
    return end == never ? never
                        : end - std::min<nanoseconds>({timeout, milliseconds{10}, wait / 10});
  }

  // The latest end of a pause that includes `now`. Two more attempts start just before the end of
  // the wait, for a lock that is freed late.
  [[nodiscard]] time_point pause_until(time_point now) const noexcept {
    for (const time_point at : {last_start(), end - milliseconds{3}, end - milliseconds{1}}) {
      if (now < at) return at;
    }
    return end;
  }

  // How long it waits for connections. Before the first attempt, that is at least a timeout.
  [[nodiscard]] time_point contact_until(bool is_first) const noexcept {
    return is_first ? std::max(end, start + timeout) : end;
  }
};

class acquire_scheduler {
 public:
  enum class phase : std::uint8_t { idle, queued, contacting, attempting, pausing, done };

  // Keeps references to `config` and `lock`.
  acquire_scheduler(const lock_config& config, const lock_fsm& lock, const node_view& nodes);

  // lock_operation.h describes these four. They are followed by poll().
  void start(request_port& port) noexcept;
  void queue(request_port& port) noexcept;
  void attempt_early(early_attempt how, request_port& port) noexcept;
  void reach_head(time_point not_before, request_port& port) noexcept;

  // Applies the time, and returns the attempt that is due now. REQUIRES: the kernel is idle.
  [[nodiscard]] std::optional<attempt_request> poll(request_port& port) noexcept;
  [[nodiscard]] time_point next_timer() const noexcept;  // REQUIRES: the same

  // What the kernel has done. on_rollback() comes before the hints for its releases are asked.
  void on_rollback(node_set nodes) noexcept {
    if (!flagged_.empty()) flagged_ = flagged_ | nodes;  // unless their replies say otherwise
  }
  void on_attempt_failed(request_port& port) noexcept;
  void on_finished(request_port& port) noexcept;  // granted, or given up
  [[nodiscard]] queue_hints hints_for(const command& c) const noexcept;
  [[nodiscard]] bool wants_join(node_id n) const noexcept;  // one that is not written yet
  // Plans the hand-over, and returns the nodes whose replies the release should wait for.
  [[nodiscard]] node_set on_release(time_point now) noexcept;
  // Returns the nodes whose reservations no waiter will use.
  [[nodiscard]] node_set on_release_finished(request_port& port) noexcept;

  // A reply is shown before and after the time has been applied.
  void before_reply(const reply& r, time_point now) noexcept;
  void on_reply(const reply& r, request_port& port) noexcept;
  void on_wakeup(const wakeup& w, request_port& port) noexcept;  // REQUIRES: accepts_wakeups()
  void on_prompt() noexcept {
    if (phase_ == phase::pausing) waiter_.on_prompt();
  }
  void on_nodes_changed(request_port& port) noexcept;
  void follow_lead(request_port& port) noexcept;  // after queue_view::take_lead_change()

  void set_config(const lock_config& config) noexcept { config_ = &config; }
  void set_admission(admission_state state) noexcept { admission_ = state; }
  void set_local_permits(permit_set in_use) noexcept {
    if (chooser_) chooser_->set_local(in_use);
  }
  void set_start(time_point at) noexcept { started_ = at; }
  [[nodiscard]] known_waiters& others() noexcept { return waiter_.others; }
  [[nodiscard]] queue_view& queues() noexcept { return queues_; }
  [[nodiscard]] attempt_log& log() noexcept { return log_; }

  [[nodiscard]] phase where() const noexcept { return phase_; }
  [[nodiscard]] const lock_config& config() const noexcept { return *config_; }
  [[nodiscard]] node_view nodes() const noexcept { return queues_.with(lock_.context().nodes); }
  [[nodiscard]] const attempt_log& log() const noexcept { return log_; }
  [[nodiscard]] const waiter_fsm& waiter() const noexcept { return waiter_; }
  [[nodiscard]] node_set flagged() const noexcept { return flagged_; }
  [[nodiscard]] bool is_early() const noexcept { return early_ != early_attempt::none; }
  [[nodiscard]] time_point started() const noexcept { return started_; }
  [[nodiscard]] bool awaits_admission() const noexcept { return awaits_admission_; }
  // The priority of the next attempt.
  [[nodiscard]] priority next_priority() const noexcept {
    const bool is_due = cause_ == cause::reached_head || is_reopening();
    if (is_due || waiter_.where() == waiter_fsm::state::woken) return priority::urgent;
    const bool waits = config_->wait > nanoseconds{0} && lock_.purpose() == lock_purpose::acquire;
    const bool is_retry = is_early() ? early_ == early_attempt::reentry : waits && attempts() > 0;
    return is_retry ? priority::retry : priority::first;
  }
  // It is waiting for the lock or for the nodes, and not merely for the result of a try.
  [[nodiscard]] bool is_waiting() const noexcept {
    return phase_ == phase::queued || is_between_tries() ||
           (awaits_admission_ && admission_.is_stalled);
  }
  [[nodiscard]] bool is_ending() const noexcept { return early_ == early_attempt::last; }
  [[nodiscard]] bool is_reopening() const noexcept { return cause_ == cause::unsent; }
  [[nodiscard]] bool accepts_wakeups() const noexcept {
    return !is_early() && (phase_ == phase::attempting || phase_ == phase::pausing);
  }
  // The next attempt belongs to the same try, for another slot (E7) or after a late quorum (G8).
  [[nodiscard]] bool tries_another_permit() const noexcept {
    return chooser_ && chooser_->has_another();
  }
  [[nodiscard]] bool continues_try() const noexcept { return repeats() || tries_another_permit(); }
  // It is resolving what may be a split vote, also beyond its wait (G7).
  [[nodiscard]] bool breaks_tie() const noexcept { return tie_ && tie_->is_active(); }

 private:
  // Why the next attempt is made, if not by the retry policy.
  enum class cause : std::uint8_t {
    none,
    reached_head,  // of its local queue
    unsent,        // the client's own pause kept the last one from the nodes (A4)
    won_too_late,  // the last one won too late (G8); this lasts through the repetition
  };

  void contact(time_point now) noexcept;
  void poll_local_queue(request_port& port) noexcept;
  [[nodiscard]] bool poll_contact(request_port& port) noexcept;
  [[nodiscard]] bool is_contact_over(time_point now) const noexcept;
  [[nodiscard]] bool pauses_first(request_port& port) noexcept;
  [[nodiscard]] std::optional<attempt_request> attempt_if_admitted(request_port& port) noexcept;
  void reopen(request_port& port) noexcept;
  [[nodiscard]] attempt_request begin_attempt(std::uint64_t random, time_point now) noexcept;
  [[nodiscard]] bool was_cut_short(time_point now) const noexcept;
  void plan_next_attempt(errc why, request_port& port) noexcept;
  [[nodiscard]] bool start_tie_break() noexcept;
  void skip_attempt(request_port& port) noexcept;
  void end_early_attempt(request_port& port) noexcept;
  void decide_tie(request_port& port) noexcept;
  void wait_or_give_up(request_port& port) noexcept;
  void pause(request_port& port) noexcept;
  void end_wait(request_port& port) noexcept;
  void give_up(errc why, request_port& port) noexcept;
  void on_vote(const reply& r) noexcept;
  [[nodiscard]] queue_hints hints_for_rollback(const command& c) const noexcept;
  template <class Input>
  void run_waiter(request_port& port, Input input) noexcept;

  [[nodiscard]] nanoseconds wait_budget() const noexcept;
  [[nodiscard]] time_point give_up_at() const noexcept;
  [[nodiscard]] time_point admission_until() const noexcept;
  [[nodiscard]] time_point handshakes_until() const noexcept;
  [[nodiscard]] wait_limits limits() const noexcept {
    return {started_, wait_budget(), give_up_at(), config_->effective_timeout()};
  }
  [[nodiscard]] time_point attempt_at() const noexcept;
  [[nodiscard]] bool is_limited() const noexcept;
  [[nodiscard]] bool has_attempts_left() const noexcept;
  [[nodiscard]] bool may_queue() const noexcept;
  [[nodiscard]] bool may_break_tie(nanoseconds round_trip) const noexcept;
  [[nodiscard]] bool is_between_tries() const noexcept {
    return phase_ == phase::pausing && !awaits_admission_ && !continues_try() && !breaks_tie();
  }
  [[nodiscard]] bool repeats() const noexcept { return cause_ == cause::won_too_late; }
  [[nodiscard]] attempt_id attempts() const noexcept { return lock_.context().attempt; }
  // These two do not count reopened attempts, which never reached the nodes.
  [[nodiscard]] bool is_first_attempt_next() const noexcept { return attempts() == reopened_; }
  [[nodiscard]] bool was_first_attempt() const noexcept { return attempts() == reopened_ + 1U; }

  const lock_config* config_;
  const lock_fsm& lock_;
  std::unique_ptr<permit_chooser> chooser_;  // null but for a semaphore
  std::unique_ptr<tie_break> tie_;  // null before the first refusal, and after the tie-break
  waiter_fsm waiter_;
  time_point started_ = never;
  time_point retry_at_{};
  time_point connected_by_{};    // when it stops waiting for first handshakes
  time_point rolled_back_by_{};  // when nodes that have not confirmed a rollback count as silent
  [[no_unique_address]] attempt_log log_;
  admission_state admission_;
  phase phase_ = phase::idle;
  cause cause_ = cause::none;
  early_attempt early_ = early_attempt::none;
  std::uint8_t reopened_ = 0;  // attempts that the client itself left unsent (A4)
  queue_view queues_;
  pacing pacing_;
  node_set flagged_;         // where its flag may keep other kinds out (E3)
  std::uint32_t tries_ = 0;  // including those skipped in a local queue
  [[no_unique_address]] handover handover_;
  bool is_behind_ : 1 = false;         // others are ahead of it in its local queue
  bool lacks_quorum_ : 1 = false;      // too few nodes could vote when it last looked
  bool awaits_admission_ : 1 = false;  // its attempt is due, but not open yet (A1)
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_ACQUIRE_SCHEDULER_H
