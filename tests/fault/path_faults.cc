// What befalls the bytes between a client and a server.

#include <chrono>
#include <set>
#include <vector>

#include "faults.h"

namespace redlock::fault {
namespace {

using live::direction;
using live::proxy;
using namespace std::chrono_literals;

// No RESP reply or request begins like that: an injected reply that were well-formed could not be
// told from a true one by any client of the protocol.
constexpr std::string_view nonsense = "\xff?";
constexpr std::int64_t nonsense_bytes_max = 50;

// What is done to one direction of a path until it is let pass again.
template <class Begin>
void add(std::vector<fault_kind>& all, ground& where, std::string_view requests,
         std::string_view replies, std::int64_t longest_ms, Begin begin) {
  for (const direction d : {direction::requests, direction::replies}) {
    all.push_back({d == direction::requests ? requests : replies, target::path, 2, longest_ms,
                   [&where, d, begin](std::size_t i) {
                     begin(where.path(i), d);
                     return [&where, d, i] { where.path(i).pass(d); };
                   }});
  }
}

// What is done to a whole path, and what ends it.
template <class Begin, class End>
void add(std::vector<fault_kind>& all, ground& where, std::string_view name,
         std::int64_t longest_ms, Begin begin, End end) {
  all.push_back({name, target::path, 2, longest_ms, [&where, begin, end](std::size_t i) {
                   begin(where.path(i));
                   return [&where, end, i] { end(where.path(i)); };
                 }});
}

// Puts each server on the side of one group of clients, and cuts all paths between the sides.
std::function<void()> split(ground& where, random& chance) {
  std::vector<std::size_t> side(where.nodes.size());
  for (std::size_t& one : side) one = chance.index(groups_count);
  for (std::size_t i = 0; i < where.paths.size(); ++i) {
    const std::size_t own = side[i % side.size()];
    std::set<live::loopback_host> others;
    for (std::size_t group = 0; group < groups_count; ++group) {
      // A standalone master has one path for each group.
      const bool uses_path = !where.members.empty() || group == i / side.size();
      if (group != own && uses_path) others.insert(where.client_hosts.at(group));
    }
    for (std::size_t m = 0; m < where.members.size(); ++m) {
      if (side[m] != own) others.insert(where.members[m]->host());
    }
    where.block(i, &ground::blocks::by_split, others);
  }
  return [&where] {
    for (std::size_t i = 0; i < where.paths.size(); ++i) {
      where.block(i, &ground::blocks::by_split, {});
    }
  };
}

}  // namespace

std::vector<fault_kind> path_faults(ground& where, random& chance) {
  std::vector<fault_kind> all;
  add(all, where, "requests delayed", "replies delayed", 1500,
      [&chance](proxy& p, direction d) { p.delay(d, chance.milliseconds(1, 150)); });
  add(all, where, "requests held, delivered late", "replies held, delivered late", 3000,
      [](proxy& p, direction d) { p.hold(d); });
  add(all, where, "requests dropped", "replies dropped", 1500,
      [](proxy& p, direction d) { p.swallow(d); });
  add(all, where, "requests trickling", "replies trickling", 1500,
      [&chance](proxy& p, direction d) { p.trickle(d, chance.milliseconds(1, 10)); });
  add(all, where, "requests half-closed", "replies half-closed", 0,
      [](proxy& p, direction d) { p.half_close(d); });
  // The path to a member also carries replication, which nonsense would corrupt.
  if (where.kind == topology::standalone) {
    add(all, where, "nonsense among requests", "nonsense among replies", 0,
        [&chance](proxy& p, direction d) {
          const auto size = static_cast<std::size_t>(chance.number(0, nonsense_bytes_max));
          p.inject(d, std::string(nonsense) + chance.bytes(size));
        });
  }
  add(
      all, where, "connections stranded, delivered late", 3000, [](proxy& p) { p.strand(); },
      [](proxy& p) { p.thaw(); });
  add(
      all, where, "connections reset", 0, [](proxy& p) { p.cut(); }, [](proxy&) {});
  add(
      all, where, "connections refused", 1500, [](proxy& p) { p.refuse(); },
      [](proxy& p) { p.accept(); });
  // Only those of clients, because a replica or a Sentinel would not notice for up to a minute.
  const std::set clients(where.client_hosts.begin(), where.client_hosts.end());
  add(
      all, where, "connections vanished", 0, [clients](proxy& p) { p.vanish(clients); },
      [](proxy&) {});
  all.push_back({"network split", target::network, 2, 4000,
                 [&where, &chance](std::size_t /*place*/) { return split(where, chance); }});
  return all;
}

}  // namespace redlock::fault
