#include "sim/owners/owner_faults.h"

#include <algorithm>

namespace redlock::sim {

server* owner_faults::fail_over(replicated_set& set, std::size_t shard) {
  server* const heir = set.fail_over(shard);
  if (heir == nullptr) return nullptr;
  run_.note([&] { return "server " + std::to_string(heir->id) + " is promoted"; });
  // If the new master has lost keys in this failover, close its connections. A client may still
  // have a connection from the server's last time as a master, and would not notice the loss. The
  // promise does not cover that case. A cluster in a covered world keeps its connections, as a real
  // one does. Its servers stay replicas for at least a second, which is long enough for clients to
  // notice.
  if (heir->forgot == run_.now() && !(run_.profile.is_covered() && set.is_cluster())) {
    for (const machine& m : machines_) m.paths[heir->id].sever_all();
  }
  return heir;
}

// The second failover begins once the promise allows it, but while the first leader still waits for
// a slow replica. That leader then takes the second epoch, so that both leaders show it with their
// old masters. They end in turn, more than a guard apart. If clients believed a leader, the
// majority would go from one master to the other, and then back to the first, whose marker is old
// (V15).
real owner_faults::fail_over_and_back(replicated_set& set) {
  const fault_profile& p = run_.profile;
  const auto draw_time_after = [&](real t) {
    return std::min(t + run_.random.between(1'500, 4'000) * ms, p.chaos_ms * ms);
  };
  const real second_begins = draw_time_after(run_.now());
  const real first_ends = draw_time_after(second_begins);
  const real second_ends = draw_time_after(first_ends + p.guard_length());
  set.stall_syncs(first_ends);
  fail_over(set, 0);
  run_.at(second_begins, [this, &set, second_ends] {
    if (run_.is_calm || !set.is_ready_for_change() || !set.has_heir(set.master_of(0))) return;
    run_.note([] { return std::string("FAULT aimed, a failover back to the old master"); });
    // Sentinels demote the old master only once the failover has ended.
    set.freeze(set.master_of(0), second_ends);
    set.stall_syncs(second_ends);
    fail_over(set, 0);
  });
  return second_ends;
}

void owner_faults::mislead(const server& s, const server& other, real until) {
  const std::string name = endpoint_of(s.id, 0).host;
  run_.note([&] { return name + " leads to server " + std::to_string(other.id); });
  for (machine& m : machines_) {
    m.names[name] = {endpoint_of(other.id, 0).host};
    m.paths[s.id].misled_until = until;
    m.paths[s.id].sever_all();
    run_.at(until, [&m, name] { m.names.erase(name); });
  }
}

owner_faults::side owner_faults::draw_side() {
  if (run_.random.of_1000(500)) return side::both;
  return run_.random.of_1000(700) ? side::new_master : side::old_master;
}

// An aimed split lets the holder renew on the old master for as long as the rules allow:
//
// - If most witnesses stay behind with the holder, they confirm the old master until the split
// ends.
//   The new master's guard must not run meanwhile (V6).
// - Otherwise the holder's last confirmation lasts for up to a witness window. The new master's
//   guard must outlast a renewal in that time (V7).
owner_faults::side owner_faults::draw_aimed_side(bool is_majority_behind) {
  const side rest = is_majority_behind ? side::new_master : side::both;
  if (run_.random.of_1000(250)) return rest;
  return is_majority_behind ? side::old_master : side::new_master;
}

// Makes a split brain: the old master keeps running, and does not learn that it was replaced. Each
// client reaches one side of the partition, or both.
server* owner_faults::split(replicated_set& set, std::size_t shard, real until,
                            const machine* holder) {
  static constexpr std::array words{"old", "new", "both"};
  chance& random = run_.random;
  server& before = set.master_of(shard);
  server* const heir = fail_over(set, shard);
  if (heir == nullptr) return nullptr;
  const bool is_aimed = holder != nullptr;
  const bool is_majority_behind = is_aimed && random.of_1000(500);
  std::vector<side> sides;
  for (const server& s : servers_) {
    const side any = is_aimed ? draw_aimed_side(is_majority_behind) : draw_side();
    const bool is_ahead = &s == heir || (is_aimed && set.leads_failover(s));
    sides.push_back(&s == &before ? side::old_master : is_ahead ? side::new_master : any);
    if (sides.back() == side::old_master) set.freeze(s, until);
  }
  run_.note([&] {
    std::string line = "split until " + std::to_string(until / ms) + " ms: server " +
                       std::to_string(heir->id) + " replaces " + std::to_string(before.id) +
                       "; the servers' sides:";
    for (const side one : sides) line.append(" ").append(words.at(static_cast<std::size_t>(one)));
    return line;
  });
  for (machine& m : machines_) {
    side own = &m == holder ? side::old_master : side::new_master;
    if (!is_aimed) own = static_cast<side>(random.of_1000(100) ? 2 : random.upto(1));
    run_.note([&] { return m.name + "'s side: " + words.at(static_cast<std::size_t>(own)); });
    for (path& p : m.paths) {
      if (own == side::both || sides[p.to.id] == side::both || sides[p.to.id] == own) continue;
      p.blocked_out = p.blocked_back = std::max(p.blocked_out, until);
    }
  }
  return heir;
}

}  // namespace redlock::sim
