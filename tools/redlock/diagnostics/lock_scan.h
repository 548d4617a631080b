// lock_scan: all locks on a set of nodes, and all other keys that would refuse an acquire.

#ifndef REDLOCK_TOOLS_LOCK_SCAN_H
#define REDLOCK_TOOLS_LOCK_SCAN_H

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "diagnostics/each_node.h"
#include "redlock/status.h"

namespace redlock::tool {

struct counted_lock {
  std::string resource;
  std::string token;                 // that most nodes have
  std::size_t votes = 0;             // how many these are
  std::vector<std::string> holders;  // the tokens that a quorum has: several, if it is shared
  // Until a quorum has lost it, if it is not renewed; 0 if none has it.
  std::chrono::milliseconds left{0};
  // These three are as in lock_status.
  std::optional<std::int64_t> waiting;
  std::vector<lock_waiter> waiters;
  std::optional<std::chrono::milliseconds> longest_wait;

  std::size_t uncounted = 0;  // the nodes of its lane that were not counted
  std::size_t keys = 0;       // the nodes whose key refuses an acquire, with or without a holder
  bool foreign = false;       // another program has written into one, or removed its expiry
  // Until a quorum of the counted nodes is free; empty if too many keys have no expiry.
  std::optional<std::chrono::milliseconds> taken_for;
};

struct lock_scan {
  std::size_t nodes = 0;
  std::size_t quorum = 0;
  std::size_t counted = 0;  // the nodes that were; with a cluster, in the lane with the fewest
  std::vector<std::string> silent;         // the servers that were not counted, and why
  std::vector<std::size_t> unknown_lanes;  // those without a quorum: their locks may be missing
  std::vector<counted_lock> locks;         // by resource

  [[nodiscard]] bool is_held(const counted_lock& l) const noexcept { return l.votes >= quorum; }
  // Whether those that were not counted can make no difference.
  [[nodiscard]] bool is_known(const counted_lock& l) const noexcept {
    return is_held(l) || l.votes + l.uncounted < quorum;
  }
  // As lock_status::taken.
  [[nodiscard]] std::optional<bool> is_taken(const counted_lock& l) const noexcept {
    if (nodes - l.keys < quorum) return true;
    return nodes - l.keys - l.uncounted >= quorum ? std::optional(false) : std::nullopt;
  }
};

// Resources whose names match, as KEYS matches them. Goes through the keys with SCAN, so that the
// nodes serve others meanwhile. A lock that comes or goes in that time may be missing. Throws
// failed(unavailable) if no lane has a quorum that answers. Each scan connects anew, so that it
// follows restarts, failovers and idle time-outs.
[[nodiscard]] lock_scan scan_locks(const options& o, const std::string& pattern);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_LOCK_SCAN_H
