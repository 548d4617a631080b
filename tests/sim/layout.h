// layout: the servers of a world, and the nodes that they serve. The profile's topology decides
// whether a node is a standalone master, a Sentinel group or a hash slot.

#ifndef REDLOCK_TESTS_SIM_LAYOUT_H
#define REDLOCK_TESTS_SIM_LAYOUT_H

#include <deque>
#include <vector>

#include "sim/owners/replicated_set.h"

namespace redlock::sim {

// The simulator's code calls a node of the world a `vote`, to distinguish it from a position in one
// client's node list. Each node has a number that is unique in the world. A standalone node has the
// number of its server.
class layout {
 public:
  explicit layout(run_state& run) noexcept : run_(run) {}

  // Call once, before the world runs.
  void add_servers(const server::script_observer& on_script);

  [[nodiscard]] server_list& servers() noexcept { return servers_; }
  // Returns the number of nodes, including the spare ones that a rollout can add.
  [[nodiscard]] std::size_t votes() const noexcept;
  [[nodiscard]] node_list draw_node_list();
  [[nodiscard]] std::vector<endpoint> endpoints(const node_list& nodes, machine& client) const;

  // Returns the node's owner in the latest configuration. Some servers and clients may not know
  // that configuration yet.
  [[nodiscard]] core::node_id master_of(std::size_t key, core::node_id vote) const;
  // True if no client can still count an earlier owner of the node (V4).
  [[nodiscard]] bool is_settled(core::node_id vote) const;
  // Returns the server's Sentinel group or cluster, or null for a standalone server.
  [[nodiscard]] replicated_set* set_of(const server& s);

  // Draws the target of a fault. Most targets are masters that vote on the first resource.
  [[nodiscard]] server& draw_server();

 private:
  // Each node has its own replicated_set, except that the nodes of a whole cluster share one.
  [[nodiscard]] std::size_t set_index(core::node_id vote) const noexcept {
    return sets_.size() == 1 ? 0 : vote;
  }

  run_state& run_;
  server_list servers_;
  std::deque<replicated_set> sets_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_LAYOUT_H
