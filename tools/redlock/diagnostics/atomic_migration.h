// atomic_migration: finds the atomic slot migrations of Redis 8.4 and Valkey 9, which CLUSTER NODES
// does not show.

#ifndef REDLOCK_TOOLS_ATOMIC_MIGRATION_H
#define REDLOCK_TOOLS_ATOMIC_MIGRATION_H

#include <string>

#include "api/node_connection.h"

namespace redlock::tool {

struct atomic_migration {
  bool is_open = false;
  std::string refusal = {};  // why the node did not tell
  std::string rule = {};     // what ACL SETUSER has to give, if that is the reason
};

// Whether this cluster node is giving or taking slots. An older server is only asked for its
// version, so that it logs no denial. Throws as node_connection::ask().
[[nodiscard]] atomic_migration find_atomic_migration(detail::node_connection& to);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_ATOMIC_MIGRATION_H
