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
inline constexpr std::size_t cluster_replicas_max = 1000;

struct announced_server {
  std::uint64_t id = 0;
  server_address address;           // the host is empty if the witness knows none
  server_address alternative = {};  // a cluster node may have a host name and an IP address
};

// One row of SENTINEL SENTINELS.
struct sentinel_peer {
  std::uint64_t id = 0;
  server_address address = {};  // the host is empty if it is unusable
  bool is_down = false;
};

// The reply to one poll. The caller fills in what the reply itself does not say.
struct topology_report {
  core::witness_reply reply;
  std::vector<announced_server> masters;           // those with slots, or the group's master
  std::vector<announced_server> replicas;          // of a cluster
  std::vector<announced_server> slotless_masters;  // new nodes, and replaced masters
  std::size_t sentinels = 0;  // The number of Sentinels that this one knows, including itself.
  // The other Sentinels, if the poll has asked for them.
  std::optional<std::vector<sentinel_peer>> peers;
  // The age of the Sentinel's last INFO from the master.
  std::optional<core::milliseconds> info_age;
  // True if the Sentinels agree that it is down, so that a failover is about to begin.
  bool is_master_down = false;
  // True if this Sentinel gets no valid reply from the master, as after a refused login.
  bool is_master_unseen = false;
  bool is_migrating = false;  // this cluster node is giving or taking a slot

  // Fills in `reply`, except for `sent`, for the Sentinel `id` at the address `asked`. Set `peers`
  // first.
  void set_sentinel(std::uint64_t id, const server_address& asked, const endpoint& entry);
  void map_addresses(const endpoint& entry);  // applies reachable_address() to all
};

// Where to connect to a server that is announced at this address.
[[nodiscard]] server_address reachable_address(server_address announced, const endpoint& entry);

[[nodiscard]] bool is_numeric_host(std::string_view host) noexcept;

// Whether the entry of the node list has this address.
[[nodiscard]] bool is_listed(const server_address& at, const endpoint& entry);

// Reads the reply to SENTINEL MASTER; returns nothing if it is malformed. Of `reply`, it sets only
// the term. The term names no server if the Sentinel has not reached the master, or is leading a
// failover.
[[nodiscard]] std::optional<topology_report> read_sentinel_master(const redisReply& reply);
[[nodiscard]] std::optional<topology_report> read_sentinel_master(
    std::span<const std::string_view> words);

// Reads the reply to SENTINEL SENTINELS, or one row. A malformed row gives a peer without address.
[[nodiscard]] std::vector<sentinel_peer> read_sentinel_peers(const redisReply& reply);
[[nodiscard]] sentinel_peer read_sentinel_peer(std::span<const std::string_view> words);

// Reads one row of SENTINEL REPLICAS. If the Sentinel has never reached that server, the address
// stands in for the run ID.
[[nodiscard]] announced_server read_sentinel_replica(std::span<const std::string_view> words);

// Reads the reply to CLUSTER NODES. Returns nullopt if it is malformed, or lists too many masters.
// Leaves `sent` and `is_listed` unset. `asked` stands in if the node does not know its own address.
[[nodiscard]] std::optional<topology_report> read_cluster_nodes(
    std::string_view text, std::span<const core::hash_slot> slots, const server_address& asked);

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_WITNESSES_H
