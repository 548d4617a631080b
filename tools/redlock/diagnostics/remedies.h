// remedies: what to do about each error of a server, or of the connection to it. No I/O.

#ifndef REDLOCK_TOOLS_REMEDIES_H
#define REDLOCK_TOOLS_REMEDIES_H

#include <string>
#include <string_view>

#include "redlock/detail/node_connection.h"

namespace redlock::tool {

using detail::node_trouble;

// How the tool has addressed a server.
struct contact {
  std::string client;  // "redis-cli -h 10.0.0.1 -p 6379"
  std::string user;    // empty for the default user
  bool has_tls = false;
  bool is_sentinel = false;  // by the URI
};

inline constexpr const char* stray_cluster_node_causes =
    "likely causes: redis:// in place of redis+cluster://, a wrong address";

// True if a login or a certificate was refused.
[[nodiscard]] bool is_refusal(node_trouble kind) noexcept;

// Returns the steps that end a trouble, with their commands. `error` is its evidence.
[[nodiscard]] std::string fix_for(node_trouble kind, std::string_view error, const contact& to);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_REMEDIES_H
