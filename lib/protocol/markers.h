// markers: the key that says since when a server has owned a vote (V5), and how it is read and
// written.

#ifndef REDLOCK_LIB_PROTOCOL_MARKERS_H
#define REDLOCK_LIB_PROTOCOL_MARKERS_H

#include <optional>
#include <string>
#include <string_view>

#include "core/safety/vote_guard.h"
#include "protocol/identity.h"

namespace redlock::protocol {

// `tag` is empty for a Sentinel group.
[[nodiscard]] std::string marker_key(std::string_view tag);

// The value is "run_id master_replid epoch ms". Returns nullopt for any other text.
[[nodiscard]] std::optional<core::marker> read_marker(std::string_view value) noexcept;

// Writes the marker with the server's own time, unless it already names this owner. An outdated
// marker of the same process is replaced only `wait` after the first such call (V12).
void append_write_marker(std::string& out, const std::string& key, const identity& who,
                         std::uint64_t epoch, core::milliseconds wait);

// Gives `old` this identity, if it is still there and the server's clock is not past `deadline`.
void append_carry_marker(std::string& out, const std::string& key, const identity& who,
                         std::uint64_t epoch, const core::marker& old, core::milliseconds deadline);

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_MARKERS_H
