// client_view: the nodes as a new client of the library finds them.

#ifndef REDLOCK_TOOLS_CLIENT_VIEW_H
#define REDLOCK_TOOLS_CLIENT_VIEW_H

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "diagnostics/vote_map.h"
#include "redlock/lock_manager.h"

namespace redlock::tool {

// True if the URIs name a user, for which look_at_nodes() only reads.
[[nodiscard]] bool may_lack_rights(const options& o);

// Starts a manager that writes nothing. If the URIs name a user, it needs only the ACL for
// monitoring.
[[nodiscard]] std::unique_ptr<lock_manager> start_reader(const options& o);

[[nodiscard]] std::vector<node_votes> votes_of(const lock_manager& locks);

// The nodes of a new manager with the options `o`, once each has come up or failed.
[[nodiscard]] std::vector<node_votes> await_nodes(const lock_manager& locks, const options& o);

// The state of each node. One whose writes stay unanswered on a second look has no vote. If the
// URIs name a user, this only reads.
[[nodiscard]] std::vector<node_votes> look_at_nodes(const options& o);

// A resource that no other client locks.
[[nodiscard]] std::string scratch_resource();

struct client_view {
  std::vector<node_votes> nodes;
  std::optional<failure> refusal;  // why it got no lock
  std::string resource = {};       // of the scratch lock
};

// Takes and releases a short lock on a scratch resource.
[[nodiscard]] client_view try_as_new_client(const options& o);

// The nodes once `needed` of them have granted a new client a scratch lock, or all have been tried.
// One that should vote and does not grant it is `denied` or `down`, with the reason in last_error.
[[nodiscard]] std::vector<node_votes> try_each_node(const options& o, const vote_map& map,
                                                    std::size_t needed);

// The votes in the lane with the fewest.
[[nodiscard]] inline std::size_t voters(const std::vector<node_votes>& all) {
  return std::ranges::min(votes_by_lane(all));
}

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_CLIENT_VIEW_H
