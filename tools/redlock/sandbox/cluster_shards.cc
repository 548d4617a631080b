// Forms a cluster with evenly divided slots, and waits until a failover would work.

#include <fmt/format.h>

#include <algorithm>

#include "core/safety/lanes.h"
#include "diagnostics/each_node.h"
#include "sandbox/deployments.h"

namespace redlock::tool {
namespace {

using server_list = std::vector<const server*>;

constexpr std::size_t slot_count = 16'384;
constexpr std::size_t cluster_votes = 3;
constexpr std::size_t seeds_max = 3;

std::size_t first_slot(std::size_t shard, std::size_t shards) {
  return (2 * shard * slot_count + shards) / (2 * shards);
}

std::uint64_t epoch_of(std::size_t node) { return node + 1; }

server_list start_cluster_nodes(server_set& servers, std::size_t shards) {
  server_role role{.name = "master",
                   .settings = fmt::format("{}"
                                           "cluster-enabled yes\n"
                                           "cluster-node-timeout {}\n"
                                           "cluster-require-full-coverage no\n"
                                           "cluster-replica-validity-factor 0\n",
                                           prompt_sync, failure_timeout_ms),
                   .has_bus = true};
  std::vector<server_role> roles(shards, role);
  role.name = "replica";
  roles.resize(2 * shards, role);
  return servers.start(roles);
}

// Nodes with equal epochs would settle on new ones some time after they meet, which would void the
// markers. All pairs meet directly, because gossip takes seconds.
void join_cluster(server_set& servers, const server_list& nodes, std::size_t shards) {
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    servers.await_success(*nodes[i], {"CLUSTER", "SET-CONFIG-EPOCH", std::to_string(epoch_of(i))});
    if (i >= shards) continue;
    servers.await_success(*nodes[i],
                          {"CLUSTER", "ADDSLOTSRANGE", std::to_string(first_slot(i, shards)),
                           std::to_string(first_slot(i + 1, shards) - 1)});
  }
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    for (std::size_t j = 0; j < i; ++j) {
      servers.await_success(*nodes[i],
                            {"CLUSTER", "MEET", "127.0.0.1", std::to_string(nodes[j]->port()),
                             std::to_string(nodes[j]->bus_port())});
    }
  }
}

// A master votes only for a replica that it knows as one.
bool knows_cluster(const server& node, const std::vector<std::string>& master_ids) {
  const auto has_replica = [&node](const std::string& id) {
    return !node.ask({"CLUSTER", "REPLICAS", id}).items.empty();
  };
  auto info = fields_of(node.ask({"CLUSTER", "INFO"}));
  return info["cluster_state"] == "ok" && info["cluster_slots_ok"] == std::to_string(slot_count) &&
         std::ranges::all_of(master_ids, has_replica);
}

std::vector<std::string> tags_of_shard(std::size_t shard, std::size_t shards) {
  std::vector<std::string> tags;
  for (const core::hash_slot& slot : core::voting_slots(cluster_votes)) {
    if (slot.number >= first_slot(shard, shards) && slot.number < first_slot(shard + 1, shards)) {
      tags.emplace_back(slot.tag);
    }
  }
  return tags;
}

}  // namespace

std::string start_cluster(server_set& servers, unsigned shards) {
  const server_list nodes = start_cluster_nodes(servers, shards);
  join_cluster(servers, nodes, shards);
  std::vector<std::string> ids(shards);
  for (std::size_t i = 0; i < shards; ++i) {
    servers.await(*nodes[i], "tell its ID", [&] {
      ids[i] = nodes[i]->ask({"CLUSTER", "MYID"}).text;
      return true;
    });
    servers.await_success(*nodes[shards + i], {"CLUSTER", "REPLICATE", ids[i]});
  }
  for (const server* node : nodes) {
    servers.await(*node, "join the cluster", [&] { return knows_cluster(*node, ids); });
  }
  for (std::size_t i = 0; i < shards; ++i) {
    servers.await_replication(*nodes[shards + i]);
    write_old_markers(servers, *nodes[i], epoch_of(i), tags_of_shard(i, shards));
  }
  std::string uri = "redis+cluster://" + nodes[0]->address() + "?";
  for (std::size_t i = 1; i < std::min(nodes.size(), seeds_max); ++i) {
    uri += "addr=" + nodes[i]->address() + "&";
  }
  return uri + fmt::format("votes={}", cluster_votes);
}

}  // namespace redlock::tool
