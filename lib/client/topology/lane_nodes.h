// lane_nodes: the N nodes as the operations of one lane see them. The node_pool keeps it up to
// date.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_LANE_NODES_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_LANE_NODES_H

#include <string>
#include <vector>

#include "client/topology/master_link.h"
#include "core/waiting/lead.h"

namespace redlock::client {

// Thread safety: the loop thread.
class lane_nodes {
 public:
  lane_nodes(const core::server_table& servers, std::vector<std::uint64_t> names)
      : table_(servers, names.size()), routes_(names.size()), queues_{std::move(names)} {}

  [[nodiscard]] std::size_t size() const noexcept { return routes_.size(); }
  [[nodiscard]] const master_link& operator[](core::node_id n) const noexcept {
    return *routes_[n].link;
  }
  [[nodiscard]] const core::node_table& table() const noexcept { return table_; }
  [[nodiscard]] const core::node_view& view() const noexcept { return view_; }
  // Those that may vote on an acquire.
  [[nodiscard]] core::node_set eligible() const noexcept {
    return table_.known().up - table_.known().guarded;
  }
  [[nodiscard]] std::optional<core::node_id> lead_of(std::string_view key) const noexcept {
    return queues_.lead_of(core::hash_of(key), table_);
  }
  // The hash tag of the node's keys; empty outside of a cluster (V2).
  [[nodiscard]] std::string_view tag(core::node_id n) const noexcept { return routes_[n].tag; }

  // Those of view().denied that may accept the next credentials. They end no wait (D8).
  [[nodiscard]] core::node_set transiently_denied() const noexcept;
  // Whether the client's login and permissions have been right at some time.
  [[nodiscard]] bool has_worked() const noexcept;
  [[nodiscard]] core::nanoseconds slowest_round_trip() const noexcept;  // of the responsive nodes
  // Those that are up, and have not owed a reply in silence since this time.
  [[nodiscard]] core::node_set answering(core::time_point since) const noexcept;
  // More about a guard than its reason says; may be empty.
  [[nodiscard]] std::string explain_guard(core::node_id n) const;

 private:
  friend class node_pool;

  struct route : deployment::route {
    const deployment* entry = nullptr;
    std::size_t index = 0;  // among the nodes of that entry
  };

  // Takes over the present routes of the deployments, and reviews the table.
  core::node_table::effects update(core::lane_id lane, const core::server_table::effects& e,
                                   core::time_point now) noexcept;
  // Returns true if waiters would see a difference.
  bool update_queues() noexcept;

  core::node_table table_;
  std::vector<route> routes_;
  core::queue_nodes queues_;
  core::node_view view_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_LANE_NODES_H
