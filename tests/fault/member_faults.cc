// The faults of Sentinel groups and clusters: changes of a vote's master, and partitions.

#include <algorithm>
#include <chrono>
#include <memory>
#include <stdexcept>
#include <utility>

#include "faults.h"
#include "migration.h"
#include "settled.h"
#include "support/eventually.h"

namespace redlock::fault {
namespace {

// The promise needs masters to change one at a time. This also lets the wait of V7 end.
constexpr std::chrono::seconds between_changes{6};

fault_kind master_restart(ground& where) {
  return {"master restarted empty",
          target::node,
          4,
          300,
          [&where](std::size_t i) {
            where.node(i).kill();
            return [&where, i] { where.node(i).start(); };
          },
          [&where](std::size_t i) { return where.members[i]->is_master(); }};
}

// A Sentinel and a cluster node keep their configuration files. The replica of a Sentinel group
// comes back as an empty master, until the Sentinels correct it.
fault_kind other_restart(ground& where) {
  return {"replica or Sentinel restarted",
          target::node,
          1,
          300,
          [&where](std::size_t i) {
            where.node(i).kill();
            return [&where, i] { where.node(i).start(); };
          },
          [&where](std::size_t i) { return !where.members[i]->is_master(); }};
}

// In both kinds of failover, the old master accepts writes until it learns of the new one.
fault_kind sentinel_failover(ground& where) {
  return {"failover requested",
          target::node,
          4,
          0,
          [&where](std::size_t i) {
            where.node(i).command({"SENTINEL", "FAILOVER", live::sentinel_group::name});
            return [] {};
          },
          [&where](std::size_t i) {
            return !where.node(i).command({"SENTINEL", "MYID"}).failed();
          },
          /*needs_calm=*/false,
          [&where](std::size_t i) { return is_settled(where, i); }};
}

// Several of them may then lead at once, even under one epoch.
fault_kind failover_by_all_sentinels(ground& where, random& chance) {
  return {.name = "failover requested of all Sentinels",
          .target = target::node,
          .weight = 2,
          .longest_ms = 0,
          .strike = [&where, &chance](std::size_t /*place*/) {
            live::sentinel_group& group =
                where.sentinel_groups[chance.index(where.sentinel_groups.size())];
            for (const live::member& one : group.sentinels()) {
              if (one->answers())
                one->command({"SENTINEL", "FAILOVER", live::sentinel_group::name});
            }
            return [] {};
          }};
}

fault_kind cluster_failover(ground& where) {
  return {"failover requested",
          target::node,
          8,
          0,
          [&where](std::size_t i) {
            where.node(i).command({"CLUSTER", "FAILOVER", "FORCE"});
            return [] {};
          },
          [&where](std::size_t i) { return where.members[i]->is_synced_replica(); },
          /*needs_calm=*/false,
          [&where](std::size_t i) { return is_settled(where, i); }};
}

void fail_over_from(ground& where, const live::member& master) {
  if (!where.cluster) {
    const live::member& leader = group_of(where, master).sentinels().front();
    leader->command({"SENTINEL", "FAILOVER", live::sentinel_group::name});
    return;
  }
  for (const live::member& one : *where.cluster) {
    if (!one->answers()) continue;
    if (one->info("replication", "master_port") != std::to_string(master.port())) continue;
    one->command({"CLUSTER", "FAILOVER", "FORCE"});
  }
}

// The old master continues in that role, and executes what clients have sent meanwhile.
fault_kind paused_master_failover(ground& where) {
  return {.name = "failover of a paused master",
          .target = target::node,
          .weight = 6,
          .longest_ms = 5000,
          .strike =
              [&where](std::size_t i) {
                where.node(i).stop();
                fail_over_from(where, *where.members[i]);
                return [&where, i] { where.node(i).cont(); };
              },
          .possible = [&where](std::size_t i) { return where.members[i]->is_master(); },
          .needs_calm = true,
          .keeps_conditions = [&where](std::size_t i) { return is_settled(where, i); },
          .shortest_ms = 1000};
}

// The source keeps some slots, so the list of masters stays the same.
void move_some_slots(live::cluster& nodes, random& chance) {
  const auto has_recovered = [&] {
    return std::ranges::all_of(nodes, live::is_cluster_ok) && is_settled(nodes);
  };
  if (!live::eventually(has_recovered)) {
    throw std::runtime_error("the cluster does not recover");
  }
  const std::vector<live::member*> masters = nodes.masters();
  const std::size_t from = chance.index(masters.size());
  std::vector<long long> slots = voting_slots_of(*masters[from]);
  slots.resize(slots.size() / 4);
  if (slots.empty()) return;
  migration(nodes, *masters[from], *masters[(from + 1) % masters.size()], std::move(slots)).run();
}

fault_kind slot_migration(live::cluster& nodes, random& chance) {
  return {.name = "slots moved",
          .target = target::node,
          .weight = 3,
          .longest_ms = 0,
          .strike =
              [&nodes, &chance](std::size_t /*place*/) {
                move_some_slots(nodes, chance);
                return [] {};
              },
          .needs_calm = true};
}

void space_out(std::vector<fault_kind>& changes) {
  const auto next = std::make_shared<clock::time_point>();
  for (fault_kind& kind : changes) {
    kind.possible = [next, possible = std::move(kind.possible)](std::size_t i) {
      return clock::now() >= *next && (!possible || possible(i));
    };
    kind.strike = [next, strike = std::move(kind.strike)](std::size_t i) {
      std::function<void()> heal = strike(i);
      *next = clock::now() + between_changes;
      return heal;
    };
  }
}

}  // namespace

std::vector<fault_kind> member_faults(ground& where, const client_plan& plan, random& chance) {
  std::vector<fault_kind> all = restart_faults(where, plan);
  all.insert(all.end(), {master_restart(where), paused_master_failover(where)});
  if (where.cluster) {
    all.push_back(slot_migration(*where.cluster, chance));
    all.push_back(cluster_failover(where));
  } else {
    all.push_back(sentinel_failover(where));
    all.push_back(failover_by_all_sentinels(where, chance));
  }
  space_out(all);
  all.push_back(other_restart(where));
  all.push_back(
      {"cut off from half the clients", target::path, 4, 5000, [&where, &chance](std::size_t i) {
         const live::loopback_host host = where.client_hosts.at(chance.index(groups_count));
         where.block(i, &ground::blocks::by_cut, {host});
         return [&where, i] { where.block(i, &ground::blocks::by_cut, {}); };
       }});
  return all;
}

}  // namespace redlock::fault
