// A server that does not answer may be gone for good, so it causes a warning and no wait.

#include "diagnostics/change_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>
#include <thread>

#include "diagnostics/atomic_migration.h"
#include "diagnostics/each_node.h"
#include "diagnostics/replicas.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

// A cluster shows a failover only by its result, and one that was just requested takes this long.
constexpr std::chrono::milliseconds cluster_failover_time{500};

void note_unfinished(change_report& report, const std::string& sign) {
  if (report.unfinished.empty()) report.unfinished = printable(sign);
}

// A stopped server cannot act as a master. But a stopped witness returns with what it knew before.
void note_silent(change_report& report, const std::string& server, const std::string& error,
                 bool is_witness) {
  report.warnings.push_back(printable(
      fmt::format("warning: {} does not answer ({}); before the next change, {}", server, error,
                  is_witness ? "bring it back, since every witness must have seen the last one"
                             : "make sure that it has rejoined or is stopped")));
}

void merge_into(change_report& report, const std::vector<change_report>& parts) {
  for (const change_report& part : parts) {
    if (report.unfinished.empty()) report.unfinished = part.unfinished;
    report.warnings.insert(report.warnings.end(), part.warnings.begin(), part.warnings.end());
  }
}

void check_witnesses(const endpoint& e, const topology_poll& s, change_report& report) {
  const bool is_cluster = e.topology == topology::cluster;
  for (const witness_report& w : leaders_of(s)) {
    note_unfinished(report, fmt::format("a failover has begun in {}, led by Sentinel {}", e.name(),
                                        w.at.name()));
  }
  if (s.table.is_failing_over)
    note_unfinished(report, "a witness of " + e.name() + " shows its master as down or replaced");
  for (const auto* const some : {&s.witnesses, &s.discovered}) {
    for (const witness_report& w : *some) {
      const std::string name = (is_cluster ? "cluster node " : "Sentinel ") + w.at.name();
      const bool is_witness = !is_cluster || std::ranges::count(s.table.masters, w.at) > 0;
      if (!w.error.empty()) note_silent(report, name, w.error, is_witness);
      if (w.is_migrating) note_unfinished(report, name + " has an unfinished slot migration");
      if (w.is_lagging) note_unfinished(report, name + " does not show the latest master yet");
    }
  }
}

// Sentinels list a replaced master as a replica at once, and demote it when they reach it.
void check_replica_roles(const options& o, std::size_t entry, const topology_poll& s,
                         change_report& report) {
  const std::vector<detail::announcement>& all = s.table.replicas;
  std::vector<change_report> parts(all.size());
  in_parallel(all.size(), [&](std::size_t i) {
    const std::string name = all[i].name.name();
    try {
      detail::node_connection to(o, entry, detail::server_role::master, all[i].addresses.front(),
                                 all[i].name.host);
      const reply info = to.ask({words{"INFO", "replication"}}).front();
      if (info.is == reply::type::error) throw std::runtime_error(info.text);
      auto fields = fields_of(info);
      if (fields["role"] == "master") {
        note_unfinished(parts[i], "the old master " + name + " has not become a replica yet");
      } else if (fields["master_link_status"] != "up") {
        parts[i].warnings.push_back(
            printable(fmt::format("warning: replica {} {}", name, unsynced_replica_text)));
      }
    } catch (const std::runtime_error& why) {
      note_silent(parts[i], "replica or old master " + name, why.what(), /*is_witness=*/false);
    }
  });
  merge_into(report, parts);
}

// A master without slots can be the target of a migration, but a replica cannot.
void check_atomic_migrations(const options& o, std::size_t entry, const topology_poll& s,
                             change_report& report) {
  std::vector<change_report> parts(s.witnesses.size());
  in_parallel(parts.size(), [&](std::size_t i) {
    const witness_report& w = s.witnesses[i];
    const bool is_master = std::ranges::count(s.table.masters, w.at) > 0 ||
                           std::ranges::count(s.table.slotless_masters, w.at) > 0;
    if (!is_master || !w.error.empty()) return;
    const std::string name = "cluster node " + w.at.name();
    const detail::announcement* const known = announcement_at(s, w.at);
    try {
      detail::node_connection to(o, entry, detail::server_role::witness, w.at,
                                 known != nullptr ? known->name.host : "");
      const atomic_migration seen = find_atomic_migration(to);
      if (seen.is_open)
        note_unfinished(parts[i], name + " has an unfinished atomic slot migration");
      if (seen.refusal.empty()) return;
      parts[i].warnings.push_back(printable(fmt::format(
          "warning: {} may have an unfinished atomic slot migration: {}", name,
          seen.rule.empty() ? seen.refusal : "to check that, the user needs " + seen.rule)));
    } catch (const std::runtime_error& why) {
      note_silent(parts[i], name, why.what(), /*is_witness=*/true);
    }
  });
  merge_into(report, parts);
}

}  // namespace

change_report look_for_change(const options& o, const vote_map& before) {
  change_report report;
  if (std::ranges::count(o.nodes, topology::cluster, &endpoint::topology) > 0) {
    // Before the poll below, so that it shows the result of a migration that ends in between.
    const std::vector<topology_poll> first = poll_entries(o, poll_scope::all_nodes);
    for (std::size_t entry = 0; entry < first.size(); ++entry) {
      if (o.nodes[entry].topology != topology::cluster) continue;
      check_atomic_migrations(o, entry, first[entry], report);
    }
    std::this_thread::sleep_for(cluster_failover_time);
  }
  const std::vector<topology_poll> polls_by_entry = poll_entries(o, poll_scope::all_nodes);
  for (std::size_t entry = 0; entry < polls_by_entry.size(); ++entry) {
    check_witnesses(o.nodes[entry], polls_by_entry[entry], report);
    if (o.nodes[entry].topology == topology::sentinel) {
      check_replica_roles(o, entry, polls_by_entry[entry], report);
    }
  }
  if (map_votes(o.nodes, polls_by_entry).epochs != before.epochs) {
    note_unfinished(report, "a master has just changed");
  }
  return report;
}

}  // namespace redlock::tool
