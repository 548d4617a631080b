// layout: the servers of a world, and the votes that they serve. The profile's topology decides
// whether a vote is a standalone master, a Sentinel group or a hash slot.

#ifndef REDLOCK_TESTS_SIM_LAYOUT_H
#define REDLOCK_TESTS_SIM_LAYOUT_H

#include <deque>
#include <vector>

#include "sim/owners/replicated_set.h"

namespace redlock::sim {

// Votes are numbered through the whole world. A standalone server's vote has the server's number.
class layout {
 public:
  explicit layout(run_state& run) noexcept : run_(run) {}

  // Call it once, before the world runs.
  void add_servers(const server::script_observer& on_script);

  [[nodiscard]] server_list& servers() noexcept { return servers_; }
  // Includes the spare votes for rollouts.
  [[nodiscard]] std::size_t votes() const noexcept;
  [[nodiscard]] node_list draw_node_list();
  [[nodiscard]] std::vector<endpoint> endpoints(const node_list& nodes, machine& client) const;

  // By the latest configuration, which servers and clients may not know yet.
  [[nodiscard]] core::node_id master_of(std::size_t key, core::node_id vote) const;
  // True if no client can still count an earlier master of the vote (V4).
  [[nodiscard]] bool is_settled(core::node_id vote) const;
  // The server's Sentinel group or cluster; null for a standalone server.
  [[nodiscard]] replicated_set* set_of(const server& s);

  // A target for a fault. Most are masters with a vote on the first lock.
  [[nodiscard]] server& draw_server();

 private:
  // A cluster with several votes is the only set.
  [[nodiscard]] std::size_t set_index(core::node_id vote) const noexcept {
    return sets_.size() == 1 ? 0 : vote;
  }

  run_state& run_;
  server_list servers_;
  std::deque<replicated_set> sets_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_LAYOUT_H
