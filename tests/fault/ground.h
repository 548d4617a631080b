// ground: what a storm rages over. Servers, paths to them, and clients.

#ifndef REDLOCK_FAULT_GROUND_H
#define REDLOCK_FAULT_GROUND_H

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <vector>

#include "client_plan.h"
#include "crowd.h"
#include "redlock/clock.h"
#include "stepped.h"
#include "support/authority.h"
#include "support/cluster.h"
#include "support/masters.h"
#include "support/paths.h"
#include "support/sentinel_group.h"

namespace redlock::fault {

// These describe the standalone topology.
inline constexpr std::size_t nodes_count = 5;
inline constexpr std::size_t durable_from = 3;  // nodes from this one on keep their data
inline constexpr std::array<std::size_t, 2> secure = {0, durable_from};  // these speak TLS
inline constexpr std::size_t groups_count = 2;  // of clients; each has paths of its own

// Clients go to the nodes through proxies, so that one group may be cut off from a node that the
// other one sees. Thread safety: one thread, which must outlive it.
struct ground {
  // The other topologies are three Sentinel groups, or a cluster of three shards. Each master has
  // one replica.
  ground(client_plan plan, std::size_t clients_count, topology of = topology::standalone);

  live::redis_server& node(std::size_t place) { return *nodes[place]; }
  live::proxy& path(std::size_t place) { return *paths[place]; }

  // The hosts that a path refuses, by cause, so that the end of one fault does not end another.
  struct blocks {
    std::set<live::loopback_host> by_cut, by_split;
  };
  void block(std::size_t place, std::set<live::loopback_host> blocks::*cause,
             std::set<live::loopback_host> hosts);

  const topology kind;
  live::authority signs;
  std::optional<live::masters> masters;
  std::deque<live::paths> proxies;  // of the standalone masters, by group of clients
  std::deque<live::sentinel_group> sentinel_groups;
  std::optional<live::cluster> cluster;

  std::vector<live::redis_server*> nodes;  // includes replicas and Sentinels
  std::vector<live::member*> members;      // the same servers, unless they are standalone
  std::vector<live::proxy*> paths;
  std::vector<blocks> blocked;  // by path
  std::array<live::loopback_host, groups_count> client_hosts{1, 1};
  crowd clients;

  // What the bench itself did to a node, for those who judge what they see there.
  struct history {
    std::chrono::milliseconds set_back{0};  // its clock, in all: keys live longer by that
    clock::time_point emptied{};            // when last
  };
  std::vector<history> past;
};

}  // namespace redlock::fault

#endif  // REDLOCK_FAULT_GROUND_H
