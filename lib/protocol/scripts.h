// The Lua scripts that do all the work on a node. Called without keys, each one only returns 0.

#ifndef REDLOCK_LIB_PROTOCOL_SCRIPTS_H
#define REDLOCK_LIB_PROTOCOL_SCRIPTS_H

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/safety/messages.h"

namespace redlock::protocol {

enum class script : std::uint8_t {
  acquire,
  renew,
  release,
  join,
  leave,
  probe,
  acquire_fenced,
  renew_fenced,
  acquire_entry,
  renew_entry,
  release_entry
};

inline constexpr std::array scripts{
    script::acquire,       script::renew,       script::release,        script::join,
    script::leave,         script::probe,       script::acquire_fenced, script::renew_fenced,
    script::acquire_entry, script::renew_entry, script::release_entry};

// Each of these runs many calls of a script (B1). The first three serve plain and fenced locks.
enum class batch_kind : std::uint8_t {
  acquire,
  renew,
  release,
  acquire_entry,
  renew_entry,
  release_entry
};
inline constexpr std::array batch_kinds{batch_kind::acquire,     batch_kind::renew,
                                        batch_kind::release,     batch_kind::acquire_entry,
                                        batch_kind::renew_entry, batch_kind::release_entry};

// Nullopt for a script that is always called alone.
[[nodiscard]] constexpr std::optional<batch_kind> batch_kind_of(script s) noexcept {
  if (s == script::acquire || s == script::acquire_fenced) return batch_kind::acquire;
  if (s == script::renew || s == script::renew_fenced) return batch_kind::renew;
  if (s == script::release) return batch_kind::release;
  if (s == script::acquire_entry) return batch_kind::acquire_entry;
  if (s == script::renew_entry) return batch_kind::renew_entry;
  if (s == script::release_entry) return batch_kind::release_entry;
  return {};
}

[[nodiscard]] script script_of(const core::command& c) noexcept;
[[nodiscard]] std::string_view text_of(script s) noexcept;
[[nodiscard]] std::string_view text_of(batch_kind kind) noexcept;
// The SHA-1 by which servers know a script. REQUIRES: `text` views one of script_text, not a copy.
[[nodiscard]] std::string_view digest_of(std::string_view text) noexcept;

// Made from the .lua files when the library is built.
namespace script_text {
extern const char acquire[];
extern const char renew[];
extern const char release[];
extern const char join[];
extern const char leave[];
extern const char probe[];
extern const char acquire_fenced[];
extern const char renew_fenced[];
extern const char acquire_entry[];
extern const char renew_entry[];
extern const char release_entry[];
extern const char acquire_batch[];
extern const char renew_batch[];
extern const char release_batch[];
extern const char acquire_entry_batch[];
extern const char renew_entry_batch[];
extern const char release_entry_batch[];
// These are rare, so they are sent as text and never loaded.
extern const char record_identity[];
extern const char write_marker[];
extern const char carry_marker[];
extern const char write_stamp[];
extern const char probe_shards[];
}  // namespace script_text

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_SCRIPTS_H
