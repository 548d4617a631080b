// topology_poll: what the witnesses of each Sentinel group and cluster of a node list say.

#ifndef REDLOCK_TOOLS_TOPOLOGY_POLL_H
#define REDLOCK_TOOLS_TOPOLOGY_POLL_H

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <vector>

#include "api/deployment_format.h"

namespace redlock::tool {

// A Sentinel, or a seed or master of a cluster.
struct witness_report {
  server_address at;
  std::string error = {};                // why its reply does not count
  detail::node_trouble cause{};          // of that error
  std::vector<std::string> denied = {};  // what ACL SETUSER has to give: "+cluster|nodes"
  std::string sentinel_id = {};
  std::size_t sentinels_known = 0;  // by this Sentinel, including itself
  bool denies_peers = false;        // it refuses SENTINEL SENTINELS
  bool denies_name = false;         // this Sentinel refuses CLIENT SETNAME
  bool leads_failover = false;      // so this Sentinel names no master (V15)
  bool is_lagging = false;          // it answers, but does not show the latest masters
  bool is_migrating = false;        // this cluster node is giving or taking a slot
};

// Empty for a standalone node.
struct topology_poll {
  std::vector<witness_report> witnesses;  // the listed addresses first
  detail::owner_table table;
  std::vector<witness_report> discovered = {};  // Sentinels at addresses that are not listed
  // True if a Sentinel has listed its master's replicas, and could promote none of them.
  bool has_no_successor = false;
};

// How the witnesses announce the server that is reached at `at`; null if they do not.
[[nodiscard]] inline const detail::announcement* announcement_at(const topology_poll& s,
                                                                 const server_address& at) {
  for (const auto* const some : {&s.table.announced, &s.table.replicas}) {
    for (const detail::announcement& a : *some) {
      if (!at.host.empty() && a.addresses.front() == at) return &a;
    }
  }
  return nullptr;
}

// The first address of the entry, and its `addr` parameters.
[[nodiscard]] inline std::vector<server_address> listed_addresses(const endpoint& e) {
  std::vector<server_address> all{{e.host, e.port}};
  all.insert(all.end(), e.more_addresses.begin(), e.more_addresses.end());
  return all;
}

// Each includes the one before it.
enum class poll_scope : std::uint8_t {
  witnesses,
  replicas,  // one Sentinel of a group is asked for them; a cluster always names them
  all_nodes  // a cluster's nodes without slots are polled too, since they can become witnesses
};

// One for each entry of the node list. Polls each witness once, and writes nothing. Throws
// lock_error(invalid_argument).
[[nodiscard]] std::vector<topology_poll> poll_entries(const options& o,
                                                      poll_scope scope = poll_scope::witnesses);

// The Sentinels that lead a failover, whether they are listed or not.
[[nodiscard]] inline std::vector<witness_report> leaders_of(const topology_poll& s) {
  std::vector<witness_report> leaders;
  for (const auto* const some : {&s.witnesses, &s.discovered}) {
    std::ranges::copy_if(*some, std::back_inserter(leaders), &witness_report::leads_failover);
  }
  return leaders;
}

inline constexpr const char* leads_failover_text =
    "leads a failover, and names no master until that is over";

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_TOPOLOGY_POLL_H
