// How the servers of a Sentinel group or a cluster are reached.

#include "client/settings.h"

#include "protocol/witnesses.h"

namespace redlock::client {

platform::route_request settings::route_to_master(std::size_t entry,
                                                  const server_address& at) const {
  const endpoint& listed = nodes.at(entry);
  platform::route_request r{.to = listed, .tls = tls};
  r.to.host = at.host;
  r.to.port = at.port;
  // The callback is asked about the entry that the user knows.
  if (credentials)
    r.credentials = [ask = credentials, listed](const endpoint&) { return ask(listed); };
  // Servers that announce only an IP address usually share a certificate for the listed name.
  if (tls.server_name.empty() && protocol::is_numeric_host(at.host) &&
      !protocol::is_numeric_host(listed.host)) {
    r.tls.server_name = listed.host;
  }
  return r;
}

platform::route_request settings::route_to_witness(std::size_t entry,
                                                   const server_address& at) const {
  platform::route_request r = route_to_master(entry, at);
  if (r.to.topology == topology::sentinel) {
    r.to.username = r.to.sentinel_username;
    r.to.password = r.to.sentinel_password;
    r.to.database = 0;
    r.credentials = nullptr;
    if (protocol::is_listed(at, nodes[entry])) r.tls = tls;
  }
  return r;
}

}  // namespace redlock::client
