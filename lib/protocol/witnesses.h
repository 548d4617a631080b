// witnesses: what the replies of Sentinels and cluster nodes say about owners (V3). Pure functions.

#ifndef REDLOCK_LIB_PROTOCOL_WITNESSES_H
#define REDLOCK_LIB_PROTOCOL_WITNESSES_H

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "core/safety/directory.h"
#include "redlock/options.h"

struct redisReply;

namespace redlock::protocol {

// Redis itself is designed for at most 1,000 nodes.
inline constexpr std::size_t cluster_masters_max = 1000;
inline constexpr std::size_t replicas_kept_max = 8;

struct announced_master {
  std::uint64_t id = 0;
  server_address address;  // the host is empty if the witness knows none
};

// The reply to one poll. The caller fills in what the reply itself does not say.
struct topology_report {
  core::witness_reply reply;
  std::vector<announced_master> masters;  // those with slots, or the group's master
  std::vector<server_address> replicas;   // some of a cluster's
};

// Whether the entry of the node list has this address.
[[nodiscard]] bool is_listed(const server_address& at, const endpoint& entry);

// Reads the reply to SENTINEL MASTER. Returns nullopt if it is none. Sets only the term of `reply`,
// which names no server while the Sentinel has not reached the master.
[[nodiscard]] std::optional<topology_report> read_sentinel_master(const redisReply& reply);
[[nodiscard]] std::optional<topology_report> read_sentinel_master(
    std::span<const std::string_view> words);

// Reads the reply to CLUSTER NODES. Returns nullopt if it is malformed, or lists too many masters.
// Leaves `sent` and `is_listed` unset. `asked` stands in if the node does not know its own address.
[[nodiscard]] std::optional<topology_report> read_cluster_nodes(
    std::string_view text, std::span<const core::hash_slot> slots, const server_address& asked);

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_WITNESSES_H
