#include "core/lock_operation.h"

namespace redlock::core {

lock_operation::lock_operation(const lock_config& config, const operation_id& id,
                               const node_view& nodes)
    : lock_(config, id, nodes), scheduler_(config, lock_, nodes) {}

// Runs a call to the kernel, and then lets the scheduler add its queue_hints to the new commands.
template <class Input>
void lock_operation::run_kernel(outbox& out, Input input) noexcept {
  const std::size_t from = out.commands().size();
  input();
  if (out.commands().size() > from) attach_hints(out, from);
}

void lock_operation::attach_hints(outbox& out, std::size_t from) const noexcept {
  for (command& c : out.commands().subspan(from)) {
    if (c.what != verb::renew && c.what != verb::raise) c.attach(scheduler_.hints_for(c));
  }
}

// Runs a call to the scheduler, and abandons the operation if the scheduler gives up.
template <class Input>
void lock_operation::run_scheduler(time_point now, outbox& out, Input input) noexcept {
  request_port port(lock_, now, out);
  input(port);
  if (const std::optional<errc> why = port.gave_up()) abandon(*why, now, out);
}

// Acts on the current time and on the votes so far.
inline void lock_operation::advance(time_point now, outbox& out) noexcept {
  if (lock_.state() == lock_state::idle) start_when_due(now, out);
  if (lock_.is_over()) return;
  advance_kernel(now, out);
  if (lock_.is_pending() && scheduler_.queues().take_lead_change()) {
    run_scheduler(now, out, [&](request_port& port) { scheduler_.follow_lead(port); });
  }
}

void lock_operation::start_when_due(time_point now, outbox& out) noexcept {
  std::optional<attempt_request> request;
  run_scheduler(now, out, [&](request_port& port) { request = scheduler_.poll(port); });
  if (request && lock_.only_releases() && !lock_.is_over()) {
    open_release(now, out);
  } else if (request) {
    run_kernel(out, [&] { lock_.start_attempt(*request, now, out); });
  }
}

inline void lock_operation::advance_kernel(time_point now, outbox& out) noexcept {
  using enum lock_fsm::outcome;
  const node_set possible_keys = lock_.context().releases.possible_keys();
  lock_fsm::outcome result = none;
  run_kernel(out, [&] {
    result = lock_.advance(now, out);
    if (result == attempt_failed) scheduler_.on_rollback(possible_keys);
  });
  if (result != none) on_outcome(result, now, out);
}

void lock_operation::on_outcome(lock_fsm::outcome result, time_point now, outbox& out) noexcept {
  using enum lock_fsm::outcome;
  if (result == attempt_failed) {
    run_scheduler(now, out, [&](request_port& port) { scheduler_.on_attempt_failed(port); });
  } else if (result == granted) {
    run_scheduler(now, out, [&](request_port& port) { scheduler_.on_finished(port); });
    run_kernel(out, [&] {
      lock_.refill(now, out);
      lock_.advance(now, out);
    });
  } else if (result == released) {
    run_scheduler(now, out, [&](request_port& port) {
      lock_.drop(scheduler_.on_release_finished(port), out);
    });
  }
}

void lock_operation::abandon(errc why, time_point now, outbox& out) noexcept {
  if (!lock_.is_pending()) return;
  if (lock_.state() == lock_state::acquiring) {
    scheduler_.on_rollback(lock_.context().releases.possible_keys());
  }
  run_kernel(out, [&] { lock_.abandon(why, out); });
  // Delete this operation's flags before on_finished() sends the leave command. The leave can then
  // wake the waiters that the flags kept out.
  lock_.drop(scheduler_.flagged() & lock_.context().nodes.up, out);
  request_port port(lock_, now, out);
  scheduler_.on_finished(port);
}

void lock_operation::acquire(time_point now, outbox& out) noexcept {
  run_scheduler(now, out, [&](request_port& port) { scheduler_.start(port); });
  advance(now, out);
}

void lock_operation::use_token(lock_purpose purpose, attempt_id k, time_point now,
                               outbox& out) noexcept {
  lock_.use_token(purpose, k, now);
  acquire(now, out);
}

void lock_operation::queue(time_point now, outbox& out) noexcept {
  run_scheduler(now, out, [&](request_port& port) { scheduler_.queue(port); });
  advance(now, out);
}

void lock_operation::attempt_early(early_attempt how, time_point now, outbox& out) noexcept {
  run_scheduler(now, out, [&](request_port& port) { scheduler_.attempt_early(how, port); });
  advance(now, out);
}

void lock_operation::reach_head(time_point not_before, time_point now, outbox& out) noexcept {
  run_scheduler(now, out, [&](request_port& port) { scheduler_.reach_head(not_before, port); });
  advance(now, out);
}

void lock_operation::cancel(time_point now, outbox& out) noexcept {
  abandon(errc::cancelled, now, out);
}

void lock_operation::renew(time_point now, outbox& out, std::uint64_t fence) noexcept {
  lock_.raise_fence(fence, now);
  advance(now, out);
  if (lock_.is_held()) run_kernel(out, [&] { lock_.renew(now, out); });
}

void lock_operation::set_config(const lock_config& config, time_point now) noexcept {
  lock_.set_config(config, now);
  scheduler_.set_config(config);
}

void lock_operation::release(time_point now, outbox& out) noexcept {
  if (lock_.state() == lock_state::lost) return lock_.release_lost(out);
  check(lock_.is_held());
  open_release(now, out);
  // The round may have failed already, if too few nodes are up.
  advance_kernel(now, out);
}

void lock_operation::release_after(milliseconds ttl, time_point now, outbox& out) noexcept {
  lock_.release_after(ttl, now, out);
  // The round may have failed already, if too few nodes are up.
  advance_kernel(now, out);
}

void lock_operation::open_release(time_point now, outbox& out) noexcept {
  const node_set awaited = scheduler_.on_release(now);
  run_kernel(out, [&] { lock_.release(awaited, now, out); });
}

void lock_operation::holder_saw_expiry(time_point now, outbox& out) noexcept {
  lock_.holder_saw_expiry(now, out);
  run_kernel(out, [&] { lock_.resend_releases(now, out); });
}

void lock_operation::on_timer(time_point read_until, time_point now, outbox& out) noexcept {
  lock_.on_timer(read_until);
  catch_up(now, out);
}

void lock_operation::catch_up(time_point now, outbox& out) noexcept {
  advance(now, out);
  run_kernel(out, [&] {
    lock_.resend_releases(now, out);
    // A node that needs a refill may have come back.
    lock_.refill(now, out);
  });
}

void lock_operation::on_reply(reply r, time_point now, outbox& out) noexcept {
  lock_.filter_reply(r, now);
  if (lock_.is_pending()) scheduler_.before_reply(r, now);
  // Handle expired deadlines first, so that a late reply cannot prolong a lease (C4).
  advance(now, out);
  run_scheduler(now, out, [&](request_port& port) { scheduler_.on_reply(r, port); });
  run_kernel(out, [&] { lock_.on_reply(r, now, out); });
  advance(now, out);
}

void lock_operation::on_wakeup(const wakeup& w, time_point now, outbox& out,
                               std::string_view token) {
  lock_.on_handed_over(token, w.has_token);
  if (lock_.purpose() != lock_purpose::acquire || !scheduler_.accepts_wakeups()) return;
  run_scheduler(now, out, [&](request_port& port) { scheduler_.on_wakeup(w, port); });
  advance(now, out);
}

void lock_operation::on_prompt(time_point now, outbox& out) noexcept {
  scheduler_.on_prompt();
  catch_up(now, out);
}

void lock_operation::on_nodes_changed(const node_view& nodes, time_point now,
                                      outbox& out) noexcept {
  scheduler_.queues().change_lead(nodes.lead);
  set_nodes(nodes);
  lock_.on_nodes_changed(now);
  run_scheduler(now, out, [&](request_port& port) { scheduler_.on_nodes_changed(port); });
  run_kernel(out, [&] { lock_.resend_releases(now, out); });
  advance(now, out);
  // A node that needs a refill may have come back (N2).
  run_kernel(out, [&] { lock_.refill(now, out); });
}

void lock_operation::on_clock_step(node_id n, time_point now, outbox& out) noexcept {
  lock_.on_clock_step(n, now, out);
  catch_up(now, out);
}

bool lock_operation::wants(const command& c, time_point now) const noexcept {
  if (c.what == verb::join) return scheduler_.wants_join(c.node);
  return c.what == verb::leave || lock_.wants(c, now);
}

time_point lock_operation::next_deadline() const noexcept {
  const time_point at = lock_.next_deadline();
  return lock_.state() == lock_state::idle ? std::min(at, scheduler_.next_timer()) : at;
}

ballot lock_operation::votes() const noexcept {
  const bool was_granted = valid_until() != time_point{};
  if (!was_granted) return scheduler_.log().votes(lock_.round());
  // Report the nodes that are late for a renewal as timed out, although they may still reply.
  ballot b = lock_.round().votes();
  if (lock_.round().is_late()) {
    for (const node_id n : b.pending()) b.cast(n, vote::fault, answer::timed_out);
  }
  return b;
}

}  // namespace redlock::core
