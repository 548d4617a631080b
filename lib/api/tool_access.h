// tool_access: what the command-line tool needs of a lock_manager beyond its interface.

#ifndef REDLOCK_LIB_API_TOOL_ACCESS_H
#define REDLOCK_LIB_API_TOOL_ACCESS_H

#include <memory>
#include <vector>

#include "client/node_votes.h"
#include "redlock/lock_manager.h"

namespace redlock::detail {

struct tool_access {
  // Starts a manager that sends only the commands of the ACL for monitoring. It does not verify
  // `durable=1` with CONFIG GET, so it must take no locks.
  [[nodiscard]] static std::unique_ptr<lock_manager> start_observer(options o);

  // Like lock_manager::nodes(), with the votes that the manager itself counts.
  [[nodiscard]] static std::vector<node_votes> votes_of(const lock_manager& locks);
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_TOOL_ACCESS_H
