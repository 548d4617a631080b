// Compares the entries of a node list. "rediss://a,b,c/2" reads like one URI with three hosts, but
// would send the password to b in plain text, and put only c into database 2.

#include "api/config/node_entries.h"

#include <algorithm>
#include <span>
#include <string>
#include <tuple>

#include "api/config/uri.h"

namespace redlock::detail {
namespace {

constexpr std::size_t shown_nodes_max = 7;

// The first kind of setting in which two standalone nodes differ; empty if there is none.
std::string_view difference_between(const endpoint& a, const endpoint& b) {
  const auto parameters = [](const endpoint& e) {
    return std::tie(e.durable, e.ttl_limit, e.fence_retention, e.restart_guard);
  };
  if (a.tls != b.tls) return "TLS";
  if (a.username != b.username || a.password != b.password) return "its login";
  if (a.database != b.database) return "its database";
  return parameters(a) != parameters(b) ? "its parameters" : "";
}

// Gives `e` the settings of `other` for which it has only the default.
void complete_from(endpoint& e, const endpoint& other) {
  e.tls = e.tls || (other.tls && e.unix_path.empty());
  if (e.username.empty() && e.password.empty()) {
    e.username = other.username;
    e.password = other.password;
  }
  if (e.database == 0) e.database = other.database;
  e.durable = e.durable || other.durable;
  if (e.ttl_limit.count() == 0) e.ttl_limit = other.ttl_limit;
  if (e.fence_retention.count() == 0) e.fence_retention = other.fence_retention;
  e.restart_guard = e.restart_guard && other.restart_guard;
}

std::string full_uri(endpoint e) {
  // Other clients take a lone name before the '@' for the password.
  if (e.password.empty() && !e.username.empty()) e.username = "USER";
  return masked_uri(e);
}

// The list that was probably meant, in which each setting applies to all nodes.
std::string full_list(std::span<const node_entry> entries) {
  std::string list;
  for (const node_entry& entry : entries.first(std::min(entries.size(), shown_nodes_max))) {
    endpoint e = entry.node;
    for (const node_entry& other : entries) complete_from(e, other.node);
    list += (list.empty() ? "" : ",") + full_uri(e);
  }
  return entries.size() > shown_nodes_max ? list + ",..." : list;
}

}  // namespace

node_entry parse_entry(std::string_view uri) {
  return {endpoint(uri), !scheme_prefix(uri).empty()};
}

std::vector<endpoint> nodes_of(const std::vector<node_entry>& entries) {
  // If the first entry without a scheme agrees with all others, so do the later ones.
  if (const auto bare = std::ranges::find(entries, false, &node_entry::has_scheme);
      bare != entries.end()) {
    const auto name_of = [&](auto at) {
      return "node " + std::to_string(at - entries.begin() + 1);
    };
    const auto reject = [&](const std::string& why) {
      throw lock_error(
          failure(errc::invalid_argument, name_of(bare) + " has no scheme, and " + why));
    };
    const auto deployment = std::ranges::find_if(
        entries, [](const node_entry& e) { return e.node.topology != topology::standalone; });
    if (deployment != entries.end()) {
      reject(name_of(deployment) + " is a Sentinel group or a cluster: write " +
             full_uri(bare->node) + " for an independent master, or add &addr=" +
             masked_address({bare->node.host, bare->node.port}) +
             " to that URI for one of its own");
    }
    for (auto other = entries.begin(); other != entries.end(); ++other) {
      const std::string_view setting = difference_between(bare->node, other->node);
      if (setting.empty()) continue;
      reject("differs from " + name_of(other) + " in " + std::string(setting) +
             ": each URI applies to one node, so write all in full, as in " + full_list(entries));
    }
  }
  std::vector<endpoint> nodes;
  nodes.reserve(entries.size());
  for (const node_entry& entry : entries) nodes.push_back(entry.node);
  return nodes;
}

}  // namespace redlock::detail
