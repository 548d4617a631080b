// node_table: the nodes that vote on the locks of one lane. It knows which server stands for each
// node, and decides which nodes take commands and which may vote. A client without a cluster has a
// single lane.

#ifndef REDLOCK_LIB_CORE_SAFETY_NODE_TABLE_H
#define REDLOCK_LIB_CORE_SAFETY_NODE_TABLE_H

#include <vector>

#include "core/safety/server_table.h"
#include "core/safety/stamp_guard.h"

namespace redlock::core {

class node_table {
 public:
  // Where the commands for one node go.
  struct route {
    server_id server = 0;
    const voter_guard* guard = nullptr;  // The voter's guard; null for a standalone node.
    // True while the client waits for the witnesses to name the owner.
    bool is_discovering = false;
    const stamp_guard* stamp = nullptr;  // Null until the node has a link.
  };

  // At first, node n is the standalone server n. `servers` must outlive the table.
  node_table(const server_table& servers, std::size_t nodes);

  // The new route takes effect with the next update().
  void set_route(node_id n, const route& to) noexcept { nodes_[n].next = to; }

  // What the operations of this lane must be told after an update, in this order.
  struct effects {
    node_set stepped = {};  // The nodes whose clocks have stepped forward (D4).
    // The nodes with a new connection or a new owner, which may lack a lease's key (N8, V8).
    node_set connected = {};
    bool has_changed = false;  // True if a node's availability, server or guard has changed.
  };
  // Classifies all nodes again. Call it after a server, a route or a voter_guard has changed, and
  // at next_timer().
  effects update(const server_table::effects& of_servers, time_point now) noexcept;
  [[nodiscard]] time_point next_timer() const noexcept;

  // These queries return the state as of the last update().
  [[nodiscard]] std::size_t size() const noexcept { return nodes_.size(); }
  [[nodiscard]] const node_availability& known() const noexcept { return known_; }
  [[nodiscard]] server_id server(node_id n) const noexcept { return nodes_[n].server; }
  [[nodiscard]] const guard::status& guard_status(node_id n) const noexcept {
    return nodes_[n].status;
  }

  // Why node n takes no commands, if it is neither up nor connecting.
  [[nodiscard]] answer down_reason(node_id n) const noexcept {
    return servers_->down_reason(server(n));
  }
  // The hashed run ID of the server that node n last connected to; 0 if unknown.
  [[nodiscard]] std::uint64_t process(node_id n) const noexcept {
    return servers_->identity(server(n)).process;
  }

 private:
  struct node {
    route next;  // The route that the next update() applies.
    server_id server = 0;
    guard::status status = {};
    // True until the node's first handshake, or the first search for its master, has ended. The
    // node is sent no command before that.
    bool is_new = true;
  };

  void classify(node_id n, time_point now) noexcept;

  const server_table* servers_;
  std::vector<node> nodes_;
  node_availability known_;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_NODE_TABLE_H
