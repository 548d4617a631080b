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
  // True if it is not `up` only because it refuses writes. It is still connected.
  bool refuses_writes = false;
  // True if the tool has seen it answer reads, but no write in time.
  bool delays_writes = false;
  // For `ownership == unmarked`: the server's reply, if it has refused to read or write the marker.
  std::string marker_error = {};

  [[nodiscard]] std::size_t usable() const noexcept {
    return std::accumulate(by_lane.begin(), by_lane.end(), std::size_t{0});
  }
};

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_NODE_VOTES_H
