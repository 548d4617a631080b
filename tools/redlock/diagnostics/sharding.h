// sharding: tests whether all keys of a node live on one server.

#ifndef REDLOCK_TOOLS_SHARDING_H
#define REDLOCK_TOOLS_SHARDING_H

#include <string>

#include "api/node_connection.h"

namespace redlock::tool {

// Writes keys of different slots one by one, and reads them all in one script. Returns the evidence
// that the node is sharded; empty if there is none. Leaves out keys that the user may not write,
// and deletes the others. Throws as node_connection::ask().
[[nodiscard]] std::string test_sharding(detail::node_connection& to, const std::string& key_prefix,
                                        const std::string& scratch_name);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_SHARDING_H
