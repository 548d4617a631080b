// eviction: whether a server can evict lock keys, according to its INFO (D10). Pure functions.

#ifndef REDLOCK_LIB_PROTOCOL_EVICTION_H
#define REDLOCK_LIB_PROTOCOL_EVICTION_H

#include <optional>

#include "protocol/identity.h"
#include "redlock/status.h"

namespace redlock::protocol {

// False if the server hides its policy.
[[nodiscard]] bool can_evict(const identity& who) noexcept;

[[nodiscard]] std::optional<node_warning> eviction_warning(const identity& who);

// Why the server does not meet options::require_noeviction; empty if it does.
[[nodiscard]] std::optional<refusal> eviction_refusal(const identity& who);

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_EVICTION_H
