// vote_map: which server gives each vote of a node list. No I/O.
//
// A standalone node or a Sentinel group has one vote on every resource. In a cluster, the voting
// masters depend on the resource's lane, so each lane has a quorum of its own.

#ifndef REDLOCK_TOOLS_VOTE_MAP_H
#define REDLOCK_TOOLS_VOTE_MAP_H

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/node_votes.h"
#include "diagnostics/topology_poll.h"

namespace redlock::tool {

using detail::node_votes;

// How many nodes the entry counts as.
[[nodiscard]] inline std::size_t votes_of(const endpoint& e) noexcept {
  return e.topology == topology::cluster ? e.votes : 1;
}

[[nodiscard]] inline std::size_t node_count(const options& o) noexcept {
  std::size_t count = 0;
  for (const endpoint& e : o.nodes) count += votes_of(e);
  return count;
}

[[nodiscard]] inline std::size_t quorum_of(const options& o) noexcept {
  return o.quorum != 0 ? o.quorum : node_count(o) / 2 + 1;
}

// A server with votes. The votes of an entry that have no known owner share one, which has `error`.
struct voting_server {
  std::size_t entry = 0;
  redlock::topology topology = redlock::topology::standalone;
  std::string name;             // as node_status::node
  server_address address = {};  // as announced; the host is empty for a standalone node
  std::string error = {};
  std::vector<std::string> tags = {};  // of its voting slots, in a cluster
  endpoint listed = {};                // its entry in the node list
  std::optional<detail::announcement> announced = {};

  [[nodiscard]] std::size_t tag_size() const noexcept { return tags.empty() ? 0 : tags[0].size(); }
};

struct vote {
  std::size_t server = 0;  // an index into vote_map::servers
  std::uint16_t slot = 0;
  std::string tag = {};  // empty outside a cluster
};
using lane = std::vector<vote>;

struct vote_map {
  std::vector<voting_server> servers;      // by entry, then by name
  std::vector<lane> lanes;                 // only one, unless the list has a cluster
  std::vector<std::uint64_t> epochs = {};  // of all votes of Sentinel groups and clusters
  // By entry: the Sentinels that lead a failover, and so name no master.
  std::vector<std::vector<std::string>> leaders = {};
  bool is_disputed = false;  // the listed addresses of an entry lead to two clusters

  [[nodiscard]] const lane& lane_of(std::string_view resource) const;

  // The resource that a key on this server votes on. `name` is what follows the key prefix. Empty
  // if its tag is not one that this server has in the resource's lane.
  [[nodiscard]] std::optional<std::string_view> resource_of(std::size_t server,
                                                            std::string_view name) const;

  // For each lane, the number of its votes whose server passes the test.
  [[nodiscard]] std::vector<std::size_t> count(const std::function<bool(std::size_t)>& test) const;

  // The status of each of `servers`, taken from a client. A server that the client
  // does not list is down.
  [[nodiscard]] std::vector<node_votes> align(const std::vector<node_votes>& seen) const;
};

// REQUIRES: `entries` is a valid node list, with one poll for each.
[[nodiscard]] vote_map map_votes(const std::vector<endpoint>& entries,
                                 const std::vector<topology_poll>& polls_by_entry);

// The votes on one resource whose servers are up or connecting. Without a map, each other master of
// a cluster is taken to cost one vote.
[[nodiscard]] std::size_t votes_within_reach(const options& o, const std::vector<node_status>& all);

// For each lane, the votes that these servers can give, as the library has counted them.
[[nodiscard]] std::vector<std::size_t> votes_by_lane(const std::vector<node_votes>& all);

// The indexes of the counts that are below `needed`.
[[nodiscard]] std::vector<std::size_t> lanes_below(const std::vector<std::size_t>& counts,
                                                   std::size_t needed);

// "lane 3", or "lanes 3, 7".
[[nodiscard]] std::string lanes_text(const std::vector<std::size_t>& lanes);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_VOTE_MAP_H
