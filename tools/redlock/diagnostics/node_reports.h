// node_reports: asks nodes what a diagnosis needs to know.

#ifndef REDLOCK_TOOLS_NODE_REPORTS_H
#define REDLOCK_TOOLS_NODE_REPORTS_H

#include <string>
#include <vector>

#include "api/node_connection.h"
#include "diagnostics/diagnosis.h"
#include "diagnostics/list_change.h"
#include "redlock/options.h"

namespace redlock::tool {

// Sets `n.round_trip`, and `n.clock_ahead` if the server shows its time. Throws as `to.ask()` does.
// REQUIRES: `to` is connected, or its set-up would count as a part of the round trip.
void read_clock(node_report& n, detail::node_connection& to);

// Tries on each of `map.servers` what locks need there, on keys of no lock, and leaves no key.
// Throws lock_error(invalid_argument).
[[nodiscard]] std::vector<node_report> ask_nodes(const options& o, const vote_map& map);

// Deletes the lock from the nodes that `reports` calls sharded. They may have rejected its release,
// which also names the lock's queue. Ignores errors: the lock expires anyway.
void delete_from_sharded_nodes(const options& o, const vote_map& map,
                               const std::vector<node_report>& reports,
                               const std::string& resource);

// Asks each entry of the node list only for its identity.
[[nodiscard]] listed_nodes identify_nodes(const options& o);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_NODE_REPORTS_H
