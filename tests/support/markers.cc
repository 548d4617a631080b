#include "markers.h"

#include <algorithm>
#include <chrono>
#include <stdexcept>
#include <utility>

#include "eventually.h"
#include "redlock/redlock.h"

namespace redlock::live {
namespace {

bool has_marker(const node_status& n) {
  return n.state == node_state::up &&
         (n.ownership == owner_guard::none || n.ownership == owner_guard::new_owner);
}

void write_markers(options o, const std::vector<member*>& owners, std::size_t votes) {
  o.connect_timeout = patience;
  o.hung_timeout = patience;
  const lock_manager locks(std::move(o));
  const bool written = eventually([&] {
    if (!std::ranges::all_of(locks.nodes(), has_marker)) return false;
    std::size_t found = 0;
    for (const member* owner : owners) found += marker_keys(*owner).size();
    return found == votes;
  });
  if (written) return;
  std::string why = "the markers are not written";
  for (const node_status& n : locks.nodes()) why += "; " + n.node + ": " + n.last_error;
  throw std::runtime_error(why);
}

}  // namespace

std::vector<std::string> marker_keys(const member& server) {
  std::vector<std::string> keys;
  for (reply& key : server->require({"KEYS", "redlock-queue:redlock-queue:*owner"}).items) {
    keys.push_back(std::move(key.text));
  }
  return keys;
}

void backdate_markers(const std::string& uri, const tls_options& tls,
                      const std::vector<member*>& owners, std::size_t votes) {
  options o;
  o.nodes = {endpoint(uri)};
  o.tls = tls;
  write_markers(std::move(o), owners, votes);
  constexpr std::chrono::milliseconds age = std::chrono::hours{1};
  for (const member* owner : owners) {
    for (const std::string& key : marker_keys(*owner)) {
      const std::string value = (*owner)->require({"GET", key}).text;
      const std::size_t time = value.rfind(' ') + 1;
      const long long earlier = std::stoll(value.substr(time)) - age.count();
      (*owner)->require({"SET", key, value.substr(0, time) + std::to_string(earlier)});
    }
  }
}

}  // namespace redlock::live
