#include "core/waiting/node_view.h"

namespace redlock::core {

void queue_view::set_nodes(const node_view& nodes) noexcept {
  subscribed_ = nodes.subscribed;
  queues_ = nodes.queues;
  has_slow_setup_ = nodes.has_slow_setup;
  if (lead_ && !nodes.reachable().contains(*lead_)) change_lead({});
}

}  // namespace redlock::core
