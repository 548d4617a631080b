// A replica that is down is only weak. One that answers, and could not be used, is unsafe.

#include "diagnostics/replicas.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <stdexcept>

#include "diagnostics/each_node.h"

namespace redlock::tool {
namespace {

std::string cli_for_replica(endpoint e, const server_address& at) {
  e.host = at.host;
  e.port = at.port;
  return redis_cli_for(e);
}

struct replica_report {
  std::optional<finding> fault;
  bool may_fail_over = true;
};

// Throws std::runtime_error if the reply shows that it cannot be asked.
std::optional<finding> judge_memory(const reply& info, const std::string& client, bool is_guarded) {
  if (info.is == reply::type::error) {
    if (!info.text.starts_with("NOPERM")) throw std::runtime_error(info.text);
    return finding{severity::unsafe, "rights", "", "denies INFO: " + info.text,
                   "give the user the same rights as on the master"};
  }
  const std::string policy = fields_of(info)["maxmemory_policy"];
  if (policy.empty() || policy == "noeviction") return {};
  return eviction_finding(fields_of(info), client, is_guarded);
}

std::optional<finding> judge_sync(const reply& info, const std::string& client) {
  auto fields = fields_of(info);
  if (fields["role"] == "master") {
    return finding{severity::weak, "role", "", "still acts as a master",
                   "wait until the Sentinels have named it as the master or demoted it, and begin "
                   "no failover until then"};
  }
  if (fields["master_link_status"] != "down") return {};
  return finding{severity::weak, "sync", "", unsynced_replica_text,
                 "likely causes: an unreachable master, a first sync, a wrong masterauth; see " +
                     client + " ROLE"};
}

// Throws std::runtime_error if it cannot be asked.
replica_report ask_replica(const options& o, std::size_t entry, const server_address& at,
                           const std::string& name) {
  const endpoint& e = o.nodes[entry];
  detail::node_connection to(o, entry, detail::server_role::master, at, name);
  replica_report report{judge_memory(to.ask({words{"INFO", "memory"}}).front(),
                                     cli_for_replica(e, at), o.restart_guard && e.restart_guard)};
  if (e.topology == topology::sentinel && !report.fault) {
    report.fault =
        judge_sync(to.ask({words{"INFO", "replication"}}).front(), cli_for_replica(e, at));
  }
  if (votes_of(e) > 1) {
    const reply setting = to.ask({words{"CONFIG", "GET", no_failover_setting}}).front();
    report.may_fail_over = pairs_of(setting)[no_failover_setting] != "yes";
  }
  return report;
}

replica_report check_replica(const options& o, std::size_t entry,
                             const detail::announcement& replica) {
  std::string error;
  node_trouble cause{};
  for (const server_address& at : replica.addresses) {
    try {
      return ask_replica(o, entry, at, replica.name.host);
    } catch (const std::runtime_error& why) {
      // A refused login or certificate says more than an address that does not answer.
      if (!error.empty() && (is_refusal(cause) || !is_refusal(detail::cause_of(why)))) continue;
      error = why.what();
      cause = detail::cause_of(why);
    }
  }
  const endpoint& e = o.nodes[entry];
  const contact to{cli_for_replica(e, replica.addresses.front()), e.username, e.tls};
  finding f = connection_finding(error, cause, to, &replica);
  if (!is_refusal(cause)) f.severity = severity::weak;
  return {std::move(f)};
}

}  // namespace

replica_diagnosis diagnose_replicas(const options& o, std::size_t entry, const topology_poll& s) {
  const std::vector<detail::announcement>& all = s.table.replicas;
  std::vector<replica_report> results(all.size());
  in_parallel(all.size(), [&](std::size_t i) { results[i] = check_replica(o, entry, all[i]); });
  std::vector<finding> found;
  for (std::size_t i = 0; i < all.size(); ++i) {
    std::optional<finding>& f = results[i].fault;
    if (!f) continue;
    found.push_back({f->severity, "replica_" + f->name, all[i].name.name(),
                     "is a replica in this deployment, and " + f->what, f->fix});
  }
  std::ranges::sort(found, {}, &finding::node);
  if (s.has_no_successor) {
    found.push_back({severity::weak, "no_replica", o.nodes[entry].name(),
                     "has no replica that can be promoted: without its master, it has no vote",
                     "likely causes: no replica that is running, one that refuses the Sentinels' "
                     "login, replica-priority 0"});
  }
  return {std::move(found), std::ranges::any_of(results, &replica_report::may_fail_over)};
}

}  // namespace redlock::tool
