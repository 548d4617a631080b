// lanes: decides which hash slots of a cluster vote on a resource (V1). The hash function and the
// slot table are part of the stored format: clients that disagreed on them would not exclude each
// other.

#ifndef REDLOCK_LIB_CORE_SAFETY_LANES_H
#define REDLOCK_LIB_CORE_SAFETY_LANES_H

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace redlock::core {

inline constexpr std::size_t lane_count = 32;
inline constexpr std::size_t slots_per_lane = 3;

using lane_id = std::uint8_t;

// Identifies a voter of a deployment. A Sentinel group has only voter 0. In a cluster, this is an
// index into voting_slots().
using voter_id = std::uint8_t;
inline constexpr std::size_t voters_max = lane_count * slots_per_lane;

struct hash_slot {
  std::uint16_t number = 0;
  std::string_view tag;  // A hash tag, with its braces. Redis puts keys with this tag in this slot.
};

// Returns the lane of a resource. `resource` is the name without the key prefix.
[[nodiscard]] lane_id lane_of(std::string_view resource) noexcept;

// Returns the slots of lane 0, then those of lane 1, and so on. REQUIRES: `votes`, the number of
// slots in a lane, is 1 or slots_per_lane.
[[nodiscard]] std::vector<hash_slot> voting_slots(std::size_t votes);

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_LANES_H
