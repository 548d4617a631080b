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

// Makes a split brain: the old master keeps running, and does not learn that it was replaced. Each
// client reaches one side of the partition, or both.
server* owner_faults::split(replicated_set& set, std::size_t shard, real until) {
  enum class side : std::uint8_t { old_master, new_master, both };
  static constexpr std::array words{"old", "new", "both"};
  chance& random = run_.random;
  server& before = set.master_of(shard);
  server* const heir = fail_over(set, shard);
  if (heir == nullptr) return nullptr;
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
                       "; the servers' sides:";
    for (const side one : sides) line.append(" ").append(words.at(static_cast<std::size_t>(one)));
    return line;
  });
  for (machine& m : machines_) {
    const auto own = static_cast<side>(random.of_1000(100) ? 2 : random.upto(1));
    run_.note([&] { return m.name + "'s side: " + words.at(static_cast<std::size_t>(own)); });
    for (path& p : m.paths) {
      if (own == side::both || sides[p.to.id] == side::both || sides[p.to.id] == own) continue;
      p.blocked_out = p.blocked_back = std::max(p.blocked_out, until);
    }
  }
  return heir;
}

}  // namespace redlock::sim
