// What `redlock status` prints: a table for people, JSON for programs. Asks no node.

#ifndef REDLOCK_TOOLS_STATUS_TEXT_H
#define REDLOCK_TOOLS_STATUS_TEXT_H

#include <string>
#include <vector>

#include "client/node_votes.h"

namespace redlock::tool {

struct resource_status {
  std::string resource;
  lock_status seen;
};

// "no vote for another 12.4 s: restarted". For a cluster's master that has kept some of its votes,
// it says how many. Empty without a guard.
[[nodiscard]] std::string guard_text(const detail::node_votes& n);

// Below the table stands which of the nodes have no vote on new locks for a while.
[[nodiscard]] std::string as_table(const std::vector<resource_status>& all,
                                   const std::vector<detail::node_votes>& nodes);

// One line: [{"resource","held","holder","votes","nodes":[{"node","answer","holder","ttl_ms"}]}].
// "held" is true, false, or null for unknown; a "holder" or "ttl_ms" that there is not, is null.
// Bytes that are no UTF-8 become U+FFFD.
[[nodiscard]] std::string as_json(const std::vector<resource_status>& all);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_STATUS_TEXT_H
