#include "sandbox/standalone_masters.h"

#include <fmt/format.h>

#include <algorithm>

#include "api/config/listed_limits.h"
#include "diagnostics/client_view.h"
#include "output/streams.h"
#include "sandbox/server_set.h"

namespace redlock::tool {
namespace {

bool votes_for_new_client(const std::string& uri) {
  const options o{.nodes = {endpoint(uri)}};
  return voters(await_nodes(*start_reader(o), o)) == 1;
}

}  // namespace

std::string start_standalone_masters(server_set& servers, unsigned count,
                                     const standalone_options& o) {
  const auto masters = servers.start(std::vector(count, server_role{.keeps_data = !o.is_guarded}));
  if (o.is_guarded) {
    warn(fmt::format("waiting {} s for the masters' first guard{}", restart_guard_of(o).count(),
                     o.ttl_limit.count() == 0 ? "; --ttl-limit 10s shortens it" : ""));
    servers.sleep_for(restart_guard_of(o));
    for (const server* s : masters) {
      servers.await(*s, "vote",
                    [&] { return votes_for_new_client(standalone_uris({s->port()}, o)); });
    }
  }
  std::vector<std::uint16_t> ports(count);
  std::ranges::transform(masters, ports.begin(), &server::port);
  return standalone_uris(ports, o);
}

std::string standalone_uris(const std::vector<std::uint16_t>& ports, const standalone_options& o) {
  std::string parameters = o.is_guarded ? "" : "?durable=1";
  if (o.ttl_limit.count() != 0) {
    parameters += (o.is_guarded ? '?' : '&') + detail::ttl_limit_parameter(o.ttl_limit);
  }
  std::string uris;
  for (const std::uint16_t port : ports) {
    uris += fmt::format("{}redis://127.0.0.1:{}{}", uris.empty() ? "" : ",", port, parameters);
  }
  return uris;
}

std::chrono::seconds restart_guard_of(const standalone_options& o) {
  if (!o.is_guarded) return {};
  const options client;
  endpoint master;
  master.ttl_limit = o.ttl_limit;
  // A server counts its uptime in whole seconds, so a new client waits for one more (D3).
  const auto with_drift = detail::guarded_ttl(client, master) * (1 + client.drift_factor) +
                          std::chrono::milliseconds{2};
  return std::chrono::ceil<std::chrono::seconds>(with_drift) + std::chrono::seconds{1};
}

}  // namespace redlock::tool
