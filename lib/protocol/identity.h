// identity: what a server says about itself (INFO), and whether it may be a node.

#ifndef REDLOCK_LIB_PROTOCOL_IDENTITY_H
#define REDLOCK_LIB_PROTOCOL_IDENTITY_H

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/safety/stamp_guard.h"
#include "protocol/errors.h"
#include "redlock/failure.h"
#include "redlock/options.h"
#include "redlock/status.h"

namespace redlock::protocol {

// Why a server cannot be a node: a text for people, and the answer that operations get.
struct connect_error {
  std::string message;
  redlock::answer down_reason = redlock::answer::unreachable;
  node_trouble trouble = node_trouble::unknown;
  bool is_about_credentials = false;  // the server rejected the password or token
  bool is_about_file = false;         // a password or certificate file cannot be used
  bool is_transient = false;          // a Sentinel may accept its next credentials
  // Set if a node that is listed as standalone belongs to a Sentinel group or a cluster.
  topology is_member_of = topology::standalone;
};

// Says that a server belongs to a Sentinel group or a cluster, such as "it is a Sentinel".
[[nodiscard]] std::string_view describe_member(topology of) noexcept;

// What follows "redis" or "rediss" in the URI of such a node, such as "+cluster://".
[[nodiscard]] std::string_view scheme_suffix(topology of) noexcept;

// Removes the first line of an INFO reply, and returns its name and value. Both are empty if the
// line is no field.
[[nodiscard]] std::pair<std::string_view, std::string_view> take_info_field(
    std::string_view& info) noexcept;

// What a server's INFO shows. A member is empty if the server did not show it, or denied INFO.
struct identity {
  std::string run_id;     // drawn anew at every start of the server
  std::string node_id;    // in a cluster, from CLUSTER MYID
  std::string role;       // master, slave
  std::string mode;       // standalone, cluster, sentinel
  std::string master;     // of a replica: host:port
  std::string replid;     // also drawn anew when a replica becomes a master
  std::string server;     // product and version
  int major_version = 0;  // of Redis, or the one that the server imitates
  int minor_version = 0;
  std::string eviction;     // maxmemory-policy
  std::string promoted_at;  // second_repl_offset
  // True if it may once have been a replica. False only if INFO rules that out.
  bool promoted = true;
  // While it is loading, INFO shows no append-only file, even if it has one.
  bool is_loading = false;
  std::optional<std::chrono::seconds> uptime;
  std::optional<std::uint64_t> evicted_keys;
  bool has_unlimited_memory = false;  // it shows maxmemory 0
  bool is_over_limit = false;         // the memory that counts is above maxmemory
  bool lacks_replicas = false;        // it has min-replicas-to-write, but no replica that counts

  // Adds the fields of one section of INFO. Skips everything else.
  void read(std::string_view info);

  // Takes over a later `INFO replication` of the same connection. True if the server may have been
  // promoted in between.
  [[nodiscard]] bool update_replication(const identity& later);
  // Takes only the fields about memory and eviction from a later `INFO memory` or `INFO stats`.
  void update_eviction(std::string_view info);

  [[nodiscard]] bool has_evicted() const noexcept { return evicted_keys.value_or(0) > 0; }
  [[nodiscard]] core::evictions evictions() const noexcept;
  [[nodiscard]] bool is_verified() const noexcept { return !run_id.empty() && !role.empty(); }
  // True if the server has shown both IDs that a promotion record needs (D7).
  [[nodiscard]] bool has_ids() const noexcept { return is_verified() && !replid.empty(); }
  // These return the hashes of the server's IDs, for core::server_table; 0 if the server hides the
  // ID.
  [[nodiscard]] std::uint64_t process() const noexcept;
  [[nodiscard]] std::uint64_t replication() const noexcept;

  // Returns why the server at `to` may not be a node, with the remedy (D2), or nothing if it may. A
  // standalone server that does not identify itself may, as an unverified node.
  [[nodiscard]] std::optional<connect_error> objection(const endpoint& to = {}) const;
};

// If INFO proves that the server refuses writes, returns a text that starts with the code of the
// error that they would get. Otherwise the result is empty.
[[nodiscard]] std::string_view shown_refusal(const identity& who) noexcept;

// Returns the trouble that a plain_error() of this server shows. That may be the server's age.
[[nodiscard]] trouble trouble_in(trouble_scope scope, const identity& who, std::string_view error);

// True if the server is known to evict keys. False if it hides its policy.
[[nodiscard]] bool can_evict(const identity& who) noexcept;

// Returns `evicted_keys` from the text of INFO stats, without parsing its other fields.
[[nodiscard]] std::optional<std::uint64_t> read_evicted_keys(std::string_view info) noexcept;

// `is_guarded` is true if the client checks the server's stamp (D10).
[[nodiscard]] std::optional<node_warning> eviction_warning(const identity& who, bool is_guarded);

// Why the server does not meet options::require_noeviction; empty if it does.
[[nodiscard]] std::optional<connect_error> eviction_error(const identity& who);

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_IDENTITY_H
