// covered_worlds: the worlds that have the events that the promise lists (docs/guarantees.md) and
// no others, and that obey its conditions. The checks in `promise_checks` allow no exemption there.
//
// They keep the library's real time limits, with the shortest guard that a ttl_limit allows, since
// the promise depends on how those limits relate to the servers' clocks.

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

// The events of the topology.
[[nodiscard]] std::vector<listed_event> listed_events(deployment_kind topology);
[[nodiscard]] bool is_listed(fault f, deployment_kind topology);

[[nodiscard]] fault_profile draw_covered_world(std::uint64_t seed);

// Returns a condition of the promise that these knobs break, or an empty text. The conditions on
// the order of events are kept by fault_injector and rollout.
[[nodiscard]] std::string_view broken_condition(const fault_profile& p);

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_COVERED_WORLDS_H
