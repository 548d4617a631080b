// client_view: the nodes as a new client of the library finds them.

#ifndef REDLOCK_TOOLS_CLIENT_VIEW_H
#define REDLOCK_TOOLS_CLIENT_VIEW_H

#include <optional>
#include <string>
#include <vector>

#include "diagnostics/vote_map.h"
#include "redlock/lock_manager.h"

namespace redlock::tool {

[[nodiscard]] inline bool may_vote(const node_status& n) noexcept {
  return n.state == node_state::up && n.no_vote == no_vote_reason::none;
}

// The nodes of a new manager with the options `o`, once each has come up or failed.
[[nodiscard]] std::vector<node_status> await_nodes(const lock_manager& locks, const options& o);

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
[[nodiscard]] std::vector<node_status> try_each_node(const options& o, const vote_map& map,
                                                     std::size_t needed);

// For each lane, the number of its nodes that may vote. `all` is from lock_manager::nodes().
[[nodiscard]] std::vector<std::size_t> voters_by_lane(const vote_map& map,
                                                      const std::vector<node_status>& all);

// The same for the lane with the fewest.
[[nodiscard]] std::size_t voters(const vote_map& map, const std::vector<node_status>& all);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_CLIENT_VIEW_H
