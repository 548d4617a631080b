// What the sandbox does with TCP on the loopback address: finds free ports, opens sockets, and asks
// a server whether it is there. Speaks just enough of the protocol for that.

#ifndef REDLOCK_TOOLS_LOOPBACK_H
#define REDLOCK_TOOLS_LOOPBACK_H

#include <sys/types.h>

#include <cstdint>

#include "process/descriptor.h"

namespace redlock::tool {

// A port that nothing was bound to just now; somebody else may take it before it is used. It lies
// outside the range that the kernel takes for outgoing connections: while a server is down, a
// client that tries to reconnect could otherwise connect to itself and keep the port from the
// server that comes back. Throws failed(unavailable) if there is none.
[[nodiscard]] std::uint16_t free_port();

// Returns a socket that keeps free_port() in any process from choosing this port, and still lets a
// Redis server listen on it. Empty if some process listens there. Throws failed(system).
[[nodiscard]] descriptor reserve_port(std::uint16_t port);

struct listening_port {
  descriptor socket;
  std::uint16_t port = 0;
};

// The sockets of these three do not block, and send small writes at once. The first two throw
// failed.
[[nodiscard]] listening_port listen_on_free_port();
[[nodiscard]] descriptor connect_to(std::uint16_t port);  // It may still be connecting.
[[nodiscard]] descriptor accept_from(int listener);       // Empty if no connection is waiting.

// A server that refuses PING, as for lack of a password, counts as `serving`.
enum class pong : std::uint8_t { serving, loading, silent, closed };
[[nodiscard]] pong ping(std::uint16_t port);  // Blocks for a fifth of a second at most.

// Whether the server on this port answers PING and says that it is process `pid`, and not the
// server of somebody else who was given the same port. Blocks for a fifth of a second at most.
[[nodiscard]] bool answers(std::uint16_t port, pid_t pid);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_LOOPBACK_H
