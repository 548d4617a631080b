// One function for each kind of finding.

#include "diagnostics/deployment_diagnosis.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <utility>

#include "core/safety/lanes.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

// The fewest of which a majority survives one failure.
constexpr std::size_t witnesses_min = 3;

constexpr std::string_view list_all_sentinels =
    "list all with addr=, on all clients (see --change-to)";

class deployment_diagnosis {
 public:
  deployment_diagnosis(const endpoint& e, const topology_poll& s) : entry_(e), poll_(s) {}

  std::vector<finding> run() {
    for (const witness_report& w : poll_.witnesses) check_witness(w);
    if (is_cluster()) {
      check_master_count();
      check_shared_lanes();
    } else {
      for (const witness_report& w : leaders_of(poll_)) add_leader(w);
      check_sentinel_count();
    }
    return std::move(found_);
  }

 private:
  bool is_cluster() const { return entry_.topology == topology::cluster; }

  void add(severity s, std::string name, std::string node, std::string what, std::string fix) {
    found_.push_back({s, std::move(name), std::move(node), std::move(what), std::move(fix)});
  }

  void check_witness(const witness_report& w) {
    if (!w.denied.empty()) return add_denial(w);
    // diagnose() reports a master with votes that cannot be reached.
    const bool has_votes = is_cluster() && std::ranges::count(poll_.table.owners, w.at) > 0;
    if (!w.error.empty() && !has_votes) {
      const detail::announcement* const announced =
          is_cluster() ? announcement_at(poll_, w.at) : nullptr;
      const finding cause = connection_finding(w.error, w.cause, contact_of(w), announced);
      add(severity::weak, "witness", w.at.name(),
          fmt::format("does not answer as a {} of {}: {}", is_cluster() ? "node" : "Sentinel",
                      entry_.name(), cause.what),
          cause.fix);
    }
    if (w.denies_name) {
      add(severity::weak, "rights", w.at.name(),
          fmt::format("does not let user {} {}", user_name(), purpose::name),
          acl_fix(cli_for(w), user_name(), " '+client|setname'", /*is_sentinel=*/true));
    }
    if (const witness_report* first = first_with_id(w); first != &w) {
      add(severity::weak, "duplicate_witness", w.at.name(),
          "has the same ID as " + first->at.name() + ": it counts once, but raises the majority",
          "likely causes: one Sentinel under two addresses, a copied configuration file");
    }
  }

  void add_leader(const witness_report& w) {
    add(severity::weak, "failover_leader", w.at.name(),
        fmt::format("{}: locks need a majority of the group without it", leads_failover_text),
        fmt::format("if this lasts, look for a replica that is down or cannot sync: {} SENTINEL "
                    "REPLICAS {}; five Sentinels can spare a leader and one more",
                    cli_for(w), shell_word(entry_.master_name)));
  }

  std::string user_name() const {
    const std::string& user = is_cluster() ? entry_.username : entry_.sentinel_username;
    return user.empty() ? "default" : user;
  }

  void add_denial(const witness_report& w) {
    const std::string user = user_name();
    std::string rules;
    for (const std::string& rule : w.denied) rules += " " + shell_word(rule);
    add(severity::unsafe, "rights", w.at.name(),
        "does not let user " + user + " ask which server is the master",
        acl_fix(cli_for(w), user, rules, !is_cluster()));
  }

  contact contact_of(const witness_report& w) const {
    endpoint direct = entry_;
    direct.host = w.at.host;
    direct.port = w.at.port;
    if (!is_cluster()) {
      direct.username = entry_.sentinel_username;
      direct.password = entry_.sentinel_password;
      direct.tls = entry_.sentinel_tls.value_or(entry_.tls);
    }
    return {redis_cli_for(direct), direct.username, direct.tls, !is_cluster()};
  }
  std::string cli_for(const witness_report& w) const { return contact_of(w).client; }

  const witness_report* first_with_id(const witness_report& w) const {
    if (w.sentinel_id.empty()) return &w;
    return &*std::ranges::find(poll_.witnesses, w.sentinel_id, &witness_report::sentinel_id);
  }

  void check_sentinel_count() {
    std::size_t listed = 0;
    std::size_t known = 0;
    for (const witness_report& w : poll_.witnesses) {
      listed += first_with_id(w) == &w ? 1 : 0;
      known = std::max(known, w.sentinels_known);
    }
    if (poll_.table.group_size > poll_.witnesses.size()) return check_discovered(listed);
    if (known > listed) add_unlisted(listed, known);
    if (listed >= witnesses_min) return;
    add(severity::weak, "witnesses", entry_.name(),
        listed == 1 ? "lists one Sentinel: without it the group has no vote"
                    : "lists two Sentinels: without either the group has no vote",
        fmt::format("run three Sentinels, and {}", list_all_sentinels));
  }

  // A name may lead each client to another Sentinel, so a minority behind names is unsafe.
  void add_unlisted(std::size_t listed, std::size_t known) {
    const auto denier = std::ranges::find(poll_.witnesses, true, &witness_report::denies_peers);
    const bool is_denied = denier != poll_.witnesses.end();
    const std::string more = is_denied ? "; or, on each Sentinel: " +
                                             acl_fix(cli_for(*denier), user_name(),
                                                     " '+sentinel|sentinels'", /*is_sentinel=*/true)
                                       : "";
    add(is_denied && 2 * listed <= known ? severity::unsafe : severity::weak, "unlisted_witnesses",
        entry_.name(),
        fmt::format("lists {} of the {} Sentinels that monitor the group, and only those count: in "
                    "a partition, clients that reach different ones can both hold a lock",
                    listed, known),
        std::string(list_all_sentinels) + more);
  }

  void check_discovered(std::size_t listed) {
    const detail::owner_table& table = poll_.table;
    add(severity::weak, "unlisted_witnesses", entry_.name(),
        fmt::format("lists {} of the {} Sentinels that monitor the group; clients find the others, "
                    "unless they start beside an isolated Sentinel that has forgotten its peers",
                    listed, table.group_size),
        std::string(list_all_sentinels));
    for (const witness_report& w : poll_.discovered) {
      if (w.error.empty()) continue;
      const finding cause =
          connection_finding(w.error, w.cause, contact_of(w), announcement_at(poll_, w.at));
      add(severity::weak, "witness", w.at.name(),
          fmt::format("does not answer as an unlisted Sentinel of {}: {}", entry_.name(),
                      cause.what),
          cause.fix);
    }
    if (table.sentinels_down == 0) return;
    add(severity::weak, "witnesses", entry_.name(),
        fmt::format("has {} of its {} Sentinels flagged down, and needs {} for its vote",
                    table.sentinels_down, table.group_size, table.group_size / 2 + 1),
        "restore them; SENTINEL RESET is only for Sentinels that are retired, not cut off, since "
        "in "
        "a partition it can give a lock two holders");
  }

  void check_master_count() {
    const std::size_t count = poll_.table.masters.size();
    if (count == 0 || count >= witnesses_min) return;
    add(count == 1 ? severity::unsafe : severity::weak, "witnesses", entry_.name(),
        count == 1 ? "has one master, and so no witness: a takeover can give a lock two holders"
                   : "has two masters: without either, no majority confirms the other",
        "spread the slots over three masters or more");
  }

  // Suggests the moves that give each lane different masters, and keep the load even.
  void check_shared_lanes() {
    if (entry_.votes == 1) return;
    const std::vector<core::hash_slot> slots = core::voting_slots(entry_.votes);
    std::vector<server_address> owners = poll_.table.owners;
    struct sharing {
      std::vector<std::size_t> lanes;
      std::vector<std::string> moves;
    };
    std::map<std::string, sharing> by_master;
    for (std::size_t v = 0; v < owners.size(); ++v) {
      const std::size_t lane = v / entry_.votes;
      const auto of_lane = std::span(owners).subspan(lane * entry_.votes, entry_.votes);
      if (owners[v].host.empty() || std::ranges::count(of_lane, owners[v]) < 2) continue;
      sharing& shared = by_master[owners[v].name()];
      if (shared.lanes.empty() || shared.lanes.back() != lane) {
        shared.lanes.push_back(lane);
      }
      if (const server_address* to = least_loaded(owners, of_lane)) {
        shared.moves.push_back(fmt::format("slot {} to {}", slots[v].number, to->name()));
        owners[v] = *to;
      }
    }
    const bool has_room = poll_.table.masters.size() >= entry_.votes;
    for (const auto& [master, shared] : by_master) {
      add(severity::weak, "shared_lanes", master,
          fmt::format("has more than one vote in {}: without it there are no locks there",
                      lanes_text(shared.lanes)),
          has_room && !shared.moves.empty()
              ? fmt::format("move {}; a moved slot has no vote until its guard ends",
                            fmt::join(shared.moves, ", "))
              : "spread the slots over three masters or more");
    }
  }

  // The master with the fewest votes among those without one in this lane; null if there is none.
  const server_address* least_loaded(const std::vector<server_address>& owners,
                                     std::span<const server_address> of_lane) const {
    const server_address* best = nullptr;
    for (const server_address& m : poll_.table.masters) {
      if (m.host.empty() || std::ranges::count(of_lane, m) > 0) continue;
      if (best == nullptr || std::ranges::count(owners, m) < std::ranges::count(owners, *best)) {
        best = &m;
      }
    }
    return best;
  }

  const endpoint& entry_;
  const topology_poll& poll_;
  std::vector<finding> found_;
};

}  // namespace

std::vector<finding> diagnose_deployment(const endpoint& e, const topology_poll& s) {
  if (e.topology == topology::standalone) return {};
  return deployment_diagnosis(e, s).run();
}

// Valkey gives 7.2.4 as its redis_version.
bool heeds_late_pong(std::map<std::string, std::string> info) {
  if (!info.contains("valkey_version")) return info.contains("redis_version");
  return version_in(info["valkey_version"]) < std::pair{9, 1};
}

}  // namespace redlock::tool
