#include "sim/owners/owner_faults.h"

#include <algorithm>

namespace redlock::sim {

owner_faults::owner_faults(run_state& run, server_list& servers, std::deque<replicated_set>& sets,
                           std::deque<machine>& machines)
    : run_(run), servers_(servers), sets_(sets), machines_(machines) {
  const fault_profile& p = run.profile;
  run.at((p.witness_window_ms + p.ttl_ms + 150) * ms, [this] { strike(); });
}

void owner_faults::strike() {
  const fault_profile& p = run_.profile;
  chance& random = run_.random;
  run_.is_calm = run_.is_calm || run_.now() > p.chaos_ms * ms || p.fault_gap_ms == 0;
  if (run_.is_calm) return;
  run_.at(run_.now() + random.upto(2 * p.fault_gap_ms * ms), [this] { strike(); });
  replicated_set& set = sets_.at(static_cast<std::size_t>(random.upto(std::ssize(sets_) - 1)));
  const std::size_t shard = set.draw_shard();
  server& master = set.master_of(shard);
  const real until = run_.now() + random.between(p.fault_ms / 3, p.fault_ms) * ms;
  const auto note = [&](const char* what) {
    run_.note([&] { return "server " + std::to_string(master.id) + what; });
  };
  knob_value drawn = random.upto(p.split + p.failover + p.migration + p.amnesia + p.flush_all - 1);
  const auto is_drawn = [&drawn](knob_value weight) { return (drawn -= weight) < 0; };
  if (is_drawn(p.split)) {
    split(set, shard, until);
  } else if (is_drawn(p.failover)) {
    note(" crashes, and is replaced if the promise allows");
    crash(set, master, until);
    if (set.fail_over(shard) != nullptr) run_.seen.saw(fault::failover);
  } else if (is_drawn(p.migration)) {
    set.migrate();
  } else if (is_drawn(p.amnesia)) {
    note(" restarts with older keys");
    // The marker survives, as it does in a snapshot.
    for (const std::string_view lock : lock_keys) {
      master.keys().erase(lock);
      for (const core::hash_slot& slot : core::voting_slots(core::slots_per_lane)) {
        master.keys().erase(std::string(slot.tag).append(lock));
      }
    }
    crash(set, master, run_.now() + random.upto(20 * ms));
  } else if (is_drawn(p.flush_all)) {
    note(" is flushed");
    master.keys().clear();
    if (random.of_1000(300)) set.hide_markers(run_.now() + p.ttl_ms * ms);
  }
  if (random.of_1000(300)) set.replicate(shard);
}

// The old master lives on, and does not learn that it was replaced. Each client reaches one side of
// the partition, or both.
void owner_faults::split(replicated_set& set, std::size_t shard, real until) {
  enum class side : std::uint8_t { old_master, new_master, both };
  chance& random = run_.random;
  server& before = set.master_of(shard);
  server* const heir = set.fail_over(shard);
  if (heir == nullptr) return;
  run_.seen.saw(fault::split_brain);
  std::vector<side> sides;
  for (const server& s : servers_) {
    const side any = random.of_1000(500)   ? side::both
                     : random.of_1000(700) ? side::new_master
                                           : side::old_master;
    sides.push_back(&s == &before ? side::old_master : &s == heir ? side::new_master : any);
    if (sides.back() == side::old_master) set.freeze(s, until);
  }
  run_.note([&] {
    std::string line = "split until " + std::to_string(until / ms) + " ms: server " +
                       std::to_string(heir->id) + " replaces " + std::to_string(before.id) +
                       ", sides ";
    for (const side one : sides) line += "ONb"[static_cast<std::size_t>(one)];
    return line;
  });
  for (machine& m : machines_) {
    const auto own = static_cast<side>(random.of_1000(100) ? 2 : random.upto(1));
    run_.note([&] { return m.name + " is on side " + "ONb"[static_cast<std::size_t>(own)]; });
    for (path& p : m.paths) {
      if (own == side::both || sides[p.to.id] == side::both || sides[p.to.id] == own) continue;
      p.blocked_out = p.blocked_back = std::max(p.blocked_out, until);
    }
  }
  if (run_.profile.clock_forward != 0) step_soon(*heir);
}

void owner_faults::crash(replicated_set& set, server& s, real until) {
  s.restart(until);
  for (machine& m : machines_) m.paths.at(s.id).sever_all();
  set.on_restarted(s);
}

// Only one clock steps, so that the median is right. The step makes a new marker look old.
void owner_faults::step_soon(server& s) {
  if (std::exchange(has_stepped_, true)) return;
  run_.at(run_.now() + run_.random.upto(run_.profile.witness_window_ms * ms / 2), [this, &s] {
    run_.note([&] { return "the clock of server " + std::to_string(s.id) + " steps forward"; });
    s.clock.offset += run_.random.between(2'000, 3'000) * ms;
  });
}

}  // namespace redlock::sim
