// How the servers of a Sentinel group or a cluster are reached.

#include "client/settings.h"

#include "protocol/witnesses.h"

namespace redlock::client {
namespace {

// What the server's certificate may have. The first is sent as SNI.
std::vector<std::string> server_names(const endpoint& listed, const server_address& at,
                                      const std::string& name, bool accepts_ip) {
  std::vector<std::string> all;
  const auto add = [&all](const std::string& host, bool may_be_numeric = false) {
    const bool counts = !host.empty() && (may_be_numeric || !protocol::is_numeric_host(host));
    if (counts && std::ranges::count(all, host) == 0) all.push_back(host);
  };
  // The servers may share one certificate, or each have its own.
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
  platform::route_request r{.to = listed, .tls = access.tls};
  r.to.host = at.host;
  r.to.port = at.port;
  r.to.address_map.clear();
  // The callback is asked about the entry that the user knows.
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
