// lead: which node keeps the queue of a resource. All clients choose the same node without asking
// each other: the one with the highest weight of those that can be asked (rendezvous hashing). When
// a node comes or goes, only the resources that it leads move.
//
// Clients may still choose differently while a node restarts, or is down for only one of them. That
// costs turns; exclusion does not depend on it.

#ifndef REDLOCK_LIB_CORE_WAITING_LEAD_H
#define REDLOCK_LIB_CORE_WAITING_LEAD_H

#include <optional>
#include <string_view>

#include "core/safety/types.h"

namespace redlock::core {

// FNV-1a, 64 bits: of the identity of a node, and of a lock key.
[[nodiscard]] constexpr std::uint64_t hash_of(std::string_view text) noexcept {
  std::uint64_t h = 14695981039346656037U;
  for (const char c : text) h = (h ^ static_cast<unsigned char>(c)) * 1099511628211U;
  return h;
}

// Mixes the two hashes. All clients must compute the same weight.
[[nodiscard]] constexpr std::uint64_t lead_weight(std::uint64_t identity,
                                                  std::uint64_t key) noexcept {
  std::uint64_t h = identity ^ std::rotl(key, 32);
  h = (h ^ (h >> 30)) * 0xbf58476d1ce4e5b9U;
  h = (h ^ (h >> 27)) * 0x94d049bb133111ebU;
  return h ^ (h >> 31);
}

// Where to wait (W10): on another node if others were seen waiting there, since they may not reach
// ours. `able`: the nodes that can keep a queue now.
[[nodiscard]] std::optional<node_id> queue_to_join(std::optional<node_id> lead, node_set others_at,
                                                   node_set able) noexcept;

// How long a key is kept for the client that was called: longer than its round trip.
inline constexpr milliseconds kept_for{100};

// How long a waiter that is not called pauses before it looks (W6): its call may be lost, and those
// before it, or the lead, may be gone. `hears`: it can be called at all. `key_left`: 0 if unknown.
[[nodiscard]] nanoseconds look_after(std::uint32_t ahead, bool hears, nanoseconds key_left,
                                     std::uint64_t random) noexcept;

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_LEAD_H
