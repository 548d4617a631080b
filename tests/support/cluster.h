// cluster: a Redis Cluster of the test's own.

#ifndef REDLOCK_SUPPORT_CLUSTER_H
#define REDLOCK_SUPPORT_CLUSTER_H

#include <chrono>
#include <cstddef>
#include <deque>
#include <string>
#include <vector>

#include "member.h"

namespace redlock::live {

struct cluster_options {
  std::size_t shards = 3;
  std::size_t replicas = 0;                        // of each shard
  std::chrono::milliseconds node_timeout{30'000};  // by default, load causes no failover
  server_options each = {};
  bool is_proxied = false;  // see member
};

// The shards have equal, contiguous ranges and distinct epochs. From construction on, which takes
// at least 2 s, all nodes know each other and each replica's master, and accept commands. All
// members throw std::runtime_error if the servers do not reach the state in time.
//
// Thread safety: as of redis_server.
class cluster {
 public:
  static constexpr std::size_t slots = 16'384;

  explicit cluster(cluster_options o = {});

  // The first masters come first. Replica r of shard s is at (r + 1) * shards + s.
  member& operator[](std::size_t i) { return nodes_[i]; }
  [[nodiscard]] std::size_t size() const noexcept { return nodes_.size(); }
  auto begin() { return nodes_.begin(); }
  auto end() { return nodes_.end(); }

  // With the password, and with TLS if the servers have a certificate. The default seeds are the
  // first masters.
  [[nodiscard]] std::string uri(int votes = 3) const;
  [[nodiscard]] std::string uri(int votes, const std::vector<std::string>& seeds) const;

  // Ends the wait of a new deployment, for either number of votes: see backdate_markers().
  void skip_guard();

  // Adds a master without slots.
  member& add_node();

  // The running nodes in that role, with or without slots.
  [[nodiscard]] std::vector<member*> masters();

 private:
  member& start_node();
  void introduce(std::size_t newcomer);
  void await_agreement(std::size_t replicas) const;

  cluster_options options_;
  std::deque<member> nodes_;
};

[[nodiscard]] inline std::string cluster_id(const member& node) {
  return node->require({"CLUSTER", "MYID"}).text;
}

// True if the node accepts commands for its slots.
[[nodiscard]] inline bool is_cluster_ok(const member& node) {
  return node->require({"CLUSTER", "INFO"}).text.find("cluster_state:ok") != std::string::npos;
}

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_CLUSTER_H
