// A waiter's entry in a queue, as text: `base hints channel mode`. Pure functions.
//
// The hints are for people. They are further hexadecimal digits directly behind the base, which is
// the only place where the scripts of all released versions accept them
// (docs/internals/storage.md).

#ifndef REDLOCK_LIB_PROTOCOL_QUEUE_ENTRY_H
#define REDLOCK_LIB_PROTOCOL_QUEUE_ENTRY_H

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/safety/messages.h"

namespace redlock::protocol {

// The size of a time in the hints, which is in milliseconds since 1970.
inline constexpr int since_bits = 48;

// Appends the hints to a base. `since`: when the wait began, on the nodes' clocks.
void append_waiter_hints(std::string& to, std::uint64_t since, std::string_view client_name);

struct queue_entry {
  // The same in all entries of one manager. Without a channel, the name or the base has to do.
  std::string manager;
  std::string client_name = {};                  // empty without hints
  std::optional<core::milliseconds> since = {};  // since 1970; empty without hints
  bool is_shared = false;
  std::uint32_t permits = 0;
};

// Reads an entry of any version. `nullopt` if the text is none. Malformed hints count as absent.
[[nodiscard]] std::optional<queue_entry> parse_queue_entry(std::string_view text);

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_QUEUE_ENTRY_H
