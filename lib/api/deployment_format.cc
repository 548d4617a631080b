#include "api/deployment_format.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "core/safety/directory.h"
#include "core/safety/lanes.h"
#include "core/safety/types.h"
#include "protocol/address_book.h"
#include "protocol/sentinel_members.h"
#include "protocol/stored_format.h"
#include "protocol/witnesses.h"
#include "util/text.h"

namespace redlock::detail {
namespace {

std::vector<std::string_view> fields_of(const protocol::reply& list) {
  std::vector<std::string_view> fields;
  fields.reserve(list.items.size());
  for (const protocol::reply& item : list.items) fields.emplace_back(item.text);
  return fields;
}

std::optional<protocol::topology_report> read_sentinel_poll(const endpoint& of,
                                                            const witness_poll& poll) {
  std::optional<protocol::topology_report> report =
      protocol::read_sentinel_master(fields_of(poll.said));
  if (!report) return {};
  if (poll.peers.is == protocol::reply::type::list) {
    auto& peers = report->peers.emplace();
    for (const protocol::reply& row : poll.peers.items) {
      peers.push_back(protocol::read_sentinel_peer(fields_of(row)));
    }
  }
  for (const protocol::reply& row : poll.replicas.items) {
    report->replicas.push_back(protocol::read_sentinel_replica(fields_of(row)));
  }
  report->set_sentinel(core::hash_of(poll.sentinel_id), poll.asked, of);
  report->map_addresses(of);
  return report;
}

std::optional<protocol::topology_report> read_cluster_poll(const endpoint& of,
                                                           const witness_poll& poll) {
  auto report =
      protocol::read_cluster_nodes(poll.said.text, core::voting_slots(of.votes), poll.asked);
  if (!report) return {};
  report->reply.is_listed = protocol::is_listed(poll.asked, of);
  report->map_addresses(of);
  return report;
}

announcement announcement_in(const protocol::address_book& book, std::uint64_t server) {
  return {book.name_of(server), book.all_addresses_of(server),
          book.announcer_of(book.address_of(server))};
}

// Fills in what the table says about unlisted Sentinels. Returns the polls that do not count.
std::set<std::size_t> read_members(const endpoint& of, const std::vector<witness_poll>& polls,
                                   owner_table& table) {
  protocol::sentinel_members members;
  std::set<std::size_t> ignored;
  for (std::size_t i = 0; i < polls.size(); ++i) {
    const auto report = read_sentinel_poll(of, polls[i]);
    if (!report) continue;
    const core::witness_reply& r = report->reply;
    if (report->peers) {
      members.on_peers(polls[i].asked, r.from, *report->peers, 0);
      members.on_hosts(polls[i].asked, polls[i].hosts);
      for (const protocol::sentinel_peer& p : *report->peers) {
        table.announced.push_back({p.address, {p.address}, polls[i].asked});
      }
    }
    const bool is_duplicate = !r.is_listed && members.is_listed(r.from);
    const bool is_outsider = !r.is_listed && !is_duplicate && !members.is_peer(r.from);
    if (is_duplicate || is_outsider) ignored.insert(i);
    if (is_outsider) table.outsiders.push_back(i);
    if (!is_outsider || table.group_size <= r.witnesses) {
      table.group_size = std::max(table.group_size, r.group_size);
    }
  }
  table.sentinels = members.candidates();
  table.sentinels_down = members.peers_down();
  return ignored;
}

// Finds the witnesses that have yet to see the result of the latest change.
void compare_replies(const std::map<std::size_t, core::witness_reply>& by_poll,
                     const core::directory& owners, owner_table& table) {
  std::vector<core::term> latest;
  for (core::voter_id v = 0; v < table.owners.size(); ++v) {
    const core::term owner = owners.owner(v).of;
    core::term& newest = latest.emplace_back(owner);
    for (const auto& [poll, said] : by_poll) {
      if (said.terms[v].epoch > newest.epoch) newest = said.terms[v];
    }
    table.is_failing_over |= owner.server != 0 && newest != owner;
  }
  for (const auto& [poll, said] : by_poll) {
    if (said.is_failing_over) {
      table.leaders.push_back(poll);
    } else if (said.terms != latest || said.masters != table.masters_id) {
      table.lagging.push_back(poll);
    }
  }
}

}  // namespace

stored_hash read_stored_hash(const protocol::reply& fields) {
  stored_hash hash;
  for (std::size_t i = 1; i < fields.items.size(); i += 2) {
    if (fields.items[i - 1].text == protocol::summary_field) continue;
    const auto entry = protocol::split_hash_entry(fields.items[i].text);
    if (!entry) {
      hash.has_foreign_field = true;
      continue;
    }
    const std::chrono::milliseconds deadline{
        util::number_in<std::int64_t>(entry->deadline).value_or(0)};
    hash.entries.push_back(
        {deadline, entry->is_holder() ? std::optional(std::string(entry->token)) : std::nullopt});
  }
  return hash;
}

std::vector<std::string> write_marker_command(std::string_view tag, std::string_view run_id,
                                              std::string_view replid, std::uint64_t epoch,
                                              std::chrono::milliseconds since_1970) {
  std::string value = std::string(run_id).append(" ").append(replid);
  value += ' ' + std::to_string(epoch) + ' ' + std::to_string(since_1970.count());
  return {"SET", protocol::marker_key(tag), value};
}

owner_table read_polls(const endpoint& of, const std::vector<witness_poll>& polls) {
  const bool is_cluster = of.topology == topology::cluster;
  const std::size_t votes = is_cluster ? core::voting_slots(of.votes).size() : 1;
  // All polls count as sent at the instant of the review, so the window does not matter.
  core::directory directory(votes, std::chrono::seconds{1}, is_cluster);
  protocol::address_book addresses(std::chrono::seconds{1});
  protocol::address_book replicas(std::chrono::seconds{1});
  std::set<std::uint64_t> master_ids;
  std::set<std::uint64_t> replica_ids;
  // The ID of the server that answered each poll.
  std::vector<std::uint64_t> servers(polls.size());
  std::vector<std::uint64_t> masters;
  std::map<std::uint64_t, std::size_t> replies_with_list;
  std::map<std::size_t, core::witness_reply> counted;  // by poll
  owner_table table;
  const std::set<std::size_t> ignored = read_members(of, polls, table);
  for (std::size_t i = 0; i < polls.size(); ++i) {
    auto report = (is_cluster ? read_cluster_poll : read_sentinel_poll)(of, polls[i]);
    if (!report) {
      table.malformed.push_back(i);
      continue;
    }
    servers[i] = report->reply.from;
    if (ignored.contains(i) || !directory.on_reply(report->reply)) continue;
    addresses.on_report(*report, polls[i].asked, {});
    for (const protocol::announced_server& m : report->masters) master_ids.insert(m.id);
    report->masters = std::move(report->replicas);
    replicas.on_report(*report, polls[i].asked, {});
    for (const protocol::announced_server& r : report->masters) replica_ids.insert(r.id);
    table.is_failing_over |= report->reply.is_failing_over || report->is_master_down;
    counted.emplace(i, report->reply);
    if (report->is_migrating) table.migrating.push_back(i);
    for (const protocol::announced_server& m : report->slotless_masters) {
      std::vector<server_address>& all = table.slotless_masters;
      if (std::ranges::count(all, m.address) == 0) all.push_back(m.address);
    }
    if (!is_cluster) continue;
    const std::size_t most = replies_with_list[table.masters_id];
    if (++replies_with_list[report->reply.masters] <= most) continue;
    table.masters_id = report->reply.masters;
    masters = report->reply.master_ids;
  }
  const auto reachability_of = [&](std::uint64_t server, const server_address& at) {
    using enum protocol::reachability;
    const auto poll = std::ranges::find(polls, at, &witness_poll::asked);
    if (!is_cluster || poll == polls.end()) return unknown;
    return servers[static_cast<std::size_t>(poll - polls.begin())] == server ? reachable : failed;
  };
  addresses.choose(reachability_of);
  replicas.choose(reachability_of);
  for (const std::uint64_t id : masters) table.masters.push_back(addresses.address_of(id));
  for (const std::uint64_t id : master_ids)
    table.announced.push_back(announcement_in(addresses, id));
  for (const std::uint64_t id : replica_ids) {
    if (replicas.address_of(id).host.empty() || master_ids.contains(id)) continue;
    table.replicas.push_back(announcement_in(replicas, id));
  }
  directory.update({});
  for (core::voter_id v = 0; v < votes; ++v) {
    const core::term owner = directory.owner(v).of;
    // After a failover, Sentinels name the address some seconds before the run ID.
    table.owners.push_back(addresses.address_of(owner.server));
    table.epochs.push_back(owner.epoch);
    table.is_disputed |= directory.owner(v).is_disputed;
  }
  compare_replies(counted, directory, table);
  return table;
}

}  // namespace redlock::detail
