// The nodes as the waiting logic sees them: what the kernel knows, and their queues.

#ifndef REDLOCK_LIB_CORE_WAITING_NODE_VIEW_H
#define REDLOCK_LIB_CORE_WAITING_NODE_VIEW_H

#include <optional>
#include <utility>

#include "core/safety/types.h"

namespace redlock::core {

// The nodes as a waiter sees them.
struct node_view : node_availability {
  node_set subscribed = {};          // their wake-ups reach this client
  node_set queues = {};              // can keep a queue
  std::optional<node_id> lead = {};  // of one resource; none without fairness
  bool is_loading_scripts = false;   // a fresh node is
};

// What one operation knows about the queues on the nodes, and which node is its lead.
class queue_view {
 public:
  explicit queue_view(const node_view& nodes) noexcept : lead_(nodes.lead) { set_nodes(nodes); }

  // Takes no new lead, but drops one that is down: with many waiters, this one may get a reply or a
  // timer before it is told of the next lead.
  void set_nodes(const node_view& nodes) noexcept;
  void set_lead(std::optional<node_id> lead) noexcept { lead_ = lead; }  // while it is in no queue
  void change_lead(std::optional<node_id> lead) noexcept {
    if (std::exchange(lead_, lead) != lead) has_new_lead_ = true;
  }
  [[nodiscard]] bool take_lead_change() noexcept { return std::exchange(has_new_lead_, false); }

  [[nodiscard]] std::optional<node_id> lead() const noexcept { return lead_; }
  [[nodiscard]] bool is_loading_scripts() const noexcept { return is_loading_scripts_; }
  [[nodiscard]] node_view with(const node_availability& nodes) const noexcept {
    return {nodes, subscribed_, queues_, lead_, is_loading_scripts_};
  }

 private:
  node_set subscribed_, queues_;
  std::optional<node_id> lead_;
  bool has_new_lead_ = false;
  bool is_loading_scripts_ = false;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_NODE_VIEW_H
