// The wait for a quorum that precedes the last extension of `run --once-per`.

#ifndef REDLOCK_TOOLS_ONCE_PER_H
#define REDLOCK_TOOLS_ONCE_PER_H

#include "process/signals.h"
#include "redlock/lock_manager.h"

namespace redlock::tool {

// Keeps `held` until a quorum answers, because lease::release_after() has only one round. Also
// returns at a terminating signal, once the lease is lost or valid until `keys_until`, and just
// before it expires, so that the round can still be tried. `ttl` is the lease's.
void await_quorum(lock_manager& locks, lease& held, clock::duration ttl,
                  clock::time_point keys_until, signal_queue& signals);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_ONCE_PER_H
