// One thread for each node.

#include "diagnostics/each_node.h"

#include <algorithm>
#include <future>
#include <string_view>

namespace redlock::tool {

void in_parallel(std::size_t count, const std::function<void(std::size_t)>& f) {
  std::vector<std::future<void>> all;
  all.reserve(count);
  for (std::size_t i = 0; i < count; ++i) all.push_back(std::async(std::launch::async, f, i));
  for (std::future<void>& one : all) one.get();
}

detail::node_connection connection_to(const options& o, const voting_server& s) {
  if (s.topology == topology::standalone) return {o, s.entry};
  return {o, s.entry, detail::server_role::master, s.address,
          s.announced ? s.announced->name.host : ""};
}

void for_each_server(const options& o, const vote_map& map,
                     const std::function<void(std::size_t, detail::node_connection&)>& f) {
  in_parallel(map.servers.size(), [&](std::size_t i) {
    if (!map.servers[i].error.empty()) return;
    detail::node_connection to = connection_to(o, map.servers[i]);
    f(i, to);
  });
}

vote_map find_votes(const options& o) { return map_votes(o.nodes, poll_entries(o)); }

std::map<std::string, std::string> fields_of(const reply& info) {
  std::map<std::string, std::string> fields;
  std::string_view text = info.text;
  while (!text.empty()) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    if (line.ends_with('\r')) line.remove_suffix(1);
    const std::size_t colon = line.find(':');
    if (colon != line.npos) fields.emplace(line.substr(0, colon), line.substr(colon + 1));
  }
  return fields;
}

std::map<std::string, std::string> pairs_of(const reply& list) {
  std::map<std::string, std::string> pairs;
  for (std::size_t i = 0; i + 1 < list.items.size(); i += 2) {
    pairs[list.items[i].text] = list.items[i + 1].text;
  }
  return pairs;
}

}  // namespace redlock::tool
