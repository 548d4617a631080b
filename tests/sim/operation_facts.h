// operation_facts: conversions from the core's times to the simulator's, for the checkers.

#ifndef REDLOCK_TESTS_SIM_OPERATION_FACTS_H
#define REDLOCK_TESTS_SIM_OPERATION_FACTS_H

#include "core/safety/types.h"
#include "sim/skewed_clock.h"

namespace redlock::sim {

inline ns local(core::time_point t) noexcept { return t.time_since_epoch().count(); }
inline ns length(core::milliseconds d) noexcept { return core::nanoseconds{d}.count(); }
// Returns the drift of a TTL, with the default drift_factor.
inline ns drift(ns ttl) noexcept { return (ttl + 9) / 10 + 2 * ms; }

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_OPERATION_FACTS_H
