// owner_world: a world whose votes change their owners (rules V). Its checks use only what users
// see: overlapping leases, the order of fences, and a last grant for everyone after the faults.

#ifndef REDLOCK_TESTS_SIM_OWNERS_OWNER_WORLD_H
#define REDLOCK_TESTS_SIM_OWNERS_OWNER_WORLD_H

#include "sim/run_state.h"

namespace redlock::sim {

// Leaves the verdict in `run`. REQUIRES: the profile has `deployments`.
void run_owner_world(run_state& run);

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_OWNERS_OWNER_WORLD_H
