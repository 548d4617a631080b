// Several addresses of one server are no fault, so the run IDs decide.

#include "diagnostics/shared_names.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <stdexcept>

#include "diagnostics/each_node.h"

namespace redlock::tool {
namespace {

// Each address needs a thread and a connection. Two masters among these prove the fault.
constexpr std::size_t addresses_max = 64;

// Empty if no master answers there. Such an address gives a client no vote.
std::string master_at(const options& o, std::size_t entry, const std::string& address) {
  try {
    detail::node_connection to(o, entry, detail::server_role::master,
                               {address, o.nodes[entry].port});
    auto fields = fields_of(to.ask({words{"INFO"}}).front());
    return fields["role"] == "master" ? fields["run_id"] : "";
  } catch (const std::runtime_error&) {
    return {};
  }
}

std::optional<finding> check_name(const options& o, std::size_t entry) {
  std::vector<std::string> addresses = detail::node_connection(o, entry).look_up();
  if (addresses.size() < 2) return {};
  addresses.resize(std::min(addresses.size(), addresses_max));
  std::vector<std::string> ids(addresses.size());
  in_parallel(ids.size(), [&](std::size_t i) { ids[i] = master_at(o, entry, addresses[i]); });

  std::vector<std::string> masters;  // the first address of each
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const bool is_first = &*std::ranges::find(ids, ids[i]) == &ids[i];
    if (is_first && !ids[i].empty()) masters.push_back(addresses[i]);
  }
  if (masters.size() < 2) return {};
  return finding{severity::unsafe, "shared_name", o.nodes[entry].name(),
                 fmt::format("leads to {} different masters, at {}: clients that reach different "
                             "ones can both hold a lock",
                             masters.size(), fmt::join(masters, ", ")),
                 "stop all clients, let their leases end, and list each master by a name or an "
                 "address of its own, such as that of its pod or container"};
}

}  // namespace

std::vector<finding> find_shared_names(const options& o) {
  std::vector<std::optional<finding>> by_entry(o.nodes.size());
  in_parallel(by_entry.size(), [&](std::size_t entry) {
    if (o.nodes[entry].topology == topology::standalone) by_entry[entry] = check_name(o, entry);
  });
  std::vector<finding> found;
  for (std::optional<finding>& one : by_entry) {
    if (one) found.push_back(*std::move(one));
  }
  return found;
}

}  // namespace redlock::tool
