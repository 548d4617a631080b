#include "cluster.h"

#include <algorithm>
#include <sstream>
#include <stdexcept>
#include <string_view>
#include <thread>
#include <utility>

#include "eventually.h"
#include "markers.h"

namespace redlock::live {
namespace {

constexpr std::size_t cluster_votes = 96;  // three slots in each of 32 lanes

std::size_t occurrences(std::string_view text, std::string_view word) {
  std::size_t count = 0;
  for (std::size_t at = text.find(word); at != text.npos; at = text.find(word, at + 1)) ++count;
  return count;
}

// Counts the replicas in a reply of CLUSTER NODES whose master the node knows. A handshake tells a
// node only that its peer is a replica. Until a later ping names the master, the node denies that
// replica its vote, and the replica holds no other election for four node timeouts.
std::size_t attached_replicas(const std::string& view) {
  std::size_t count = 0;
  std::istringstream lines(view);
  for (std::string line; std::getline(lines, line);) {
    std::string skipped;
    std::string master;
    std::istringstream(line) >> skipped >> skipped >> skipped >> master;
    if (master != "-") ++count;
  }
  return count;
}

}  // namespace

cluster::cluster(cluster_options o) : options_(std::move(o)) {
  const std::size_t shards = options_.shards;
  options_.each.arguments.insert(
      options_.each.arguments.end(),
      {"--cluster-node-timeout", std::to_string(options_.node_timeout.count())});
  for (std::size_t i = 0; i < shards * (options_.replicas + 1); ++i) {
    const member& node = start_node();
    // Equal epochs would be raised at some later time, which makes the markers outdated.
    node->require({"CLUSTER", "SET-CONFIG-EPOCH", std::to_string(i + 1)});
    if (i >= shards) continue;
    node->require({"CLUSTER", "ADDSLOTSRANGE", std::to_string(slots * i / shards),
                   std::to_string(slots * (i + 1) / shards - 1)});
  }
  for (std::size_t i = 0; i < size(); ++i) introduce(i);
  for (std::size_t i = shards; i < size(); ++i) {
    const std::string master = cluster_id(nodes_[i % shards]);
    if (!eventually([&] {
          return !nodes_[i]->command({"CLUSTER", "REPLICATE", master}).failed();
        })) {
      throw std::runtime_error("a replica does not meet its master");
    }
  }
  // The first replica changes its master's replication ID.
  for (std::size_t i = shards; i < size(); ++i) {
    if (!eventually([&] { return nodes_[i].is_synced_replica(); })) {
      throw std::runtime_error("a replica does not sync");
    }
  }
  await_agreement(shards * options_.replicas);
}

member& cluster::start_node() {
  return nodes_.emplace_back(member_kind::cluster_node, options_.each, options_.is_proxied);
}

// To every earlier node, since gossip would take seconds.
void cluster::introduce(std::size_t newcomer) {
  for (std::size_t i = 0; i < newcomer; ++i) {
    if (!nodes_[i]->answers()) continue;
    nodes_[newcomer]->require({"CLUSTER", "MEET", "127.0.0.1", std::to_string(nodes_[i].port()),
                               std::to_string(nodes_[i].bus_port())});
  }
}

void cluster::await_agreement(std::size_t replicas) const {
  for (const member& node : nodes_) {
    std::string view;
    const auto agrees = [&] {
      std::this_thread::sleep_for(std::chrono::milliseconds{10});  // the servers need the CPU
      view = node->require({"CLUSTER", "NODES"}).text;
      const std::string state = node->require({"CLUSTER", "INFO"}).text;
      return occurrences(view, " connected") == size() && occurrences(view, "handshake") == 0 &&
             attached_replicas(view) == replicas && occurrences(state, "state:ok") == 1 &&
             occurrences(state, "slots_ok:" + std::to_string(slots)) == 1;
    };
    if (!eventually(agrees, 2 * patience)) {
      throw std::runtime_error("the cluster does not form:\n" + view);
    }
  }
}

member& cluster::add_node() {
  const std::size_t replicas = size() - masters().size();
  member& node = start_node();
  introduce(size() - 1);
  await_agreement(replicas);
  return node;
}

std::vector<member*> cluster::masters() {
  std::vector<member*> found;
  for (member& node : nodes_) {
    if (node.is_master()) found.push_back(&node);
  }
  return found;
}

std::string cluster::uri(int votes) const {
  std::vector<std::string> seeds;
  seeds.reserve(options_.shards);
  for (std::size_t i = 0; i < options_.shards; ++i) seeds.push_back(nodes_[i].address());
  return uri(votes, seeds);
}

std::string cluster::uri(int votes, const std::vector<std::string>& seeds) const {
  const server_options& each = options_.each;
  std::string text = each.certificate.empty() ? "redis+cluster://" : "rediss+cluster://";
  if (!each.password.empty()) text += ":" + each.password + "@";
  text += seeds.front() + "?votes=" + std::to_string(votes);
  for (std::size_t i = 1; i < seeds.size(); ++i) text += "&addr=" + seeds[i];
  return text;
}

void cluster::skip_guard() {
  backdate_markers(uri(), {.ca_file = options_.each.authority}, masters(), cluster_votes);
}

}  // namespace redlock::live
