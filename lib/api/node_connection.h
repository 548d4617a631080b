// node_connection: a connection to one node for any command. For programs that look at servers and
// at all keys, as the command-line tool does.

#ifndef REDLOCK_LIB_API_NODE_CONNECTION_H
#define REDLOCK_LIB_API_NODE_CONNECTION_H

#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "platform/certificate_dates.h"
#include "protocol/reply.h"
#include "redlock/detail/answer_cause.h"
#include "redlock/options.h"

namespace redlock::detail {

using words = std::vector<std::string>;  // of a command

enum class server_role : std::uint8_t { master, witness };

// Returns the kind of an exception of node_connection.
[[nodiscard]] node_trouble cause_of(const std::runtime_error& error) noexcept;

// Thread safety: one thread at a time.
class node_connection {
 public:
  // Takes credentials, certificates and time-outs from the options. Throws
  // lock_error(invalid_argument).
  node_connection(const options& all, std::size_t node);
  // Connects to one server of the Sentinel group or cluster `all.nodes[node]`, with the credentials
  // and the TLS name that a client uses for a server in that role. `name`: the host that is
  // announced for it, if `at` is another of its addresses.
  node_connection(const options& all, std::size_t node, server_role role, const server_address& at,
                  const std::string& name = {});
  node_connection(node_connection&&) noexcept;
  node_connection& operator=(node_connection&&) noexcept;
  ~node_connection();

  // The reply to each command; all are sent at once. Connects first, if it has to. Blocks for as
  // long as looking up the name takes, and then until the server has been silent for
  // options::connect_timeout, or for a minute in all. Throws std::runtime_error with the reason if
  // the server cannot be reached, or does not let us in.
  std::vector<protocol::reply> ask(const std::vector<words>& commands);

  [[nodiscard]] std::string name() const;  // endpoint::name()
  // The IP address that it has connected to; empty for a unix socket, and before.
  [[nodiscard]] std::string address() const;
  // Those of the last TLS handshake, even if ask() has then failed.
  [[nodiscard]] platform::tls_dates certificates() const;
  // The IP addresses of its host name; empty if the lookup fails, or without a name. It blocks.
  [[nodiscard]] std::vector<std::string> look_up() const;

 private:
  struct parts;
  std::unique_ptr<parts> parts_;
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_NODE_CONNECTION_H
