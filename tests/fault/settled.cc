#include "settled.h"

#include <algorithm>
#include <set>
#include <sstream>
#include <string>

namespace redlock::fault {
namespace {

bool is_running(const live::member& one) { return one->answers(); }

// The ID, epoch and slots of each master, according to one node.
std::set<std::string> masters_shown_by(const live::member& node) {
  std::set<std::string> masters;
  std::istringstream lines(node->require({"CLUSTER", "NODES"}).text);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream fields(line);
    std::string id;
    std::string flags;
    std::string epoch;
    std::string slots;
    std::string other;
    fields >> id >> other >> flags >> other >> other >> other >> epoch >> other;
    std::getline(fields, slots);
    if (flags.find("master") == std::string::npos) continue;
    masters.insert(id.append(" ").append(epoch).append(slots));
  }
  return masters;
}

}  // namespace

bool is_settled(live::sentinel_group& group) {
  if (!std::ranges::all_of(group.servers(), is_running)) return false;
  if (!std::ranges::all_of(group.sentinels(), is_running)) return false;
  const live::member& master = group.master();
  const std::string epoch = group.shown(0, "config-epoch");
  for (std::size_t i = 0; i < group.sentinels().size(); ++i) {
    if (&group.master(i) != &master || group.shown(i, "config-epoch") != epoch) return false;
    if (!group.shown(i, "failover-state").empty()) return false;
  }
  return std::ranges::all_of(group.servers(), [&master](const live::member& one) {
    return one.is_master() == (&one == &master);
  });
}

bool is_settled(live::cluster& nodes) {
  if (!std::ranges::all_of(nodes, is_running)) return false;
  const std::set<std::string> first = masters_shown_by(nodes[0]);
  return std::ranges::all_of(
      nodes, [&first](const live::member& one) { return masters_shown_by(one) == first; });
}

bool is_settled(ground& where, std::size_t place) {
  return where.cluster ? is_settled(*where.cluster)
                       : is_settled(group_of(where, *where.members[place]));
}

live::sentinel_group& group_of(ground& where, const live::member& one) {
  const auto is_it = [&one](const live::member& other) { return &other == &one; };
  return *std::ranges::find_if(where.sentinel_groups, [&is_it](live::sentinel_group& group) {
    return std::ranges::any_of(group.servers(), is_it) ||
           std::ranges::any_of(group.sentinels(), is_it);
  });
}

}  // namespace redlock::fault
