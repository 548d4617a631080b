// Checks the order of waiters and looks for stalls at each grant. Checks the number of script calls
// after each such call.

#include "sim/contention_checker.h"

#include <algorithm>

namespace redlock::sim {
namespace {

// The script calls that one acquire may cost on each node: an early attempt, an attempt that sets a
// flag, the winning attempt, their releases, and a share of the joins and polls.
constexpr knob_value scripts_per_acquire_max = 6;
constexpr knob_value scripts_at_start_max = 30;
// The script calls that one acquire may cost on each node, in worlds with the knob `script_us`.
constexpr knob_value scripts_in_crowd_max = 8;
constexpr ns poll_interval = 300 * ms;

}  // namespace

void contention_checker::on_script(const server& on, const script_run& script) {
  using enum protocol::script;
  const fault_profile& p = run_.profile;
  if (p.script_us + p.contended == 0 ||
      run_.skips(check::waiting_cost, exemption::odd_options, !p.checks_operations())) {
    return;
  }
  if (p.script_us != 0) {
    const knob_value limit = p.nodes * scripts_in_crowd_max * p.clients * p.claims;
    run_.expect(check::waiting_cost, ++scripts_ <= limit, "W6",
                "the cost of a grant grows with the waiters");
  }
  if (p.contended == 0 || script.what == renew || script.what == renew_fenced ||
      script.what == renew_entry)
    return;
  if (script.what == acquire_entry && script.has_set_key) note_reader(on, script);
  note_places(on, script);
  const knob_value limit = p.nodes * (scripts_at_start_max + scripts_per_acquire_max * acquires_);
  run_.expect(check::waiting_cost, ++scripts_ <= limit, "W13", "too many commands for each grant");
}

void contention_checker::on_input(const traced_operation& c, const core::outbox& out) {
  if (run_.profile.contended == 0 ||
      run_.skips(check::overtaking, exemption::odd_options, !run_.profile.checks_operations())) {
    return;
  }
  if (c.was == traced_operation::state::idle) ++acquires_;
  for (const traced_operation& other : operations_) {
    if (other.kind.owner == c.kind.owner) note_holding_owner(other);
  }
  for (const core::command& sent : out.commands()) {
    if (sent.queue == core::queueing::wake_only && !sent.options.prompts_waiter)
      opened_at_ = run_.now();
  }
  if (out.emitted() == core::event::acquired) {
    check_order(c);
    check_idle_time(c);
  }
  if (c.is_held() != (c.was == traced_operation::state::held)) changed_at_.at(c.key) = run_.now();
}

// Records since when each waiter has been in its lead's queue. A wake-up removes the queue entry,
// so a woken waiter that fails to get the lock starts again with a new place.
void contention_checker::note_places(const server& on, const script_run& script) {
  for (traced_operation& c : operations_) {
    const std::optional<core::node_id> lead = c.op.scheduler().nodes().lead;
    if (c.key != script.key || !lead || c.nodes[*lead] != script.vote) continue;
    if (on.has_waiter(script.key, script.vote, c.base)) {
      c.placed_since = std::min(c.placed_since, run_.now());
    } else {
      c.placed_since = no_time;
      c.overtaken = 0;
    }
  }
}

// Notes when a node admits a reader beside another. The other's lease may have ended already, with
// its release still in transit.
void contention_checker::note_reader(const server& on, const script_run& script) {
  const auto readers = std::ranges::count_if(on.holders(script.key), [&](const stored_holder& h) {
    return h.vote == script.vote && h.as == stored_holder::role::reader;
  });
  if (readers < 2) return;
  for (traced_operation& c : operations_) {
    if (script.token.starts_with(c.base)) c.joined_readers = run_.now();
  }
}

// Lets the other acquires of `c`'s owner overtake waiters, if a server has granted or reserved the
// lock for `c`. Those acquires may then re-enter the lock (E6). A hash entry counts here even if
// its attempt has failed, or its release is under way.
void contention_checker::note_holding_owner(const traced_operation& c) {
  if (c.kind.owner.empty() || !has_room(c)) return;
  for (traced_operation& other : operations_) {
    if (&other != &c && other.kind.owner == c.kind.owner) other.may_overtake = true;
  }
}

bool contention_checker::has_other_holder(const traced_operation& granted) const {
  return std::ranges::any_of(operations_, [&](const traced_operation& c) {
    return &c != &granted && c.key == granted.key && c.is_held();
  });
}

// True if a server has a key, a hash entry or a reservation for the waiter.
bool contention_checker::has_room(const traced_operation& waiter) const {
  return std::ranges::any_of(servers_, [&](const server& s) {
    return std::ranges::any_of(s.holders(waiter.key), [&](const stored_holder& h) {
      return h.as != stored_holder::role::flag && h.token.find(waiter.base) != std::string::npos;
    });
  });
}

void contention_checker::check_order(const traced_operation& granted) {
  const auto exempts = [this](exemption why, bool applies) {
    return run_.exempts(check::overtaking, why, applies);
  };
  const real start = granted.host.clock.when(granted.op.attempt_start().time_since_epoch().count());
  const std::optional<core::node_id> lead = granted.op.scheduler().nodes().lead;
  const bool lacks_lead = lead && granted.safety.vote_of(*lead) == nullptr;
  const ns round_trip = 2 * run_.profile.delay_max();
  for (traced_operation& c : operations_) {
    if (!c.is_waiting() || c.key != granted.key) continue;
    if (lacks_lead && &c.host != &granted.host && c.placed_since < run_.now()) {
      run_.seen.saw(corner::overtaken_without_lead);
    }
    const real since = std::max(c.queued_since, c.placed_since);
    if (since >= std::min(start, granted.joined)) {  // The grant is in order.
      run_.seen.saw_judged(check::overtaking);
      continue;
    }
    if (exempts(exemption::opening, c.queued_since < opened_at_ + round_trip)) continue;
    if (exempts(exemption::holding_owner, granted.may_overtake)) continue;
    // Any number of readers may join those that hold the lock, until a flag stops them (E3).
    const bool is_before_flag = start < since + poll_interval;
    const bool joins_readers = granted.kind.mode == core::lock_mode::shared &&
                               has_other_holder(granted) &&
                               (granted.op.scheduler().is_early() || is_before_flag);
    if (exempts(exemption::joining_readers, joins_readers)) continue;
    if (exempts(exemption::readers_on_a_node, granted.joined_readers >= start && is_before_flag))
      continue;
    // While a waiter takes up its reservation, a client that can share with it may be granted too.
    if (exempts(exemption::room_for_both, c.kind.may_share_with(granted.kind) && has_room(c)))
      continue;
    // A client can win without the vote of a distant lead. It then learns of the waiter only a
    // round trip later, so its further grants within that time are exempt.
    const ns to_learn = 2 * run_.profile.zone_us * us;
    if (exempts(exemption::distant_lead,
                to_learn > 0 && c.overtaken > 0 && start < c.overtaken_at + to_learn))
      continue;
    run_.seen.saw_judged(check::overtaking);
    c.overtaken_at = run_.now();
    run_.seen.saw_overtaken(++c.overtaken);
    // Each manager may overtake a waiter twice: once before the lead tells it of the waiter, and
    // once while that reply is in transit (W13).
    const auto per_holder = static_cast<std::size_t>(2 * run_.profile.clients);
    if (c.overtaken > per_holder * std::max<std::size_t>(granted.kind.permits, 1) &&
        !run_.tolerates(check::overtaking)) {
      run_.note([&] { return c.name() + " is overtaken"; });
      run_.violated("W13", "a waiter is overtaken too often");
    }
  }
}

// Checks that hand-overs do not stall. A hand-over takes 100 ms if it has to wait for a poll, or
// for a reservation to expire.
void contention_checker::check_idle_time(const traced_operation& granted) {
  const real since = std::max(changed_at_.at(granted.key), granted.queued_since);
  if (since == no_time || has_other_holder(granted)) return;
  const bool is_stall = run_.now() - since > 70 * ms + 4 * run_.profile.delay_max();
  if (is_stall && run_.exempts(check::stall, exemption::first_stall, ++stalls_ == 1)) return;
  run_.expect(check::stall, !is_stall, "W13", "hand-overs stall");
}

}  // namespace redlock::sim
