// standalone_masters: starts independent masters, which are either durable or guarded.

#ifndef REDLOCK_TOOLS_STANDALONE_MASTERS_H
#define REDLOCK_TOOLS_STANDALONE_MASTERS_H

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace redlock::tool {

class server_set;

struct standalone_options {
  bool is_guarded = false;  // The masters keep nothing on disk, and are not declared durable.
  std::chrono::nanoseconds ttl_limit{0};  // 0: none
};

// Returns the value of REDLOCK_NODES once all masters vote, which for guarded ones takes a guard.
// Throws as the waits of server_set do.
[[nodiscard]] std::string start_standalone_masters(server_set& servers, unsigned count,
                                                   const standalone_options& o);

// The node list for masters on these ports of 127.0.0.1.
[[nodiscard]] std::string standalone_uris(const std::vector<std::uint16_t>& ports,
                                          const standalone_options& o);

// How long a client with the default options guards a master that has just started.
[[nodiscard]] std::chrono::seconds restart_guard_of(const standalone_options& o);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_STANDALONE_MASTERS_H
