// deployment_format: where a Sentinel group or a cluster keeps its votes, and who owns them. For
// the command-line tool; not a part of the library's interface. No I/O.

#ifndef REDLOCK_DETAIL_DEPLOYMENT_FORMAT_H
#define REDLOCK_DETAIL_DEPLOYMENT_FORMAT_H

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "redlock/detail/export.h"
#include "redlock/detail/node_connection.h"
#include "redlock/options.h"

namespace redlock::detail {

struct voting_slot {
  std::size_t lane = 0;
  std::uint16_t number = 0;
  std::string tag;  // with its braces; it follows the key prefix
};

// Sorted by lane. REQUIRES: `votes` is 1 or 3.
[[nodiscard]] REDLOCK_API std::vector<voting_slot> voting_slots(std::size_t votes);

// `resource` is the name without the key prefix.
[[nodiscard]] REDLOCK_API std::size_t lane_of_resource(std::string_view resource) noexcept;

// The command that writes a marker with any date. A date in the past skips the guard of a new
// owner, so it is safe only if the vote has never had another owner or a lock. `tag` is empty for a
// Sentinel group.
[[nodiscard]] REDLOCK_API words write_marker_command(std::string_view tag, std::string_view run_id,
                                                     std::string_view replid, std::uint64_t epoch,
                                                     std::chrono::milliseconds since_1970);

struct witness_poll {
  server_address asked;
  std::string sentinel_id;  // the reply to SENTINEL MYID
  reply said;               // the reply to SENTINEL MASTER or CLUSTER NODES
};

struct owner_table {
  // By vote: one for a Sentinel group, else one for each of voting_slots(). It is the owner that a
  // majority names, or else the client's best guess. The host is empty if there is none.
  std::vector<server_address> owners;
  std::vector<server_address> masters;  // a cluster's masters with slots, as most replies list them
  std::uint64_t masters_id = 0;         // identifies that list
  std::vector<std::size_t> malformed;   // the polls that were left out
};

// Judges the polls as a client does. REQUIRES: `of` is a valid Sentinel group or cluster.
[[nodiscard]] REDLOCK_API owner_table read_polls(const endpoint& of,
                                                 const std::vector<witness_poll>& polls);

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_DEPLOYMENT_FORMAT_H
