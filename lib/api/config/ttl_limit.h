// The TTL that the guards of every client cover, whatever its options::max_ttl (rule D6).

#ifndef REDLOCK_LIB_API_CONFIG_TTL_LIMIT_H
#define REDLOCK_LIB_API_CONFIG_TTL_LIMIT_H

#include <chrono>

#include "redlock/detail/export.h"

namespace redlock::detail {

// A minute. A node that may have forgotten a lock has no vote for at least that time.
[[nodiscard]] std::chrono::milliseconds ttl_limit() noexcept;

// For tests that cannot wait for a minute. Applies to every lock_manager that this process makes
// from then on, and also replaces the default of options::max_ttl. All other clients of the same
// nodes must use the same limit, or two may hold one lock.
REDLOCK_API void shorten_ttl_limit(std::chrono::milliseconds to) noexcept;

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_CONFIG_TTL_LIMIT_H
