// The names and values that the library stores in Redis: key names, tokens, hash entries, queue
// entries, markers and stamps. Stored data must stay readable, and clients of 0.11.0 share it, so
// it may only be extended. docs/internals/storage.md describes them, and the Lua scripts implement
// the same format.

#ifndef REDLOCK_LIB_PROTOCOL_STORED_FORMAT_H
#define REDLOCK_LIB_PROTOCOL_STORED_FORMAT_H

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/safety/messages.h"
#include "core/safety/voter_guard.h"
#include "protocol/identity.h"

namespace redlock::protocol {

// ---- Key names ----

// A lock's queue and fence counter are stored under these prefixes, followed by the lock's key.
inline constexpr std::string_view queue_prefix = "redlock-queue:";
inline constexpr std::string_view fence_prefix = "redlock-fence:";
// The pub/sub channel for a manager's wake-ups is this prefix, followed by the manager's ID.
inline constexpr std::string_view wakeup_prefix = "redlock-wake:";

// The library's own keys, such as markers, start with the queue prefix twice. The documented ACL
// covers such a name. No lock's queue can have it, since no lock key may start with the prefix.
inline constexpr std::string_view internal_prefix = "redlock-queue:redlock-queue:";

// True if `key` starts with one of the library's prefixes, so that no lock may use it.
[[nodiscard]] constexpr bool is_reserved_key(std::string_view key) noexcept {
  return key.starts_with(fence_prefix) || key.starts_with(queue_prefix);
}

[[nodiscard]] std::string queue_key(std::string_view lock_key);
[[nodiscard]] std::string fence_key(std::string_view lock_key);
[[nodiscard]] std::string promotion_record_key();
// Returns the time in a promotion record, since 1970; nothing if the record is malformed.
[[nodiscard]] std::optional<core::milliseconds> read_promotion_time(std::string_view record);
[[nodiscard]] std::string probe_key(const core::operation_id& random);

// `tag` is the hash tag of a slot that the server owns, and empty outside a cluster.
[[nodiscard]] std::string marker_key(std::string_view tag);
[[nodiscard]] std::string stamp_key(std::string_view tag, int database);
[[nodiscard]] std::string shortest_guard_key(std::string_view tag);
[[nodiscard]] std::string longest_ttl_key(std::string_view tag);

// ---- Tokens: `base.attempt@client_name` ----

struct token_parts {
  core::operation_id base{};
  core::attempt_id attempt = 0;  // from 1
  std::string_view client_name;  // of 1 to 256 bytes, any bytes
};

// The length of the base in hexadecimal digits.
inline constexpr std::size_t base_digits = 32;
[[nodiscard]] std::string hexadecimal(const core::operation_id& id);
void append_hexadecimal(std::string& to, const core::operation_id& id);

// Appends the whole token.
void append_token(std::string& to, const token_parts& parts);

// Accepts only what this library writes: lower-case digits, and no leading zero in the attempt. So
// the parts, written again, give the same bytes. `nullopt` for any other text. The name is a view
// of `text`.
[[nodiscard]] std::optional<token_parts> parse_token(std::string_view text) noexcept;

// True if `text` has the form of a token, whatever its attempt number and the length of its name.
[[nodiscard]] bool has_token_form(std::string_view text) noexcept;

// True if a lock's value is a reservation: the key is kept for a woken waiter, and has no holder.
[[nodiscard]] constexpr bool is_reservation(std::string_view value) noexcept {
  return value.starts_with('~');
}

// ---- Hash entries: `deadline mode token` ----

// This field summarises the others, and is not an entry.
inline constexpr std::string_view summary_field = "!";

struct hash_entry {
  std::string_view deadline;  // decimal digits: milliseconds since 1970 on the node's clock
  std::string_view mode;      // not empty
  std::string_view token;

  // False for a flag or a reservation.
  [[nodiscard]] bool is_holder() const noexcept { return !mode.starts_with('f'); }
};

// Splits the value of a hash field. Returns nullopt if another program has written it.
[[nodiscard]] std::optional<hash_entry> split_hash_entry(std::string_view value) noexcept;

// ---- Queue entries: `base hints channel mode` ----
//
// The hints tell people who waits, and since when. They are further hexadecimal digits directly
// behind the base, where clients of 0.11.0 write and read them too.

// The size of a time in the hints, which is in milliseconds since 1970.
inline constexpr int since_bits = 48;

// Appends the hints to a base. `since`: when the wait began, on the nodes' clocks.
void append_waiter_hints(std::string& to, std::uint64_t since, std::string_view client_name);

struct queue_entry {
  // Identifies the waiter's manager: by its channel if the entry has one, or else by the client's
  // name or the base.
  std::string manager;
  std::string client_name = {};                  // empty without hints
  std::optional<core::milliseconds> since = {};  // since 1970; empty without hints
  bool is_shared = false;
  std::uint32_t permits = 0;
};

// Reads a queue entry of any version. Returns nothing if the text is not one. Malformed hints count
// as absent.
[[nodiscard]] std::optional<queue_entry> parse_queue_entry(std::string_view text);

// ---- Markers: `run_id master_replid epoch ms` (V5) ----

// The value is "run_id master_replid epoch ms". Returns nullopt for any other text.
[[nodiscard]] std::optional<core::marker> read_marker(std::string_view value) noexcept;

// Writes the marker with the server's own time, unless it already names this owner. An outdated
// marker of the same process is replaced only `wait` after the first such call (V12).
void append_write_marker(std::string& out, const std::string& key, const identity& who,
                         std::uint64_t epoch, core::milliseconds wait);

// Carries the marker `old` over to this identity, if it is unchanged and the server's clock is not
// past `deadline` (V11).
void append_carry_marker(std::string& out, const std::string& key, const identity& who,
                         std::uint64_t epoch, const core::marker& old, core::milliseconds deadline);

// ---- Stamps: `since evicted` (D10) ----
//
// The cause of the loss is an eviction if `evicted` is above 0, and else a flush. A third field,
// "evicted" or "flushed", says otherwise. A number there marks a candidate for backdating.

// Returns nullopt for any other text.
[[nodiscard]] std::optional<core::stamp> read_stamp(std::string_view value) noexcept;
[[nodiscard]] bool is_candidate_stamp(std::string_view value) noexcept;

// The server's time, the same for a candidate, or 0.
enum class stamp_time : std::uint8_t { now, candidate, backdated };
// Replaces the stamp, if it still has the value `old`. `next.since` is ignored.
void append_write_stamp(std::string& out, const std::string& key, std::string_view old,
                        const core::stamp& next, stamp_time since);

// The script whose presence in the server's cache shows that clients have used this database.
[[nodiscard]] std::string trace_script(int database);

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_STORED_FORMAT_H
