// Several addresses of one server are no fault, so the run IDs decide.

#include "diagnostics/shared_names.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <stdexcept>

#include "diagnostics/each_node.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

// Each address needs a thread and a connection. Two masters among these prove the fault.
constexpr std::size_t addresses_max = 64;

// Connections in sequence to one entry: this many at least, and more once it has shown two masters.
constexpr std::size_t visits_min = 8;
constexpr std::size_t visits_max = 2 * addresses_max;

constexpr const char* separate_masters =
    "stop all clients, let their leases end, and list each master by a name or an address of its "
    "own, such as that of its pod or container";

std::string master_id_in(const reply& info) {
  auto fields = fields_of(info);
  return fields["role"] == "master" ? fields["run_id"] : "";
}

struct server_identity {
  std::string master_id = {};  // empty for a replica, and where nothing listens
  std::string doubt = {};      // why the server there is unknown
};

server_identity identify(const options& o, std::size_t entry, const std::string& address) {
  detail::node_connection to(o, entry, detail::server_role::master, {address, o.nodes[entry].port});
  try {
    const reply info = to.ask({words{"INFO"}}).front();
    if (info.is == reply::type::error) return {.doubt = info.text};
    return {master_id_in(info)};
  } catch (const std::runtime_error& why) {
    // A server often listens on only one of a name's addresses, such as that for IPv4.
    const bool has_connected = !to.address().empty() || is_refusal(detail::cause_of(why));
    return {.doubt = has_connected ? why.what() : ""};
  }
}

// A restart changes the run ID too, but the old one never returns.
bool takes_turns(const options& o, std::size_t entry) {
  std::vector<std::string> ids;  // without immediate repeats
  std::size_t costly_failures = 0;
  for (std::size_t i = 0; i < (ids.size() > 1 ? visits_max : visits_min); ++i) {
    try {
      const reply info = detail::node_connection(o, entry).ask({words{"INFO"}}).front();
      if (info.text.starts_with("NOPERM")) return false;  // each try would add to the ACL log
      const std::string id = master_id_in(info);
      if (id.empty() || (!ids.empty() && ids.back() == id)) continue;
      if (std::ranges::count(ids, id) > 0) return true;
      ids.push_back(id);
    } catch (const std::runtime_error& why) {
      // A proxy may have one bad backend among others. But each of these failures takes a
      // timeout, or adds to a log.
      const node_trouble cause = detail::cause_of(why);
      const bool is_costly = is_refusal(cause) || cause == node_trouble::permission ||
                             cause == node_trouble::host_name || cause == node_trouble::silent;
      if (is_costly && ++costly_failures >= (ids.empty() ? 2 : visits_min)) return false;
    }
  }
  return false;
}

findings_and_notes check_name(const options& o, std::size_t entry) {
  std::vector<std::string> addresses = detail::node_connection(o, entry).look_up();
  if (addresses.size() < 2) return {};
  addresses.resize(std::min(addresses.size(), addresses_max));
  std::vector<server_identity> all(addresses.size());
  in_parallel(all.size(), [&](std::size_t i) { all[i] = identify(o, entry, addresses[i]); });

  const std::string name = o.nodes[entry].name();
  findings_and_notes result;
  std::set<std::string> ids;
  std::vector<std::string> masters;  // the first address of each
  for (std::size_t i = 0; i < all.size(); ++i) {
    const std::string& id = all[i].master_id;
    if (!id.empty() && ids.insert(id).second) masters.push_back(addresses[i]);
    if (all[i].doubt.empty()) continue;
    result.notes += printable(
        fmt::format("Note: all addresses of {} must lead to one master. That is unknown for {}: {}",
                    name, addresses[i], all[i].doubt));
    result.notes += '\n';
  }
  if (masters.size() < 2) return result;
  result.findings.push_back(
      {severity::unsafe, "shared_name", name,
       fmt::format("leads to {} different masters, at {}: clients that reach different ones can "
                   "both hold a lock",
                   masters.size(), fmt::join(masters, ", ")),
       separate_masters});
  return result;
}

findings_and_notes check_entry(const options& o, std::size_t entry) {
  findings_and_notes result = check_name(o, entry);
  if (!result.findings.empty() || !takes_turns(o, entry)) return result;
  result.findings.push_back({severity::unsafe, "shared_name", o.nodes[entry].name(),
                             "leads to different masters in turn: clients that reach different "
                             "ones can both hold a lock",
                             separate_masters});
  return result;
}

}  // namespace

findings_and_notes find_shared_names(const options& o) {
  std::vector<findings_and_notes> by_entry(o.nodes.size());
  in_parallel(by_entry.size(), [&](std::size_t entry) {
    if (o.nodes[entry].topology == topology::standalone) by_entry[entry] = check_entry(o, entry);
  });
  findings_and_notes all;
  for (findings_and_notes& one : by_entry) {
    std::ranges::move(one.findings, std::back_inserter(all.findings));
    all.notes += one.notes;
  }
  return all;
}

}  // namespace redlock::tool
