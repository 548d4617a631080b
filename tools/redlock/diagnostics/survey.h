// survey: what the witnesses of each Sentinel group and cluster of a node list say.

#ifndef REDLOCK_TOOLS_SURVEY_H
#define REDLOCK_TOOLS_SURVEY_H

#include <algorithm>
#include <string>
#include <vector>

#include "redlock/detail/deployment_format.h"

namespace redlock::tool {

// A Sentinel, or a seed or master of a cluster.
struct witness_report {
  server_address at;
  std::string error = {};                // why its reply does not count
  std::vector<std::string> denied = {};  // what ACL SETUSER has to give: "+cluster|nodes"
  std::string sentinel_id = {};
  std::size_t sentinels_known = 0;  // by this Sentinel, including itself
  bool denies_peers = false;        // it refuses SENTINEL SENTINELS
};

// Empty for a standalone node.
struct survey {
  std::vector<witness_report> witnesses;  // the listed addresses first
  detail::owner_table table;
  std::vector<witness_report> discovered = {};  // Sentinels at addresses that are not listed
};

// How the witnesses announce the server that is reached at `at`; null if they do not.
[[nodiscard]] inline const detail::announcement* announcement_at(const survey& s,
                                                                 const server_address& at) {
  const auto found = std::ranges::find_if(s.table.announced, [&at](const detail::announcement& a) {
    return a.addresses.front() == at;
  });
  return found != s.table.announced.end() && !at.host.empty() ? &*found : nullptr;
}

// The first address of the entry, and its `addr` parameters.
[[nodiscard]] inline std::vector<server_address> listed_addresses(const endpoint& e) {
  std::vector<server_address> all{{e.host, e.port}};
  all.insert(all.end(), e.more_addresses.begin(), e.more_addresses.end());
  return all;
}

// One for each entry of the node list. Polls each witness once, and writes nothing. Throws
// lock_error(invalid_argument). A Sentinel is asked for its replicas only with `finds_replicas`.
[[nodiscard]] std::vector<survey> survey_entries(const options& o, bool finds_replicas = false);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_SURVEY_H
