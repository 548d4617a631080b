// remedies: the shell commands of doctor's advice, for one server and user. No I/O.

#ifndef REDLOCK_TOOLS_REMEDIES_H
#define REDLOCK_TOOLS_REMEDIES_H

#include <string>
#include <string_view>

#include "redlock/detail/answer_cause.h"
#include "redlock/options.h"

namespace redlock::tool {

using detail::node_trouble;

// How the tool has addressed a server.
struct contact {
  std::string client;  // "redis-cli -h 10.0.0.1 -p 6379"
  std::string user;    // empty for the default user
  bool has_tls = false;
  bool is_sentinel = false;  // by the URI
};

// True if a login or a certificate was refused.
[[nodiscard]] bool is_refusal(node_trouble kind) noexcept;

// How to reach `e.host` or `e.unix_path`: "redis-cli -h 10.0.0.1 -p 6379".
[[nodiscard]] std::string redis_cli_for(const endpoint& e);

// Commands that change a running server. Each ends with a shell comment on how to keep the change,
// which a restart would undo. `rules` are shell words, each after a space.
[[nodiscard]] std::string config_fix(const std::string& client, const std::string& setting);
[[nodiscard]] std::string acl_fix(const std::string& client, const std::string& user,
                                  const std::string& rules, bool is_sentinel = false);

// The fix for a server that may evict keys. `has_evicted` is true if it has already done so.
[[nodiscard]] std::string eviction_fix(const std::string& client, bool has_evicted);

// Returns the steps that end a trouble, with their commands. `error` is its evidence.
[[nodiscard]] std::string fix_for(node_trouble kind, std::string_view error, const contact& to);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_REMEDIES_H
