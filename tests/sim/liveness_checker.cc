// Order is checked only in worlds without faults, and progress only after the faults have stopped.

#include "sim/liveness_checker.h"

#include <algorithm>

namespace redlock::sim {
namespace {

// How often a waiter may be overtaken. Attempts that were already in transit can overtake it. So
// can any attempt while the waiter is out of the queue, after a wake-up that it could not use.
constexpr std::size_t overtaken_max = 8;
constexpr ns poll_interval_max = 300 * ms;

}  // namespace

void liveness_checker::on_script(const server& on, const script_run& script) {
  if (script.what != protocol::script::join) return;
  for (traced_operation& c : operations_) {
    if (!script.token.starts_with(c.base)) continue;
    c.joined = std::min(c.joined, run_.now());
    if (script.is_look && c.queued_since == no_time && c.host.paths[on.id].has_subscriber()) {
      run_.seen.saw(corner::look_before_join);
    }
    if (!script.is_look && c.host.paths[on.id].has_subscriber()) {
      c.queued_since = std::min(c.queued_since, run_.now());
    }
  }
}

void liveness_checker::on_join(traced_operation& c, const core::command& join) const {
  if (join.queue == core::queueing::join_if_waiters) return;
  c.polled_at = run_.now();
  c.poll = join;
}

// Records how long the waiter may pause before its next poll (W6). Once the holder has stayed the
// same for 2 s, the pause may be an eighth of that holder's time, and at most 2 s. After a failed
// join, the pause may be a node timeout. Only the reply to the last join on the lead counts.
void liveness_checker::on_join_reply(traced_operation& c, const core::reply& r) const {
  if (r.to.join_id != c.poll.join_id) return;
  c.polled_at = no_time;
  const answer a = r.answer;
  constexpr ns idle = 2'000 * ms;
  const ns same_holder = run_.now() - std::max(c.asked, granted_at_.at(c.key));
  c.has_failed_join = a == answer::error || a == answer::replica || a == answer::denied;
  const ns pause = c.has_failed_join                             ? c.config().node_timeout.count()
                   : a == answer::refused && same_holder >= idle ? std::min(same_holder / 8, idle)
                                                                 : 0;
  c.dozes_until = run_.now() + pause - poll_interval_max;
}

void liveness_checker::on_input(const traced_operation& c, core::event told) {
  const bool is_abandoned = c.was == traced_operation::state::held && c.op.where() != c.was;
  if (is_abandoned && core::is_writer(c.kind.mode)) sharing_since_ = run_.now();
  if (told == core::event::lost) has_expired_ = true;
  if (told != core::event::acquired) return;
  free_since_.at(c.key) = no_time;
  granted_at_.at(c.key) = run_.now();
  const fault_profile& p = run_.profile;
  if (p.is_orderly() && p.contended == 0 &&
      !run_.skips(check::queue_order, exemption::odd_options, !p.checks_operations())) {
    check_order(c);
  }
}

void liveness_checker::check_order(const traced_operation& granted) {
  bool is_shared = false;
  bool is_reentry = false;
  for (const traced_operation& c : operations_) {
    if (&c == &granted || !c.is_held()) continue;
    is_shared = is_shared || !core::is_writer(c.kind.mode);
    is_reentry = is_reentry || (!c.kind.owner.empty() && c.kind.owner == granted.kind.owner);
  }
  if (!is_shared) sharing_since_ = run_.now();
  const auto exempts = [this](exemption why, bool applies) {
    return run_.exempts(check::queue_order, why, applies);
  };
  const bool has_expired = std::exchange(has_expired_, false);
  for (traced_operation& c : operations_) {
    if (!c.is_waiting()) continue;
    if (c.queued_since < granted.asked) {
      // More readers or permits may be granted until a waiter polls and sets its flag (E3).
      const bool is_unseen =
          run_.now() - std::max(c.queued_since, sharing_since_) < poll_interval_max;
      if (exempts(exemption::expired_lease, has_expired) ||
          exempts(exemption::holding_owner, is_reentry) ||
          exempts(exemption::joining_readers, !core::is_writer(granted.kind.mode) && is_unseen)) {
        continue;
      }
      run_.seen.saw_overtaken(++c.overtaken);
    }
    run_.expect(check::queue_order,
                c.overtaken <= overtaken_max * std::max<std::size_t>(c.kind.permits, 1), "W13",
                "a waiter is overtaken too often");
  }
}

void liveness_checker::check() {
  const fault_profile& p = run_.profile;
  const auto skips = [&](sim::check which) {
    return run_.skips(which, exemption::odd_options, !p.checks_operations()) ||
           run_.skips(which, exemption::crowd, p.script_us != 0);
  };
  if (!skips(check::local_queue)) {
    for (const traced_operation& c : operations_) check_local_queue(c);
  }
  if (!run_.is_calm || skips(check::free_lock) ||
      run_.skips(check::free_lock, exemption::no_queue, p.fair == 0) ||
      run_.skips(check::free_lock, exemption::slow_network, !p.is_quick()) ||
      run_.skips(check::free_lock, exemption::wrong_clocks, p.clock_back != 0)) {
    return;
  }
  for (std::size_t key = 0; key < lock_keys.size(); ++key) {
    real& since = free_since_.at(key);
    const bool is_wanted = std::ranges::any_of(operations_, [&](const traced_operation& c) {
      const exemption pause = c.has_failed_join ? exemption::failed_join : exemption::idle_pause;
      return c.key == key && could_have_it(c) &&
             !run_.exempts(check::free_lock, exemption::sick_client, c.host.is_sick) &&
             !run_.exempts(check::free_lock, exemption::tie_break, may_break_tie(c)) &&
             !run_.exempts(check::free_lock, exemption::delayed_join, awaits_delayed_join(c)) &&
             !run_.exempts(check::free_lock, pause, run_.now() < c.dozes_until);
    });
    since = is_wanted ? std::min(since, run_.now()) : no_time;
    if (!is_wanted) continue;
    run_.seen.saw_free(run_.now() - since);
    run_.expect(check::free_lock, run_.now() - since <= 1'000 * ms + 40 * p.zone_us * us, "W6",
                "it is free, others wait, and nobody gets it");
  }
}

void liveness_checker::check_local_queue(const traced_operation& c) {
  if (c.op.where() != traced_operation::state::queued || !c.host.is_running()) return;
  const bool is_behind_another =
      std::ranges::any_of(operations_, [&c](const traced_operation& other) {
        return &other.nodes == &c.nodes && other.key == c.key &&
               other.op.where() > traced_operation::state::queued &&
               other.op.where() <= traced_operation::state::held;
      });
  run_.expect(check::local_queue, is_behind_another, "W12", "nobody's turn, and somebody waits");
}

// True while a fault delays the waiter's last join or its reply. Without that reply, its next
// attempt follows within a node timeout (W6).
bool liveness_checker::awaits_delayed_join(const traced_operation& c) const {
  if (c.polled_at == no_time) return false;
  const path& to_lead = c.host.paths[layout_.master_of(c.key, c.nodes[c.poll.node])];
  return run_.now() <
         std::min(to_lead.delayed_until, c.polled_at + c.config().node_timeout.count());
}

// True if the operation may be in a tie-break whose first attempt a fault has delayed. Its pauses
// grow with that attempt's round trip, and end four node timeouts after its start (G7).
bool liveness_checker::may_break_tie(const traced_operation& c) const {
  // The extra 1 % allows for a slow client clock.
  const auto has_passed = [&](ns span) { return run_.now() >= c.asked + span * 101 / 100; };
  const ns longest = 4 * c.config().node_timeout.count();
  real faults_end = run_.profile.chaos_ms * ms;
  for (const path& p : c.host.paths) faults_end = std::max(faults_end, p.delayed_until);
  if (c.config().wait.count() >= longest) return false;
  if (c.asked < faults_end) return !has_passed(longest);
  // A set retries with a new operation, which may start after the faults. That operation first
  // pauses, for at most a third of the time that the set has left (S4).
  const ns pause_max = (faults_end + longest - c.asked) / 3;
  return !has_passed(std::min(c.config().first_pause.count(), pause_max));
}

bool liveness_checker::could_have_it(const traced_operation& c) const {
  if (!c.is_waiting() || c.op.where() == traced_operation::state::queued || !c.host.is_running())
    return false;
  bool is_held = false;
  bool is_one_semaphore = true;
  for (const traced_operation& other : operations_) {
    if (other.key != c.key || other.op.where() > traced_operation::state::held) continue;
    is_held = is_held || other.is_held();
    is_one_semaphore = is_one_semaphore && other.kind.permits == c.kind.permits;
  }
  if (!is_held) return is_free_for(c, 0);
  for (int slot = 1; is_one_semaphore && slot <= c.kind.permits; ++slot) {
    if (is_free_for(c, slot)) return true;
  }
  return false;
}

// True if permit number `slot` is free on a quorum of the nodes that can vote. If `slot` is 0, the
// whole lock must be free.
bool liveness_checker::is_free_for(const traced_operation& c, int slot) const {
  const core::node_view& known = c.op.scheduler().nodes();
  std::size_t free = 0;
  for (core::node_id n = 0; n < c.nodes.size(); ++n) {
    const bool is_usable = (known.up - known.guarded).contains(n);
    if (run_.exempts(check::free_lock, exemption::unusable_node, !is_usable) ||
        run_.exempts(check::free_lock, exemption::new_master, !layout_.is_settled(c.nodes[n]))) {
      continue;
    }
    const std::size_t master = layout_.master_of(c.key, c.nodes[n]);
    const server& s = servers_[master];
    const auto blocks = [&](const stored_holder& h) {
      using enum stored_holder::role;
      if (h.vote != c.nodes[n] || h.until <= s.local_time()) return false;
      // A reservation or flag lasts longer than usual if it came from a master whose clock was
      // ahead. So the node does not count as free until such an entry has expired.
      if (h.until <= s.inherited_until) return true;
      return slot == 0 ? h.as != kept && h.as != flag : h.as != permit || h.slot == slot;
    };
    if (std::ranges::any_of(s.holders(c.key), blocks)) continue;
    const bool is_delayed = run_.now() < c.host.paths[master].delayed_until;
    if (!run_.exempts(check::free_lock, exemption::delayed_message, is_delayed)) ++free;
  }
  return free >= c.config().quorum;
}

}  // namespace redlock::sim
