#include "core/waiting/node_view.h"

namespace redlock::core {

void queue_view::set_nodes(const node_view& nodes) noexcept {
  subscribed_ = nodes.subscribed;
  queues_ = nodes.queues;
  is_loading_scripts_ = nodes.is_loading_scripts;
  if (lead_ && !nodes.reachable().contains(*lead_)) change_lead({});
}

}  // namespace redlock::core
