// Gives the tool the library's own slot table, markers and directory.

#include "redlock/detail/deployment_format.h"

#include <algorithm>
#include <map>
#include <optional>

#include "core/safety/directory.h"
#include "core/safety/hash.h"
#include "core/safety/lanes.h"
#include "protocol/markers.h"
#include "protocol/witnesses.h"

namespace redlock::detail {
namespace {

std::optional<protocol::topology_report> read_sentinel_poll(const endpoint& of,
                                                            const witness_poll& poll) {
  std::vector<std::string_view> fields;
  fields.reserve(poll.said.items.size());
  for (const reply& item : poll.said.items) fields.emplace_back(item.text);
  std::optional<protocol::topology_report> report = protocol::read_sentinel_master(fields);
  if (!report) return {};
  report->reply.from = core::hash_of(poll.sentinel_id);
  report->reply.witnesses = of.more_addresses.size() + 1;
  return report;
}

}  // namespace

std::vector<voting_slot> voting_slots(std::size_t votes) {
  std::vector<voting_slot> all;
  for (const core::hash_slot& slot : core::voting_slots(votes)) {
    all.push_back({all.size() / votes, slot.number, std::string(slot.tag)});
  }
  return all;
}

std::size_t lane_of_resource(std::string_view resource) noexcept { return core::lane_of(resource); }

words write_marker_command(std::string_view tag, std::string_view run_id, std::string_view replid,
                           std::uint64_t epoch, std::chrono::milliseconds since_1970) {
  std::string value = std::string(run_id).append(" ").append(replid);
  value += ' ' + std::to_string(epoch) + ' ' + std::to_string(since_1970.count());
  return {"SET", protocol::marker_key(tag), value};
}

owner_table read_polls(const endpoint& of, const std::vector<witness_poll>& polls) {
  const bool is_cluster = of.topology == topology::cluster;
  const auto slots = is_cluster ? core::voting_slots(of.votes) : std::vector<core::hash_slot>();
  const std::size_t votes = std::max<std::size_t>(slots.size(), 1);
  // All polls count as sent at the instant of the review, so the window does not matter.
  core::directory directory(votes, std::chrono::seconds{1}, is_cluster);
  std::map<std::uint64_t, server_address> addresses;
  std::map<std::uint64_t, server_address> own_addresses;
  std::vector<std::uint64_t> masters;
  std::map<std::uint64_t, std::size_t> replies_with_list;
  owner_table table;
  for (std::size_t i = 0; i < polls.size(); ++i) {
    auto report = is_cluster
                      ? protocol::read_cluster_nodes(polls[i].said.text, slots, polls[i].asked)
                      : read_sentinel_poll(of, polls[i]);
    if (!report) {
      table.malformed.push_back(i);
      continue;
    }
    report->reply.is_listed = protocol::is_listed(polls[i].asked, of);
    if (!directory.on_reply(report->reply)) continue;
    for (const protocol::announced_master& m : report->masters) {
      // After a failover, Sentinels name the address some seconds before the run ID.
      if (m.address.host.empty()) continue;
      (m.id == report->reply.from ? own_addresses : addresses).emplace(m.id, m.address);
    }
    if (!is_cluster) continue;
    const std::size_t most = replies_with_list[table.masters_id];
    if (++replies_with_list[report->reply.masters] <= most) continue;
    table.masters_id = report->reply.masters;
    masters = report->reply.master_ids;
  }
  addresses.merge(own_addresses);  // a master's own line may show its previous address
  for (const std::uint64_t id : masters) table.masters.push_back(addresses[id]);
  directory.review({});
  for (core::vote_id v = 0; v < votes; ++v) {
    table.owners.push_back(addresses[directory.owner(v).of.server]);
  }
  return table;
}

}  // namespace redlock::detail
