// node_table: the N nodes of one lane: which server stands for each, which take commands, and which
// may vote. A client without a cluster has a single lane.

#ifndef REDLOCK_LIB_CORE_SAFETY_NODE_TABLE_H
#define REDLOCK_LIB_CORE_SAFETY_NODE_TABLE_H

#include <vector>

#include "core/safety/server_table.h"

namespace redlock::core {

class node_table {
 public:
  struct route {
    server_id server = 0;
    const voter_guard* guard = nullptr;  // null for a standalone node
    bool is_discovering = false;         // the client is waiting for the witnesses' replies
  };

  // Node n starts as the standalone server n. The servers must outlive the table.
  node_table(const server_table& servers, std::size_t nodes);

  // Takes effect with the next review().
  void set_route(node_id n, const route& to) noexcept { nodes_[n].next = to; }

  // What the operations of this lane must be told, in this order.
  struct effects {
    node_set stepped = {};    // their clocks went forward (D4)
    node_set connected = {};  // they have a new connection or a new owner (N8, V8)
    bool has_changed = false;
  };
  // Call it after a server, a route or a voter_guard has changed, and at next_timer().
  effects update(const server_table::effects& of_servers, time_point now) noexcept;
  [[nodiscard]] time_point next_timer() const noexcept;

  // All of these are as of the last review().
  [[nodiscard]] std::size_t size() const noexcept { return nodes_.size(); }
  [[nodiscard]] const node_availability& known() const noexcept { return known_; }
  [[nodiscard]] server_id server(node_id n) const noexcept { return nodes_[n].server; }
  [[nodiscard]] const guard::status& guard_status(node_id n) const noexcept {
    return nodes_[n].status;
  }

  // Why it takes no commands while it is neither up nor fresh.
  [[nodiscard]] answer down_reason(node_id n) const noexcept {
    return servers_->down_reason(server(n));
  }
  // The process that its last connection led to; 0 if unknown.
  [[nodiscard]] std::uint64_t process(node_id n) const noexcept {
    return servers_->identity(server(n)).process;
  }

 private:
  struct node {
    route next;
    server_id server = 0;
    guard::status status = {};
  };

  void classify(node_id n, time_point now) noexcept;

  const server_table* servers_;
  std::vector<node> nodes_;
  node_availability known_;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_NODE_TABLE_H
