// lock_operation: one operation, from its first attempt until none of its keys is left on any node.
// It joins the safety kernel (lock_fsm) with the waiting logic (acquire_scheduler).
//
// The client calls one input at a time, sends the commands that come out, reports the result of
// each, and calls on_timer() at next_timer(). `now` never goes back.

#ifndef REDLOCK_LIB_CORE_LOCK_OPERATION_H
#define REDLOCK_LIB_CORE_LOCK_OPERATION_H

#include "core/safety/lock_fsm.h"
#include "core/waiting/acquire_scheduler.h"

namespace redlock::core {

class lock_operation {
 public:
  // The kernel's state or, while that is idle, the scheduler's.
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

  // Keeps a reference to `config`.
  lock_operation(const lock_config& config, const operation_id& id, const node_view& nodes);
  lock_operation(lock_config&& config, const operation_id& id, const node_view& nodes) = delete;

  // ---- The caller's inputs. An operation starts with one of the first four. ----

  void acquire(time_point now, outbox& out) noexcept;
  // Adopts or releases attempt k of another operation's token.
  void use_token(lock_purpose purpose, attempt_id k, time_point now, outbox& out) noexcept;
  // Like acquire(), but only after reach_head(). Ends at once if it does not wait.
  void queue(time_point now, outbox& out) noexcept;
  // One attempt, after which it is queued unless granted. REQUIRES: idle or queued; a wait.
  void attempt_early(early_attempt how, time_point now, outbox& out) noexcept;
  // REQUIRES: queued, or in an early attempt.
  void reach_head(time_point not_before, time_point now, outbox& out) noexcept;
  void cancel(time_point now, outbox& out) noexcept;  // does nothing after a grant

  // lock_fsm.h describes these.
  void renew(time_point now, outbox& out, std::uint64_t fence = 0) noexcept;
  void renew_for(milliseconds ttl, time_point now, outbox& out) noexcept {
    lock_.set_renewal_ttl(ttl);
    renew(now, out);
  }
  void set_config(const lock_config& config, time_point now) noexcept;
  void release(time_point now, outbox& out) noexcept;  // REQUIRES: held or lost
  void release_after(milliseconds ttl, time_point now, outbox& out) noexcept;
  void detach() noexcept { lock_.detach(); }
  void holder_saw_expiry(time_point now, outbox& out) noexcept;
  void stop_signalled(outbox& out) noexcept { lock_.stop_signalled(out); }
  void forget_releases() noexcept { lock_.forget_releases(); }

  // ---- The client's inputs ----

  // Early and late calls are harmless. A round times out only if its deadline is not after
  // `read_until`: all replies that arrived before that time have been passed to on_reply().
  void on_timer(time_point read_until, time_point now, outbox& out) noexcept;
  void on_reply(reply r, time_point now, outbox& out) noexcept;
  // `token`: the released value that the wake-up names; `w.handed` says whether it is a token.
  void on_wakeup(const wakeup& w, time_point now, outbox& out, std::string_view token = {});
  void on_prompt(time_point now, outbox& out) noexcept;  // the lock may be free (W9)
  // The changes that listens_for() asks for go to on_nodes_changed(). For all others, set_nodes()
  // before the next input is enough.
  enum class interest : std::uint8_t { none, nodes, nodes_and_lead };
  [[nodiscard]] interest listens_for() const noexcept {
    if (lock_.is_pending() && where() != state::idle) return interest::nodes_and_lead;
    return lock_.waits_for_nodes() ? interest::nodes : interest::none;
  }
  void on_nodes_changed(const node_view& nodes, time_point now, outbox& out) noexcept;
  void set_nodes(const node_view& nodes) noexcept {
    lock_.set_nodes(nodes);
    scheduler_.queues().set_nodes(nodes);
  }
  // Before an input between attempts. An attempt that is not admitted shows in awaits_admission().
  void set_admission(admission_state room) noexcept { scheduler_.set_admission(room); }
  void set_local_permits(permit_set in_use) noexcept { scheduler_.set_local_permits(in_use); }
  void set_blocker(blocker known) noexcept { scheduler_.log().set_blocker(known); }
  // Before its first input, if its wait began earlier.
  void set_start(time_point at) noexcept { scheduler_.set_start(at); }
  // Before acquire() and release().
  void set_lead(std::optional<node_id> n) noexcept { scheduler_.queues().set_lead(n); }
  void on_clock_step(node_id n, time_point now, outbox& out) noexcept;
  void on_reconnected(node_id n) noexcept { lock_.on_reconnected(n); }  // changes listens_for()
  [[nodiscard]] known_waiters& others() noexcept { return scheduler_.others(); }

  [[nodiscard]] bool wants(const command& c, time_point now) const noexcept;
  void on_written(const command& c, time_point now) noexcept { lock_.on_written(c, now); }
  template <class Clock>
  [[nodiscard]] std::uint64_t fence_hint(Clock read) noexcept {
    return lock_.fence_hint(read);
  }

  // ---- Queries ----

  [[nodiscard]] const lock_fsm& lock() const noexcept { return lock_; }
  [[nodiscard]] const acquire_scheduler& scheduler() const noexcept { return scheduler_; }
  [[nodiscard]] const operation_id& id() const noexcept { return lock_.context().id; }
  [[nodiscard]] const lock_config& config() const noexcept { return scheduler_.config(); }
  [[nodiscard]] state where() const noexcept {
    return lock_.state() == lock_state::idle
               ? by_phase[static_cast<std::size_t>(scheduler_.where())]
               : by_state[static_cast<std::size_t>(lock_.state())];
  }
  // The timeout of the open round, any other deadline, and the earlier of the two. `never`: none.
  [[nodiscard]] time_point next_timeout() const noexcept { return lock_.next_timeout(); }
  [[nodiscard]] time_point next_deadline() const noexcept;
  [[nodiscard]] time_point next_timer() const noexcept {
    return std::min(next_timeout(), next_deadline());
  }
  [[nodiscard]] bool has_open_attempt() const noexcept {
    return lock_.is_pending() && lock_.round().is_open();
  }
  [[nodiscard]] bool finished() const noexcept {
    return lock_.is_over() && lock_.context().releases.unconfirmed().empty();
  }

  [[nodiscard]] time_point valid_until() const noexcept { return lock_.lease().valid_until(); }
  [[nodiscard]] attempt_id attempt() const noexcept { return lock_.context().attempt; }
  [[nodiscard]] time_point attempt_start() const noexcept { return lock_.round().start(); }
  [[nodiscard]] std::uint64_t fence() const noexcept { return lock_.fence(); }
  [[nodiscard]] std::size_t nodes_held() const noexcept {
    return lock_.is_held() ? lock_.lease().nodes_held() : 0;
  }
  // Why it gave up, was lost or was not renewed, and the votes that decided it.
  [[nodiscard]] errc error() const noexcept {
    return lock_.is_pending() ? scheduler_.log().error() : lock_.context().error;
  }
  [[nodiscard]] ballot votes() const noexcept;

 private:
  static constexpr std::array by_phase{state::idle,    state::queued,  state::contacting,
                                       state::pausing, state::pausing, state::pausing};
  static constexpr std::array by_state{state::idle,      state::acquiring, state::adopting,
                                       state::held,      state::held,      state::lost,
                                       state::releasing, state::ended,     state::ended};

  void advance(time_point now, outbox& out) noexcept;
  void advance_kernel(time_point now, outbox& out) noexcept;
  void start_when_due(time_point now, outbox& out) noexcept;
  void on_outcome(lock_fsm::outcome result, time_point now, outbox& out) noexcept;
  void catch_up(time_point now, outbox& out) noexcept;
  void open_release(time_point now, outbox& out) noexcept;
  void abandon(errc why, time_point now, outbox& out) noexcept;
  void attach_hints(outbox& out, std::size_t from) const noexcept;
  template <class Input>
  void run_kernel(outbox& out, Input input) noexcept;
  template <class Input>
  void run_scheduler(time_point now, outbox& out, Input input) noexcept;

  lock_fsm lock_;
  acquire_scheduler scheduler_;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_LOCK_OPERATION_H
