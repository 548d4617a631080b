// Polls the listed addresses, and then the masters or Sentinels that their replies name.

#include "diagnostics/survey.h"

#include <algorithm>
#include <stdexcept>

#include "diagnostics/each_node.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

// The seeds, the masters that they name, and those that replaced masters of an outdated seed.
constexpr int poll_rounds_max = 3;

void note_refusal(witness_report& w, const reply& r, const char* rule) {
  if (r.is != reply::type::error) return;
  if (w.error.empty()) w.error = r.text;
  if (r.text.starts_with("NOPERM")) w.denied.emplace_back(rule);
}

reply poll_sentinel(detail::node_connection& to, const std::string& group, witness_report& w) {
  const std::vector<reply> said =
      to.ask({words{"SENTINEL", "MYID"}, words{"SENTINEL", "MASTER", group}});
  note_refusal(w, said[0], "+sentinel|myid");
  note_refusal(w, said[1], "+sentinel|master");
  if (said[0].is == reply::type::text) w.sentinel_id = said[0].text;
  if (const std::string others = pairs_of(said[1])["num-other-sentinels"]; !others.empty()) {
    w.sentinels_known = static_cast<std::size_t>(std::max<std::int64_t>(number_in(others), 0)) + 1;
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
  }
}

// Adds a report for each address that has none yet. Returns false if there was no such address.
bool add_witnesses(survey& s, const std::vector<server_address>& addresses) {
  const std::size_t before = s.witnesses.size();
  for (const server_address& at : addresses) {
    const bool is_known = std::ranges::count(s.witnesses, at, &witness_report::at) > 0;
    if (!is_known && !at.host.empty()) s.witnesses.push_back({at});
  }
  return s.witnesses.size() > before;
}

survey survey_entry(const options& o, std::size_t entry) {
  const endpoint& e = o.nodes[entry];
  survey s;
  std::vector<detail::witness_poll> polls;  // one for each witness
  const bool is_cluster = e.topology == topology::cluster;
  const bool finds_peers = o.restart_guard && e.restart_guard && detail::may_hide_sentinels(e);
  std::size_t listed = 0;
  for (int round = 0; round < poll_rounds_max; ++round) {
    const std::vector<server_address>& named = is_cluster ? s.table.masters : s.table.sentinels;
    if (!add_witnesses(s, round == 0 ? listed_addresses(e) : named)) break;
    if (round == 0) listed = s.witnesses.size();
    const std::size_t first = polls.size();
    polls.resize(s.witnesses.size());
    in_parallel(polls.size() - first, [&](std::size_t i) {
      witness_report& w = s.witnesses[first + i];
      detail::node_connection to(o, entry, detail::server_role::witness, w.at);
      const reply said = poll_witness(to, e, w);
      if (!w.error.empty()) return;
      polls[first + i] = {w.at, w.sentinel_id, said};
      if (finds_peers && round == 0) ask_for_peers(to, e.master_name, w, polls[first + i]);
    });
    s.table = detail::read_polls(e, polls);
  }
  for (const std::size_t i : s.table.malformed) {
    if (s.witnesses[i].error.empty()) s.witnesses[i].error = "its reply is malformed";
  }
  for (const std::size_t i : s.table.outsiders) {
    s.witnesses[i].error = "its ID is unknown to the listed Sentinels";
  }
  if (!is_cluster) {
    s.discovered.assign(s.witnesses.begin() + static_cast<std::ptrdiff_t>(listed),
                        s.witnesses.end());
    s.witnesses.resize(listed);
  }
  return s;
}

}  // namespace

std::vector<survey> survey_entries(const options& o) {
  std::vector<survey> all(o.nodes.size());
  in_parallel(all.size(), [&](std::size_t entry) {
    if (o.nodes[entry].topology != topology::standalone) all[entry] = survey_entry(o, entry);
  });
  return all;
}

}  // namespace redlock::tool
