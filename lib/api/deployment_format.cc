// Gives the tool the library's own slot table, markers and directory.

#include "redlock/detail/deployment_format.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "core/safety/directory.h"
#include "core/safety/hash.h"
#include "core/safety/lanes.h"
#include "protocol/markers.h"
#include "protocol/sentinel_roster.h"
#include "protocol/witnesses.h"

namespace redlock::detail {
namespace {

std::vector<std::string_view> fields_of(const reply& list) {
  std::vector<std::string_view> fields;
  fields.reserve(list.items.size());
  for (const reply& item : list.items) fields.emplace_back(item.text);
  return fields;
}

std::optional<protocol::topology_report> read_sentinel_poll(const endpoint& of,
                                                            const witness_poll& poll) {
  std::optional<protocol::topology_report> report =
      protocol::read_sentinel_master(fields_of(poll.said));
  if (!report) return {};
  if (poll.peers.is == reply::type::list) {
    auto& peers = report->peers.emplace();
    for (const reply& row : poll.peers.items) {
      peers.push_back(protocol::read_sentinel_peer(fields_of(row)));
    }
  }
  report->set_sentinel(core::hash_of(poll.sentinel_id), poll.asked, of);
  return report;
}

// Fills in what the table says about unlisted Sentinels. Returns the polls that do not count.
std::set<std::size_t> read_roster(const endpoint& of, const std::vector<witness_poll>& polls,
                                  owner_table& table) {
  protocol::sentinel_roster roster;
  std::set<std::size_t> ignored;
  for (std::size_t i = 0; i < polls.size(); ++i) {
    const auto report = read_sentinel_poll(of, polls[i]);
    if (!report) continue;
    const core::witness_reply& r = report->reply;
    if (report->peers) {
      roster.on_peers(polls[i].asked, r.from, *report->peers, 0);
      roster.on_hosts(polls[i].asked, polls[i].hosts);
    }
    const bool is_duplicate = !r.is_listed && roster.is_listed(r.from);
    const bool is_outsider = !r.is_listed && !is_duplicate && !roster.is_peer(r.from);
    if (is_duplicate || is_outsider) ignored.insert(i);
    if (is_outsider) table.outsiders.push_back(i);
    if (!is_outsider || table.group_size <= r.witnesses) {
      table.group_size = std::max(table.group_size, r.group_size);
    }
  }
  table.sentinels = roster.candidates();
  table.sentinels_down = roster.peers_down();
  return ignored;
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

bool may_hide_sentinels(const endpoint& e) { return protocol::may_hide_sentinels(e); }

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
  std::vector<std::uint64_t> latest_epochs(votes);
  owner_table table;
  const std::set<std::size_t> ignored = read_roster(of, polls, table);
  for (std::size_t i = 0; i < polls.size(); ++i) {
    auto report = is_cluster
                      ? protocol::read_cluster_nodes(polls[i].said.text, slots, polls[i].asked)
                      : read_sentinel_poll(of, polls[i]);
    if (!report) {
      table.malformed.push_back(i);
      continue;
    }
    report->reply.is_listed = protocol::is_listed(polls[i].asked, of);
    if (ignored.contains(i) || !directory.on_reply(report->reply)) continue;
    for (const protocol::announced_master& m : report->masters) {
      // After a failover, Sentinels name the address some seconds before the run ID.
      if (m.address.host.empty()) continue;
      (m.id == report->reply.from ? own_addresses : addresses).emplace(m.id, m.address);
    }
    table.is_failing_over |= report->reply.is_failing_over || report->is_master_down;
    for (core::vote_id v = 0; v < votes; ++v) {
      latest_epochs[v] = std::max(latest_epochs[v], report->reply.terms[v].epoch);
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
    const core::term owner = directory.owner(v).of;
    table.owners.push_back(addresses[owner.server]);
    table.epochs.push_back(owner.epoch);
    table.is_failing_over |= owner.server != 0 && latest_epochs[v] > owner.epoch;
  }
  return table;
}

}  // namespace redlock::detail
