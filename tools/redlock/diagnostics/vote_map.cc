// Groups the votes of each entry by their owner.

#include "diagnostics/vote_map.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <numeric>

#include "core/safety/lanes.h"

namespace redlock::tool {
namespace {

std::string why_no_owner(const endpoint& e, const topology_poll& s) {
  const bool is_cluster = e.topology == topology::cluster;
  if (const std::vector<witness_report> leaders = leaders_of(s); !leaders.empty()) {
    return fmt::format("Sentinel {} {}", leaders.front().at.name(), leads_failover_text);
  }
  const auto has_replied = [](const witness_report& w) { return w.error.empty(); };
  if (s.witnesses.empty() || std::ranges::any_of(s.witnesses, has_replied)) {
    return is_cluster ? "some voting slots have no master with a known address"
                      : "its master announces no usable address";
  }
  const witness_report& first = s.witnesses.front();
  return fmt::format("no {} names a master ({}: {})", is_cluster ? "seed" : "Sentinel",
                     first.at.name(), first.error);
}

voting_server server_of(const endpoint& e, std::size_t entry, const topology_poll& s,
                        const server_address& at) {
  voting_server server{
      .entry = entry, .topology = e.topology, .name = e.name(), .address = at, .listed = e};
  if (e.topology == topology::standalone) return server;
  if (const detail::announcement* const a = announcement_at(s, at)) server.announced = *a;
  if (at.host.empty()) {
    server.error = why_no_owner(e, s);
  } else if (e.topology == topology::cluster) {
    server.name = (server.announced ? server.announced->name : at).name();
  }
  return server;
}

void add_cluster(vote_map& map, const endpoint& e, std::size_t entry, const topology_poll& s) {
  const std::vector<core::hash_slot> slots = core::voting_slots(e.votes);
  std::map<std::string, server_address> owners;
  for (const server_address& at : s.table.owners) owners[at.name()] = at;
  std::map<std::string, std::size_t> index;
  for (const auto& [name, at] : owners) {
    index[name] = map.servers.size();
    map.servers.push_back(server_of(e, entry, s, at));
  }
  // Earlier entries have the same votes in every lane.
  map.lanes.resize(slots.size() / e.votes, lane(map.lanes.front()));
  for (std::size_t v = 0; v < slots.size(); ++v) {
    const std::size_t server = index[s.table.owners[v].name()];
    map.servers[server].tags.emplace_back(slots[v].tag);
    map.lanes[v / e.votes].push_back({server, slots[v].number, std::string(slots[v].tag)});
  }
}

}  // namespace

const lane& vote_map::lane_of(std::string_view resource) const {
  return lanes[lanes.size() == 1 ? 0 : core::lane_of(resource)];
}

std::optional<std::string_view> vote_map::resource_of(std::size_t server,
                                                      std::string_view name) const {
  const std::string_view tag = name.substr(0, servers[server].tag_size());
  const std::string_view resource = name.substr(tag.size());
  const auto is_it = [&](const vote& v) { return v.server == server && v.tag == tag; };
  return std::ranges::any_of(lane_of(resource), is_it) ? std::optional(resource) : std::nullopt;
}

std::vector<std::size_t> vote_map::count(const std::function<bool(std::size_t)>& test) const {
  std::vector<std::size_t> counts;
  counts.reserve(lanes.size());
  for (const lane& l : lanes) {
    counts.push_back(static_cast<std::size_t>(std::ranges::count_if(l, test, &vote::server)));
  }
  return counts;
}

std::vector<node_votes> vote_map::align(const std::vector<node_votes>& seen) const {
  std::vector<node_votes> all;
  for (const voting_server& s : servers) {
    const auto found = std::ranges::find_if(seen, [&s](const node_status& n) {
      return n.entry == s.entry && (s.topology != topology::cluster || n.node == s.name);
    });
    node_status& n = all.emplace_back(found != seen.end() ? *found : node_votes());
    if (found != seen.end()) continue;
    n.node = s.name;
    n.entry = s.entry;
    n.state = node_state::down;
    n.last_error = s.error.empty() ? "the client did not find it among the masters" : s.error;
  }
  return all;
}

vote_map map_votes(const std::vector<endpoint>& entries,
                   const std::vector<topology_poll>& polls_by_entry) {
  vote_map map{.servers = {}, .lanes = {lane()}};
  for (std::size_t entry = 0; entry < entries.size(); ++entry) {
    const endpoint& e = entries[entry];
    const topology_poll& s = polls_by_entry[entry];
    map.epochs.insert(map.epochs.end(), s.table.epochs.begin(), s.table.epochs.end());
    map.is_disputed = map.is_disputed || s.table.is_disputed;
    std::vector<std::string>& leaders = map.leaders.emplace_back();
    for (const witness_report& w : leaders_of(s)) leaders.push_back(w.at.name());
    if (e.topology == topology::cluster) {
      add_cluster(map, e, entry, s);
      continue;
    }
    for (lane& l : map.lanes) l.push_back({.server = map.servers.size()});
    const bool has_owner = !s.table.owners.empty();
    map.servers.push_back(server_of(e, entry, s, has_owner ? s.table.owners[0] : server_address()));
  }
  return map;
}

std::size_t votes_within_reach(const options& o, const std::vector<node_status>& all) {
  std::vector<std::size_t> lost(o.nodes.size());
  for (const node_status& n : all) {
    if (n.state == node_state::up || n.state == node_state::connecting) continue;
    lost[n.entry] = std::min(lost[n.entry] + 1, votes_of(o.nodes[n.entry]));
  }
  return node_count(o) - std::reduce(lost.begin(), lost.end());
}

std::vector<std::size_t> votes_by_lane(const std::vector<node_votes>& all) {
  std::vector<std::size_t> counts(1);
  for (const node_votes& n : all) {
    counts.resize(std::max(counts.size(), n.by_lane.size()));
    for (std::size_t l = 0; l < n.by_lane.size(); ++l) counts[l] += n.by_lane[l];
  }
  return counts;
}

std::vector<std::size_t> lanes_below(const std::vector<std::size_t>& counts, std::size_t needed) {
  std::vector<std::size_t> found;
  for (std::size_t l = 0; l < counts.size(); ++l) {
    if (counts[l] < needed) found.push_back(l);
  }
  return found;
}

std::string lanes_text(const std::vector<std::size_t>& lanes) {
  return fmt::format("{} {}", lanes.size() == 1 ? "lane" : "lanes", fmt::join(lanes, ", "));
}

}  // namespace redlock::tool
