// client_view: the nodes as a new client of the library finds them.

#ifndef REDLOCK_TOOLS_CLIENT_VIEW_H
#define REDLOCK_TOOLS_CLIENT_VIEW_H

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "redlock/lock_manager.h"

namespace redlock::tool {

[[nodiscard]] inline std::size_t quorum_of(const options& o) noexcept {
  return o.quorum != 0 ? o.quorum : o.nodes.size() / 2 + 1;
}

// Whether its vote on an acquire would count, and come in time.
[[nodiscard]] inline bool may_vote(const node_status& n, const options& o) noexcept {
  return n.state == node_state::up && n.no_vote == no_vote_reason::none &&
         n.latency <= o.node_timeout;
}

// The name lookup, the set-up and the promotion record each have connect_timeout.
[[nodiscard]] inline std::chrono::nanoseconds setup_limit(const options& o) {
  return 3 * o.connect_timeout;
}

// The nodes once each has come up or failed, `is_enough` says so, or `limit` has passed.
[[nodiscard]] std::vector<node_status> settled_nodes(
    const lock_manager& locks, std::chrono::nanoseconds limit,
    const std::function<bool(const std::vector<node_status>&)>& is_enough = {});

// The state of each node, also of one whose writes are paused.
[[nodiscard]] std::vector<node_status> look_at_nodes(const options& o);

// A resource that no other client locks.
[[nodiscard]] std::string scratch_resource();

struct client_view {
  std::vector<node_status> nodes;
  std::optional<failure> refusal;  // why it got no lock
};

// Takes and releases a short lock on a scratch resource.
[[nodiscard]] client_view try_as_new_client(const options& o);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_CLIENT_VIEW_H
