// listed_limits: what the TTL limits of a node list mean, and how a URI writes them.

#ifndef REDLOCK_LIB_API_CONFIG_LISTED_LIMITS_H
#define REDLOCK_LIB_API_CONFIG_LISTED_LIMITS_H

#include <chrono>
#include <string>

#include "redlock/options.h"

namespace redlock::detail {

// "ttl_limit=10s" or "ttl_limit=10500ms".
[[nodiscard]] inline std::string ttl_limit_parameter(nanoseconds limit) {
  const auto ms = std::chrono::ceil<std::chrono::milliseconds>(limit).count();
  return "ttl_limit=" +
         (ms % 1000 == 0 ? std::to_string(ms / 1000) + "s" : std::to_string(ms) + "ms");
}

// "fence_retention=1h", rounded up to whole hours.
[[nodiscard]] inline std::string fence_retention_parameter(nanoseconds t) {
  const auto hours = std::chrono::ceil<std::chrono::hours>(t).count();
  return "fence_retention=" + std::to_string(hours) + "h";
}

// The longest TTL that a client with these options can use, and the one that its guards of a node
// cover.
[[nodiscard]] nanoseconds longest_ttl(const options& o) noexcept;
[[nodiscard]] nanoseconds guarded_ttl(const options& o, const endpoint& e) noexcept;

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_CONFIG_LISTED_LIMITS_H
