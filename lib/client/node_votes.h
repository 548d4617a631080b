// node_votes: a server's status, and its share in each quorum.

#ifndef REDLOCK_LIB_CLIENT_NODE_VOTES_H
#define REDLOCK_LIB_CLIENT_NODE_VOTES_H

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
    // A server that cannot save refuses even the PING of a new connection.
    const bool grants_none = scope == trouble_scope::grants || kind == node_trouble::persistence;
    last_error = (grants_none                        ? "grants no lock: "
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

// True for the guards that a running server's loss of keys causes.
[[nodiscard]] constexpr bool is_loss(no_vote_reason r) noexcept {
  return r == no_vote_reason::flushed || r == no_vote_reason::evicted;
}

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_CLIENT_NODE_VOTES_H
