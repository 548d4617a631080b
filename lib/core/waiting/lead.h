// lead: which node keeps the queue of a resource. All clients choose the same node without asking
// each other: the one with the highest weight of those that can keep a queue (rendezvous hashing).
// When a node comes or goes, only the resources that it leads move.
//
// Clients may still choose differently while a node restarts, or is down for only one of them. That
// costs turns; exclusion does not depend on it.

#ifndef REDLOCK_LIB_CORE_WAITING_LEAD_H
#define REDLOCK_LIB_CORE_WAITING_LEAD_H

#include <string_view>
#include <vector>

#include "core/safety/node_table.h"
#include "core/safety/types.h"
#include "core/waiting/node_view.h"

namespace redlock::core {

// Mixes the hashes of a node's identity and a lock key. All clients must compute the same weight.
[[nodiscard]] constexpr std::uint64_t lead_weight(std::uint64_t identity,
                                                  std::uint64_t key) noexcept {
  std::uint64_t h = identity ^ std::rotl(key, 32);
  h = (h ^ (h >> 30)) * 0xbf58476d1ce4e5b9U;
  h = (h ^ (h >> 27)) * 0x94d049bb133111ebU;
  return h ^ (h >> 31);
}

// Which of a client's nodes can keep a queue.
struct queue_nodes {
  std::vector<std::uint64_t> names;  // the hash of each address, for servers without an identity
  node_set silent = {};              // are late or suspected (A6)
  node_set forbidden = {};           // deny the list commands
  node_set subscribed = {};
  node_set loading_scripts = {};  // in their first handshake, or they need time to be found

  [[nodiscard]] node_view view(const node_table& table) const noexcept {
    return {table.known(),
            subscribed,
            table.known().up - silent - forbidden,
            {},
            !loading_scripts.empty()};
  }
  // `key`: the hash of the lock key.
  [[nodiscard]] std::optional<node_id> lead_of(std::uint64_t key,
                                               const node_table& table) const noexcept;
};

// Where to wait (W10): on another node if others were seen waiting there, since they may not reach
// this client's lead. `able`: the nodes that can keep a queue now.
[[nodiscard]] std::optional<node_id> queue_to_join(std::optional<node_id> lead, node_set others_at,
                                                   node_set able) noexcept;

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_LEAD_H
