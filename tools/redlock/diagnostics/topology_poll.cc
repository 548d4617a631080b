// Polls the listed addresses, and then the masters or Sentinels that their replies name.

#include "diagnostics/topology_poll.h"

#include <algorithm>
#include <stdexcept>

#include "diagnostics/each_node.h"
#include "output/text.h"
#include "protocol/errors.h"
#include "protocol/sentinel_members.h"
#include "util/text.h"

namespace redlock::tool {
namespace {

// The seeds, the masters that they name, and those that replaced masters of an outdated seed. A
// master may have further addresses to try.
constexpr int poll_rounds_max = 6;

void note_refusal(witness_report& w, const reply& r, const char* rule) {
  if (r.is != reply::type::error) return;
  if (w.error.empty()) w.error = r.text;
  w.cause = protocol::trouble_of(w.error);
  if (r.text.starts_with("NOPERM")) w.denied.emplace_back(rule);
}

reply poll_sentinel(detail::node_connection& to, const std::string& group, witness_report& w) {
  const std::vector<reply> said =
      to.ask({words{"SENTINEL", "MYID"}, words{"SENTINEL", "MASTER", group}});
  note_refusal(w, said[0], "+sentinel|myid");
  note_refusal(w, said[1], "+sentinel|master");
  if (said[0].is == reply::type::text) w.sentinel_id = said[0].text;
  if (const std::string others = pairs_of(said[1])["num-other-sentinels"]; !others.empty()) {
    w.sentinels_known = util::number_in<std::size_t>(others).value_or(0) + 1;
  }
  return said[1];
}

reply poll_witness(detail::node_connection& to, const endpoint& e, witness_report& w) {
  try {
    if (e.topology == topology::sentinel) return poll_sentinel(to, e.master_name, w);
    reply said = to.ask({words{"CLUSTER", "NODES"}}).front();
    note_refusal(w, said, "+cluster|nodes");
    return said;
  } catch (const std::runtime_error& why) {
    w.error = why.what();
    w.cause = detail::cause_of(why);
    return {};
  }
}

void ask_for_peers(detail::node_connection& to, const std::string& group, witness_report& w,
                   detail::witness_poll& poll) {
  try {
    poll.peers = to.ask({words{"SENTINEL", "SENTINELS", group}}).front();
    poll.hosts = to.look_up();
    w.denies_peers = poll.peers.is == reply::type::error;
  } catch (const std::runtime_error& why) {
    w.error = why.what();
    w.cause = detail::cause_of(why);
  }
}

bool denies_name(detail::node_connection& to) {
  try {
    return to.ask({words{"CLIENT", "SETNAME", "redlock"}}).front().text.starts_with("NOPERM");
  } catch (const std::runtime_error&) {
    return false;  // it has answered the poll, which is what counts
  }
}

// The replicas that the master knows, as rows of SENTINEL REPLICAS.
reply replicas_of_master(const options& o, std::size_t entry, const server_address& at) {
  detail::node_connection to(o, entry, detail::server_role::master, at);
  reply rows{.is = reply::type::list, .text = {}, .number = 0, .items = {}};
  for (const auto& [name, value] : fields_of(to.ask({words{"INFO", "replication"}}).front())) {
    const std::size_t port = value.find(",port=");
    if (!name.starts_with("slave") || !value.starts_with("ip=") || port == value.npos) continue;
    const std::string rest = value.substr(port + 6);
    std::vector<reply>& row = rows.items.emplace_back().items;
    for (std::string& word : words{"runid", name, "ip", value.substr(3, port - 3), "port",
                                   rest.substr(0, rest.find(','))}) {
      row.emplace_back().text = std::move(word);
    }
  }
  return rows;
}

// The master stands in for Sentinels that deny the command. It omits replicas that are down.
void ask_for_replicas(const options& o, std::size_t entry, const topology_poll& s,
                      std::vector<detail::witness_poll>& polls) {
  const auto poll =
      std::ranges::find_if(polls, [](const auto& p) { return !p.said.items.empty(); });
  if (poll == polls.end()) return;
  try {
    detail::node_connection to(o, entry, detail::server_role::witness, poll->asked);
    poll->replicas = to.ask({words{"SENTINEL", "REPLICAS", o.nodes[entry].master_name}}).front();
    if (poll->replicas.is != reply::type::error || s.table.owners.front().host.empty()) return;
    poll->replicas = replicas_of_master(o, entry, s.table.owners.front());
  } catch (const std::runtime_error&) {
    return;  // other findings report that server
  }
}

// Rows that come from the master have neither field.
bool has_no_successor(const detail::witness_poll& poll) {
  const auto is_eligible = [](const reply& row) {
    auto fields = pairs_of(row);
    return fields["slave-priority"] != "0" && !fields["flags"].contains("_down") &&
           !fields["flags"].contains("disconnected");
  };
  return poll.replicas.is == reply::type::list &&
         std::ranges::none_of(poll.replicas.items, is_eligible);
}

// Sentinels may know their master by different addresses. Takes the first at which it answers.
void choose_master_address(const options& o, std::size_t entry, topology_poll& s,
                           const std::vector<detail::witness_poll>& polls) {
  server_address& owner = s.table.owners.front();
  const auto names_it = [&](const detail::announcement& a) {
    return a.addresses.size() > 1 && a.addresses.front() == owner;
  };
  const auto master = std::ranges::find_if(s.table.announced, names_it);
  if (master == s.table.announced.end()) return;
  for (server_address& at : master->addresses) {
    try {
      detail::node_connection to(o, entry, detail::server_role::master, at, master->name.host);
      const std::string id = fields_of(to.ask({words{"INFO", "server"}}).front())["run_id"];
      const auto has_id = [&id](const auto& poll) { return pairs_of(poll.said)["runid"] == id; };
      if (id.empty() || std::ranges::none_of(polls, has_id)) continue;
    } catch (const std::runtime_error&) {
      continue;
    }
    owner = at;
    return std::swap(master->addresses.front(), at);
  }
}

// Adds a report for each address that has none yet. Returns false if there was no such address.
bool add_witnesses(topology_poll& s, const std::vector<server_address>& addresses) {
  const std::size_t before = s.witnesses.size();
  for (const server_address& at : addresses) {
    const bool is_known = std::ranges::count(s.witnesses, at, &witness_report::at) > 0;
    if (!is_known && !at.host.empty()) s.witnesses.push_back({at});
  }
  return s.witnesses.size() > before;
}

// The unlisted addresses to poll, as far as the replies so far name them.
std::vector<server_address> named_addresses(const endpoint& e, const detail::owner_table& table,
                                            poll_scope scope) {
  if (e.topology != topology::cluster) return table.sentinels;
  std::vector<server_address> all = table.masters;
  if (scope != poll_scope::all_nodes) return all;
  all.insert(all.end(), table.slotless_masters.begin(), table.slotless_masters.end());
  for (const detail::announcement& r : table.replicas) all.push_back(r.addresses.front());
  return all;
}

topology_poll poll_entry(const options& o, std::size_t entry, poll_scope scope) {
  const endpoint& e = o.nodes[entry];
  topology_poll s;
  std::vector<detail::witness_poll> polls;  // one for each witness
  const bool is_cluster = e.topology == topology::cluster;
  const bool finds_peers = o.restart_guard && e.restart_guard && protocol::may_hide_sentinels(e);
  std::size_t listed = 0;
  for (int round = 0; round < poll_rounds_max; ++round) {
    if (!add_witnesses(s, round == 0 ? listed_addresses(e) : named_addresses(e, s.table, scope))) {
      break;
    }
    if (round == 0) listed = s.witnesses.size();
    const std::size_t first = polls.size();
    polls.resize(s.witnesses.size());
    in_parallel(polls.size() - first, [&](std::size_t i) {
      witness_report& w = s.witnesses[first + i];
      const detail::announcement* const known = announcement_at(s, w.at);
      detail::node_connection to(o, entry, detail::server_role::witness, w.at,
                                 known != nullptr ? known->name.host : "");
      const reply said = poll_witness(to, e, w);
      polls[first + i].asked = w.at;
      if (!w.error.empty()) return;
      polls[first + i] = {w.at, w.sentinel_id, said};
      if (finds_peers && round == 0) ask_for_peers(to, e.master_name, w, polls[first + i]);
      if (!is_cluster && scope != poll_scope::witnesses) w.denies_name = denies_name(to);
    });
    s.table = detail::read_polls(e, polls);
  }
  for (const std::size_t i : s.table.malformed) {
    if (s.witnesses[i].error.empty()) s.witnesses[i].error = "its reply is malformed";
  }
  for (const std::size_t i : s.table.outsiders) {
    s.witnesses[i].error = "its ID is unknown to the listed Sentinels";
  }
  for (const std::size_t i : s.table.leaders) s.witnesses[i].leads_failover = true;
  for (const std::size_t i : s.table.lagging) s.witnesses[i].is_lagging = true;
  for (const std::size_t i : s.table.migrating) s.witnesses[i].is_migrating = true;
  if (!is_cluster) {
    s.discovered.assign(s.witnesses.begin() + static_cast<std::ptrdiff_t>(listed),
                        s.witnesses.end());
    s.witnesses.resize(listed);
    choose_master_address(o, entry, s, polls);
    if (scope != poll_scope::witnesses) {
      ask_for_replicas(o, entry, s, polls);
      s.has_no_successor = std::ranges::any_of(polls, has_no_successor);
      s.table.replicas = detail::read_polls(e, polls).replicas;
    }
  }
  // An address that a master does not need is no fault.
  const auto is_spare = [&](const witness_report& w) {
    return std::ranges::count(s.table.masters, w.at) == 0 &&
           std::ranges::any_of(s.table.announced, [&w](const detail::announcement& a) {
             return std::ranges::count(a.addresses, w.at) > 0 && a.addresses.front() != w.at;
           });
  };
  const auto unlisted = s.witnesses.begin() + static_cast<std::ptrdiff_t>(listed);
  s.witnesses.erase(std::remove_if(unlisted, s.witnesses.end(), is_spare), s.witnesses.end());
  return s;
}

}  // namespace

std::vector<topology_poll> poll_entries(const options& o, poll_scope scope) {
  std::vector<topology_poll> all(o.nodes.size());
  in_parallel(all.size(), [&](std::size_t entry) {
    if (o.nodes[entry].topology != topology::standalone) all[entry] = poll_entry(o, entry, scope);
  });
  return all;
}

}  // namespace redlock::tool
