// settled: whether the last failover or migration is over, so that the promise allows the next one.
//
// Every witness must show its result, and the old master must have rejoined. A server that is
// stopped or killed shows nothing, so its group or cluster is not settled.

#ifndef REDLOCK_FAULT_SETTLED_H
#define REDLOCK_FAULT_SETTLED_H

#include <cstddef>

#include "ground.h"

namespace redlock::fault {

[[nodiscard]] bool is_settled(live::sentinel_group& group);
[[nodiscard]] bool is_settled(live::cluster& nodes);

// For the group or cluster of the member at this place.
[[nodiscard]] bool is_settled(ground& where, std::size_t place);

// REQUIRES: `one` is a server or a Sentinel of one of the ground's groups.
[[nodiscard]] live::sentinel_group& group_of(ground& where, const live::member& one);

}  // namespace redlock::fault

#endif  // REDLOCK_FAULT_SETTLED_H
