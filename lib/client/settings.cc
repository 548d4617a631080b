// Builds the connection settings for the individual servers of a Sentinel group or a cluster.

#include "client/settings.h"

#include "protocol/witnesses.h"

namespace redlock::client {
namespace {

// Returns the names that the server's certificate may be issued for. The first one is sent as SNI.
std::vector<std::string> server_names(const endpoint& listed, const server_address& at,
                                      const std::string& name, bool accepts_ip) {
  std::vector<std::string> all;
  const auto add = [&all](const std::string& host, bool may_be_numeric = false) {
    const bool counts = !host.empty() && (may_be_numeric || !protocol::is_numeric_host(host));
    if (counts && std::ranges::count(all, host) == 0) all.push_back(host);
  };
  // Accept both the server's own names and those in the URI, since the servers may have separate
  // certificates or share one.
  add(at.host);
  add(name);
  add(listed.host);
  add(at.host,
      accepts_ip || protocol::is_numeric_host(listed.host) || protocol::is_listed(at, listed));
  for (const server_address& one : listed.more_addresses) add(one.host);
  for (const auto& [announced, reachable] : listed.address_map) {
    if (reachable.host != at.host || (reachable.port != 0 && reachable.port != at.port)) continue;
    add(announced.host, true);
    add(reachable.host, true);
  }
  return all;
}

platform::route_request route_within(const endpoint& listed, const server_address& at,
                                     const std::string& name, const access_settings& access) {
  platform::route_request r{.to = listed, .tls = access.tls, .last_tls = access.last_tls};
  r.to.host = at.host;
  r.to.port = at.port;
  r.to.address_map.clear();
  // The user's callback gets the endpoint from the node list, since the user does not know the
  // discovered address.
  if (access.credentials) {
    r.credentials = [ask = access.credentials, listed](const endpoint&) { return ask(listed); };
  }
  r.server_names = server_names(listed, at, name, access.tls.accept_announced_ip);
  return r;
}

}  // namespace

platform::route_request settings::route_to_master(std::size_t entry, const server_address& at,
                                                  const std::string& name) const {
  return route_within(nodes.at(entry), at, name, masters);
}

platform::route_request settings::route_to_witness(std::size_t entry, const server_address& at,
                                                   const std::string& name) const {
  const endpoint& listed = nodes.at(entry);
  if (listed.topology != topology::sentinel) return route_to_master(entry, at, name);
  platform::route_request r = route_within(listed, at, name, sentinels);
  r.to.username = listed.sentinel_username;
  r.to.password = listed.sentinel_password;
  r.to.tls = listed.sentinel_tls.value_or(listed.tls);
  r.to.database = 0;
  return r;
}

}  // namespace redlock::client
