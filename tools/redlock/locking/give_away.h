// Leaves a lock to a script that has its token: what `acquire` and `renew` have in common.

#ifndef REDLOCK_TOOLS_GIVE_AWAY_H
#define REDLOCK_TOOLS_GIVE_AWAY_H

#include <string_view>

#include "redlock/lock_manager.h"

namespace redlock::tool {

// Gives the nodes that are up or on their way, but were not among the quorum, a moment to get the
// key too: once detached, the lease fills nobody up any more.
void fill_up(const lock_manager& locks, lease& held, const options& o);

// Ends the lease, and leaves its keys. Throws failed.
void give_away(lease held, std::string_view resource);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_GIVE_AWAY_H
