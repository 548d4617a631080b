// lead: which node keeps the queue of a resource. All clients choose the same node without asking
// each other: the one with the highest weight of those that can keep a queue (rendezvous hashing).
// When a node comes or goes, only the resources that it leads move.
//
// Clients may still choose differently while a node restarts, or is down for only one of them. That
// costs turns; exclusion does not depend on it.

#ifndef REDLOCK_LIB_CORE_WAITING_LEAD_H
#define REDLOCK_LIB_CORE_WAITING_LEAD_H

#include <string_view>
#include <utility>
#include <vector>

#include "core/safety/hash.h"
#include "core/safety/node_table.h"

namespace redlock::core {

// Mixes the hashes of a node's identity and a lock key. All clients must compute the same weight.
[[nodiscard]] constexpr std::uint64_t lead_weight(std::uint64_t identity,
                                                  std::uint64_t key) noexcept {
  std::uint64_t h = identity ^ std::rotl(key, 32);
  h = (h ^ (h >> 30)) * 0xbf58476d1ce4e5b9U;
  h = (h ^ (h >> 27)) * 0x94d049bb133111ebU;
  return h ^ (h >> 31);
}

// The nodes as a waiter sees them.
struct node_view : node_availability {
  node_set subscribed = {};          // their wake-ups reach this client
  node_set queues = {};              // can keep a queue
  std::optional<node_id> lead = {};  // of one resource; none without fairness
  bool is_loading_scripts = false;   // a fresh node is
};

// What one operation knows about the queues on the nodes, and which node is its lead.
class queue_view {
 public:
  explicit queue_view(const node_view& nodes) noexcept : lead_(nodes.lead) { set_nodes(nodes); }

  // Takes no new lead, but drops one that is down: with many waiters, this one may get a reply or a
  // timer before it is told of the next lead.
  void set_nodes(const node_view& nodes) noexcept;
  void set_lead(std::optional<node_id> lead) noexcept { lead_ = lead; }  // while it is in no queue
  void change_lead(std::optional<node_id> lead) noexcept {
    if (std::exchange(lead_, lead) != lead) has_new_lead_ = true;
  }
  [[nodiscard]] bool take_lead_change() noexcept { return std::exchange(has_new_lead_, false); }

  [[nodiscard]] std::optional<node_id> lead() const noexcept { return lead_; }
  [[nodiscard]] bool is_loading_scripts() const noexcept { return is_loading_scripts_; }
  [[nodiscard]] node_view with(const node_availability& nodes) const noexcept {
    return {nodes, subscribed_, queues_, lead_, is_loading_scripts_};
  }

 private:
  node_set subscribed_, queues_;
  std::optional<node_id> lead_;
  bool has_new_lead_ = false;
  bool is_loading_scripts_ = false;
};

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

// How long a key is reserved for a woken waiter: longer than its round trip.
inline constexpr milliseconds reserved_for{100};

// How long a waiter pauses between polls (W6). `key_left` is 0 if unknown.
[[nodiscard]] nanoseconds poll_after(std::uint32_t ahead, bool is_subscribed, nanoseconds key_left,
                                     std::uint64_t random) noexcept;

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_LEAD_H
