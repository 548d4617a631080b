// The TTL that the guards of every client cover, whatever its options::max_ttl (rule D6).

#ifndef REDLOCK_LIB_API_CONFIG_TTL_LIMIT_H
#define REDLOCK_LIB_API_CONFIG_TTL_LIMIT_H

#include <chrono>

namespace redlock::detail {

// One minute. A node that may have forgotten a lock has no vote for at least that time.
[[nodiscard]] std::chrono::milliseconds ttl_limit() noexcept;

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_CONFIG_TTL_LIMIT_H
