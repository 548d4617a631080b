// Several addresses of one server are no fault, so the run IDs decide.

#include "diagnostics/shared_names.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <stdexcept>

#include "diagnostics/each_node.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

// Each address needs a thread and a connection. Two servers among these prove the fault.
constexpr std::size_t addresses_max = 64;

// Connections in sequence to one entry: this many at least, and more once it has shown two servers.
constexpr std::size_t visits_min = 8;
constexpr std::size_t visits_max = 2 * addresses_max;

constexpr const char* separate_masters =
    "stop all clients, let their leases end, and list each master by a name or an address of its "
    "own, such as that of its pod or container";

struct server_identity {
  std::string run_id = {};  // empty where nothing listens
  bool is_master = false;
  std::string doubt = {};  // why the server there is unknown
};

server_identity identity_in(const reply& info) {
  auto fields = fields_of(info);
  return {fields["run_id"], fields["role"] == "master"};
}

bool has_run_id(const std::vector<server_identity>& all, const std::string& id) {
  return std::ranges::count(all, id, &server_identity::run_id) > 0;
}

// `servers` are distinct, and `how` says how the node's name leads to them.
finding shared_name(const endpoint& node, const std::vector<server_identity>& servers,
                    const std::string& how) {
  const bool has_one_master = std::ranges::count(servers, true, &server_identity::is_master) < 2;
  const bool are_all_masters = std::ranges::all_of(servers, &server_identity::is_master);
  return {severity::unsafe, "shared_name", node.name(),
          fmt::format("leads to {}{}: {}clients that reach different {} can both "
                      "hold a lock",
                      are_all_masters ? fmt::format("{} different masters", servers.size())
                                      : "several servers",
                      how, has_one_master ? "a replica has no vote, and once it is promoted, " : "",
                      are_all_masters ? "ones" : "masters"),
          separate_masters};
}

server_identity identify(const options& o, std::size_t entry, const std::string& address) {
  detail::node_connection to(o, entry, detail::server_role::master, {address, o.nodes[entry].port});
  try {
    const reply info = to.ask({words{"INFO"}}).front();
    if (info.is == reply::type::error) return {.doubt = info.text};
    return identity_in(info);
  } catch (const std::runtime_error& why) {
    // A server often listens on only one of a name's addresses, such as that for IPv4.
    const bool has_connected = !to.address().empty() || is_refusal(detail::cause_of(why));
    return {.doubt = has_connected ? why.what() : ""};
  }
}

// Returns the servers that answer in turn, or none. A restart changes the run ID too, but the old
// one never returns.
std::vector<server_identity> servers_in_turn(const options& o, std::size_t entry) {
  std::vector<server_identity> seen;
  std::size_t costly_failures = 0;
  for (std::size_t i = 0; i < (seen.size() > 1 ? visits_max : visits_min); ++i) {
    try {
      const reply info = detail::node_connection(o, entry).ask({words{"INFO"}}).front();
      if (info.text.starts_with("NOPERM")) return {};  // each try would add to the ACL log
      server_identity one = identity_in(info);
      if (one.run_id.empty() || (!seen.empty() && seen.back().run_id == one.run_id)) continue;
      if (has_run_id(seen, one.run_id)) return seen;
      seen.push_back(std::move(one));
    } catch (const std::runtime_error& why) {
      const node_trouble cause = detail::cause_of(why);
      if (cause == node_trouble::slow_files || cause == node_trouble::no_credentials) return {};
      // A proxy may have one bad backend among others. But each of these failures takes a
      // timeout, or adds to a log.
      const bool is_costly = is_refusal(cause) || cause == node_trouble::permission ||
                             cause == node_trouble::host_name || cause == node_trouble::silent;
      if (is_costly && ++costly_failures >= (seen.empty() ? 2 : visits_min)) return {};
    }
  }
  return {};
}

findings_and_notes check_name(const options& o, std::size_t entry) {
  std::vector<std::string> addresses = detail::node_connection(o, entry).look_up();
  if (addresses.size() < 2) return {};
  addresses.resize(std::min(addresses.size(), addresses_max));
  std::vector<server_identity> all(addresses.size());
  in_parallel(all.size(), [&](std::size_t i) { all[i] = identify(o, entry, addresses[i]); });

  const std::string name = o.nodes[entry].name();
  findings_and_notes result;
  std::vector<server_identity> servers;
  std::vector<std::string> places;  // the first address of each
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (!all[i].run_id.empty() && !has_run_id(servers, all[i].run_id)) {
      servers.push_back(all[i]);
      places.push_back(addresses[i]);
    }
    if (all[i].doubt.empty()) continue;
    result.notes += printable(
        fmt::format("Note: all addresses of {} must lead to one master. That is unknown for {}: {}",
                    name, addresses[i], all[i].doubt));
    result.notes += '\n';
  }
  if (servers.size() < 2) return result;
  result.findings.push_back(
      shared_name(o.nodes[entry], servers, fmt::format(", at {}", fmt::join(places, ", "))));
  return result;
}

findings_and_notes check_entry(const options& o, std::size_t entry) {
  findings_and_notes result = check_name(o, entry);
  if (!result.findings.empty()) return result;
  const std::vector<server_identity> servers = servers_in_turn(o, entry);
  if (!servers.empty()) result.findings.push_back(shared_name(o.nodes[entry], servers, " in turn"));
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
