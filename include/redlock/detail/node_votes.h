// node_votes: a server's status, and its share in each quorum. For the library and the command-line
// tool; not a part of the library's interface.

#ifndef REDLOCK_DETAIL_NODE_VOTES_H
#define REDLOCK_DETAIL_NODE_VOTES_H

#include <cstddef>
#include <cstdint>
#include <numeric>
#include <string>
#include <vector>

#include "redlock/status.h"

namespace redlock::detail {

// A cluster's master owns many voters, and node_status shows only the longest of their guards. It
// can therefore have votes although its `no_vote` is set.
struct node_votes : node_status {
  // For each lane, the number of votes that the server can give on an acquire now.
  std::vector<std::uint8_t> by_lane = {};
  // The number of votes that it would have in all lanes together, if it were up and unguarded.
  std::size_t possible = 0;
  // True if the user may not read the markers, so that the server's votes are unknown.
  bool is_unchecked = false;
  // True if it is declared durable, and its settings do not contradict that.
  bool is_durable = false;

  // Sets `cause` and `last_error`.
  void show(trouble_scope scope, node_trouble kind, const std::string& evidence) {
    cause = {kind, scope};
    last_error = (scope == trouble_scope::grants     ? "grants no lock: "
                  : scope == trouble_scope::fences   ? "a fenced lock failed: "
                  : scope == trouble_scope::renewals ? "renews no lock: "
                  : scope == trouble_scope::releases ? "releases no lock: "
                                                     : "") +
                 evidence;
  }

  [[nodiscard]] std::size_t usable() const noexcept {
    return std::accumulate(by_lane.begin(), by_lane.end(), std::size_t{0});
  }
};

// What to do about a node's trouble or guard, in the words of a failure's message.
struct node_remedy {
  std::string action = {};  // Such as "free memory on". It is empty if there is nothing to do.
  std::string doubt = {};   // The words that follow if the client cannot know the whole cause.

  [[nodiscard]] std::string about(const std::string& nodes) const {
    return action.empty() ? "" : action + ' ' + nodes;
  }
};
[[nodiscard]] REDLOCK_API node_remedy remedy_for(const node_status& n);

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_NODE_VOTES_H
