// client_view: the nodes as a new client of the library finds them.

#ifndef REDLOCK_TOOLS_CLIENT_VIEW_H
#define REDLOCK_TOOLS_CLIENT_VIEW_H

#include <optional>
#include <string>
#include <vector>

#include "redlock/lock_manager.h"

namespace redlock::tool {

[[nodiscard]] inline std::size_t quorum_of(const options& o) noexcept {
  return o.quorum != 0 ? o.quorum : o.nodes.size() / 2 + 1;
}

[[nodiscard]] inline bool may_vote(const node_status& n) noexcept {
  return n.state == node_state::up && n.no_vote == no_vote_reason::none;
}

// The state of each node, also of one whose writes are paused.
[[nodiscard]] std::vector<node_status> look_at_nodes(const options& o);

// A resource that no other client locks.
[[nodiscard]] std::string scratch_resource();

struct client_view {
  std::vector<node_status> nodes;
  std::optional<failure> refusal;  // why it got no lock
  std::string resource = {};       // of the scratch lock
};

// Takes and releases a short lock on a scratch resource.
[[nodiscard]] client_view try_as_new_client(const options& o);

// The nodes once `needed` of them have granted a new client a scratch lock, or all have been tried.
// One that should vote and does not grant it is `denied` or `down`, with the reason in last_error.
[[nodiscard]] std::vector<node_status> try_each_node(const options& o, std::size_t needed);

[[nodiscard]] std::size_t voters(const std::vector<node_status>& all);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_CLIENT_VIEW_H
