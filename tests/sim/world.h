// world: real lock_managers and in-memory nodes that run the real scripts, in one thread and in
// virtual time. One seed gives one history.
//
//     user ── service (lock_manager) ── machine ══ link ══ server (memory_node)
//
// The profile chooses the topology (layout.h): standalone masters, Sentinel groups or a cluster.
// Faults happen first. Then they stop, and every operation must end.

#ifndef REDLOCK_TESTS_SIM_WORLD_H
#define REDLOCK_TESTS_SIM_WORLD_H

#include <cstdint>
#include <optional>

#include "sim/run_state.h"

namespace redlock::sim {

struct run_outcome {
  std::optional<violation> found;  // the first
  std::uint64_t hash = 0;          // of the history
};

[[nodiscard]] run_outcome simulate(const fault_profile& p, std::uint64_t seed, coverage& seen,
                                   history::printer print = {});

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_WORLD_H
