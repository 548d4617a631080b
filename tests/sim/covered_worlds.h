// covered_worlds: worlds that have only the events that the promise lists (docs/guarantees.md), and
// that obey its conditions. The checks in `promise_checks` allow no exemption there.
//
// These worlds keep the library's real time limits. The promise depends on how those limits compare
// with the differences between the servers' clocks. Guards last at least 10 s here, which is the
// smallest ttl_limit.

#ifndef REDLOCK_TESTS_SIM_COVERED_WORLDS_H
#define REDLOCK_TESTS_SIM_COVERED_WORLDS_H

#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/coverage.h"
#include "sim/fault_profile.h"

namespace redlock::sim {

// An event that the promise covers, and the faults that simulate it.
struct listed_event {
  std::string_view name;
  std::vector<fault> faults;
};

// Returns the events that the promise lists for this topology.
[[nodiscard]] std::vector<listed_event> listed_events(deployment_kind topology);
[[nodiscard]] bool is_listed(fault f, deployment_kind topology);

[[nodiscard]] fault_profile draw_covered_world(std::uint64_t seed);

// Returns a condition of the promise that the profile breaks, or an empty string. Conditions on the
// order of events are not checked here: fault_injector and rollout obey them.
[[nodiscard]] std::string_view broken_condition(const fault_profile& p);

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_COVERED_WORLDS_H
