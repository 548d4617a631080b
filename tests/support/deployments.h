// Deployments that the tests of one process share, since a cluster takes 2 s to start. They grant
// locks at once. A test must leave their masters and markers as it found them.

#ifndef REDLOCK_SUPPORT_DEPLOYMENTS_H
#define REDLOCK_SUPPORT_DEPLOYMENTS_H

#include <string>
#include <utility>
#include <vector>

#include "cluster.h"
#include "live.h"
#include "sentinel_group.h"

namespace redlock::live {

template <class Deployment>
struct without_guard : Deployment {
  without_guard() { this->skip_guard(); }
};

inline cluster& shared_cluster() {
  static without_guard<cluster> nodes;
  return nodes;
}

inline sentinel_group& shared_group() {
  static without_guard<sentinel_group> group;
  return group;
}

// With timeouts that no loaded machine exceeds by chance. The guards are on.
[[nodiscard]] inline options options_for(std::vector<endpoint> nodes) {
  options o;
  o.nodes = std::move(nodes);
  o.node_timeout = 2s;
  o.connect_timeout = 10s;
  o.hung_timeout = 10s;
  return o;
}

[[nodiscard]] inline bool all_vote(const std::vector<node_status>& nodes) {
  return std::ranges::all_of(nodes, [](const node_status& n) {
    return n.state == node_state::up && n.no_vote == no_vote_reason::none;
  });
}

// Sorted.
[[nodiscard]] inline std::vector<std::string> keys_on(const redis_server& server,
                                                      const std::string& pattern) {
  std::vector<std::string> keys;
  for (reply& key : server.require({"KEYS", pattern}).items) keys.push_back(std::move(key.text));
  std::ranges::sort(keys);
  return keys;
}

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_DEPLOYMENTS_H
