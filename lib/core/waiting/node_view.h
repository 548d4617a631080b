// The state of the nodes for the waiting logic: which nodes are available, and which can keep a
// queue or send wake-ups.

#ifndef REDLOCK_LIB_CORE_WAITING_NODE_VIEW_H
#define REDLOCK_LIB_CORE_WAITING_NODE_VIEW_H

#include <optional>
#include <utility>

#include "core/safety/types.h"

namespace redlock::core {

// The availability of the nodes, together with what a waiter needs to know about their queues.
struct node_view : node_availability {
  node_set subscribed = {};          // The nodes whose wake-ups reach this client.
  node_set queues = {};              // The nodes that can keep a queue.
  std::optional<node_id> lead = {};  // The lead of one resource; empty without fairness.
  bool has_slow_setup = false;       // True if a connecting node needs extra time to come up.
};

// queue_view: one operation's copy of the queue fields of a node_view. It notices when the lead
// changes.
class queue_view {
 public:
  explicit queue_view(const node_view& nodes) noexcept : lead_(nodes.lead) { set_nodes(nodes); }

  // Copies the queue fields of `nodes`, except the lead. If the current lead has become
  // unreachable, this drops it at once. The client reports the new lead later, and with many
  // waiters this operation may have to handle a reply or a timer before then.
  void set_nodes(const node_view& nodes) noexcept;
  // Sets the lead of an operation that is not in any node's queue.
  void set_lead(std::optional<node_id> lead) noexcept { lead_ = lead; }
  // Sets the lead. If it differs, the next take_lead_change() returns true.
  void change_lead(std::optional<node_id> lead) noexcept {
    if (std::exchange(lead_, lead) != lead) has_new_lead_ = true;
  }
  [[nodiscard]] bool take_lead_change() noexcept { return std::exchange(has_new_lead_, false); }

  [[nodiscard]] std::optional<node_id> lead() const noexcept { return lead_; }
  [[nodiscard]] bool has_slow_setup() const noexcept { return has_slow_setup_; }
  [[nodiscard]] node_view with(const node_availability& nodes) const noexcept {
    return {nodes, subscribed_, queues_, lead_, has_slow_setup_};
  }

 private:
  node_set subscribed_, queues_;
  std::optional<node_id> lead_;
  bool has_new_lead_ = false;
  bool has_slow_setup_ = false;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_NODE_VIEW_H
