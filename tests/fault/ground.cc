#include "ground.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

namespace redlock::fault {
namespace {

constexpr std::uint64_t seeds_per_client = 10'000;  // one for each time that it is started

// A client that polls the witnesses only once may see them differently from one that has watched
// them for long. Each half of the clients has both kinds.
constexpr std::array<std::int64_t, 4> rounds_per_manager{40, 1, 0, 40};

std::vector<live::server_options> servers(const live::authority& signs) {
  std::vector<live::server_options> all;
  for (std::size_t i = 0; i < nodes_count; ++i) {
    all.push_back(stepped({.arguments = {"--lua-time-limit", "20"},
                           .password = {},
                           .keeps_data = i >= durable_from}));
  }
  for (const std::size_t i : secure) {
    all[i].certificate = signs.issue("node", "IP:127.0.0.1");
    all[i].authority = signs.file();
    all[i].clock_shim = REDLOCK_FAULT_TLS_SERVER_SHIM;  // adds accept_shim.cc
  }
  return all;
}

void start_masters(ground& where) {
  live::masters& all = where.masters.emplace(servers(where.signs));
  for (live::redis_server& one : all) where.nodes.push_back(&one);
  for (std::size_t i = durable_from; i < nodes_count; ++i) all[i].fill();
  for (std::size_t i = 0; i < groups_count; ++i) {
    for (live::proxy& one : where.proxies.emplace_back(all)) where.paths.push_back(&one);
  }
}

void add_member(ground& where, live::member& one) {
  where.members.push_back(&one);
  where.nodes.push_back(&*one);
  where.paths.push_back(&one.path());
}

void start_sentinel_groups(ground& where) {
  for (int i = 0; i < 3; ++i) {
    live::sentinel_group& group =
        where.sentinel_groups.emplace_back(live::sentinel_group_options{.is_proxied = true});
    group.skip_guard();
    for (live::member& one : group.servers()) add_member(where, one);
    for (live::member& one : group.sentinels()) add_member(where, one);
  }
  for (const live::sentinel_group& group : where.sentinel_groups) group.await_discovery();
}

void start_cluster(ground& where) {
  live::cluster& all =
      where.cluster.emplace(live::cluster_options{.replicas = 1, .is_proxied = true});
  all.skip_guard();
  for (live::member& one : all) add_member(where, one);
}

std::vector<std::string> uris_for(ground& where, std::size_t client_group) {
  if (where.cluster) return {where.cluster->uri()};
  std::vector<std::string> uris;
  for (const live::sentinel_group& group : where.sentinel_groups) uris.push_back(group.uri());
  for (std::size_t n = 0; where.masters && n < nodes_count; ++n) {
    const bool is_secure = std::ranges::count(secure, n) > 0;
    uris.push_back((is_secure ? "rediss://" : "redis://") + where.proxies[client_group][n].name() +
                   (n < durable_from ? "" : "?durable=1"));
  }
  return uris;
}

}  // namespace

ground::ground(client_plan plan, std::size_t clients_count, topology of) : kind(of) {
  if (kind == topology::standalone) {
    start_masters(*this);
  } else {
    kind == topology::cluster ? start_cluster(*this) : start_sentinel_groups(*this);
    std::ranges::generate(client_hosts, live::new_host);
  }
  past.resize(nodes.size());
  blocked.resize(paths.size());
  const std::uint64_t seed = plan.seed;
  for (std::size_t i = 0; i < clients_count; ++i) {
    plan.uris = uris_for(*this, i % groups_count);
    plan.host = client_hosts.at(i % groups_count);
    plan.rounds_per_manager = rounds_per_manager.at(i / groups_count % rounds_per_manager.size());
    plan.seed = (seed * clients_count + i) * seeds_per_client;
    clients.add(plan);
  }
}

void ground::block(std::size_t place, std::set<live::loopback_host> blocks::*cause,
                   std::set<live::loopback_host> hosts) {
  blocks& now = blocked[place];
  now.*cause = std::move(hosts);
  std::set<live::loopback_host> all = now.by_cut;
  all.insert(now.by_split.begin(), now.by_split.end());
  if (members.empty()) return path(place).block(std::move(all));
  members[place]->block(all);
}

}  // namespace redlock::fault
