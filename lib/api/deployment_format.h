// deployment_format: reads a node_connection's replies as a client would: stored hashes, and the
// polls of witnesses. For the command-line tool. No I/O.

#ifndef REDLOCK_LIB_API_DEPLOYMENT_FORMAT_H
#define REDLOCK_LIB_API_DEPLOYMENT_FORMAT_H

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/reply.h"
#include "redlock/options.h"

namespace redlock::detail {

struct stored_entry {
  std::chrono::milliseconds deadline{0};  // since 1970; 0 if the number is out of range
  std::optional<std::string> token;       // empty for a flag or a reservation
};
struct stored_hash {
  std::vector<stored_entry> entries;  // including expired ones
  bool has_foreign_field = false;
};
// Reads a lock's hash from a reply that lists its fields and values in turn.
[[nodiscard]] stored_hash read_stored_hash(const protocol::reply& fields);

// The command that writes a marker with any date. A date in the past skips the guard of a new
// owner, so it is safe only if the vote has never had another owner or a lock. `tag` is empty for a
// Sentinel group.
[[nodiscard]] std::vector<std::string> write_marker_command(std::string_view tag,
                                                            std::string_view run_id,
                                                            std::string_view replid,
                                                            std::uint64_t epoch,
                                                            std::chrono::milliseconds since_1970);

struct witness_poll {
  server_address asked;
  std::string sentinel_id;              // the reply to SENTINEL MYID
  protocol::reply said;                 // the reply to SENTINEL MASTER or CLUSTER NODES
  protocol::reply peers = {};           // the reply to SENTINEL SENTINELS, if it was asked
  std::vector<std::string> hosts = {};  // the addresses of its name, in that case
  protocol::reply replicas = {};        // the reply to SENTINEL REPLICAS, if it was asked
};

// A server, as the witnesses know it.
struct announcement {
  server_address name;                    // as node_status::node shows it
  std::vector<server_address> addresses;  // the one to use first
  server_address announcer;               // a witness that names that one; may be empty
};

struct owner_table {
  // By vote: one for a Sentinel group, else one for each of core::voting_slots(). It is the owner
  // that a majority names, or else the client's best guess. The host is empty if there is none.
  std::vector<server_address> owners;
  std::vector<server_address> masters;  // a cluster's masters with slots, as most replies list them
  std::uint64_t masters_id = 0;         // identifies that list
  std::vector<std::size_t> malformed;   // the polls that were left out
  std::vector<std::uint64_t> epochs = {};  // by vote
  bool is_failing_over = false;  // a witness shows a failover, or a later term than the majority
  bool is_disputed = false;      // two majorities name different owners, as two clusters would
  std::vector<std::size_t> leaders = {};    // the polls of Sentinels that lead a failover
  std::vector<std::size_t> lagging = {};    // other polls that lack a latest term, or a master
  std::vector<std::size_t> migrating = {};  // the polls of cluster nodes that give or take a slot

  std::vector<announcement> announced = {};  // all masters, and the Sentinels that were discovered
  std::vector<announcement> replicas = {};
  std::vector<server_address> slotless_masters = {};  // a cluster's new and replaced masters

  // These are set only where clients look for unlisted Sentinels.
  std::size_t group_size = 0;
  std::size_t sentinels_down = 0;
  std::vector<server_address> sentinels = {};  // further addresses to poll
  std::vector<std::size_t> outsiders = {};     // the polls of Sentinels that no listed one knows
};

// Judges the polls as a client does. REQUIRES: `of` is a valid Sentinel group or cluster, and
// the polls of listed addresses come first. A poll that has failed has only `asked`.
[[nodiscard]] owner_table read_polls(const endpoint& of, const std::vector<witness_poll>& polls);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_DEPLOYMENT_FORMAT_H
