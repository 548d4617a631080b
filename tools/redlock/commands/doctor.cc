// redlock doctor: shows what a diagnosis finds.

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <future>
#include <iterator>

#include "arguments/command_options.h"
#include "arguments/node_list.h"
#include "commands/commands.h"
#include "diagnostics/deployment_diagnosis.h"
#include "diagnostics/diagnosis.h"
#include "diagnostics/headroom.h"
#include "diagnostics/list_change_diagnosis.h"
#include "diagnostics/long_locks.h"
#include "diagnostics/node_reports.h"
#include "diagnostics/replicas.h"
#include "diagnostics/shared_names.h"
#include "diagnostics/witness_memory.h"
#include "exit_code.h"
#include "output/error_text.h"
#include "output/finding_text.h"
#include "output/streams.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

struct doctor_request {
  options nodes;
  std::vector<endpoint> change_to;  // empty: diagnose the nodes
  bool rewrite_sentinel_files = false;
  bool json = false;
};

void add_flags(subcommand& app, doctor_request& r) {
  add_connection_options(app, r.nodes);
  add_json(app, r.json);
  app.footer("Exit status: 0 no unsafe findings; 1 unsafe findings; 64 usage.");
  app.add_list("--change-to", "LIST",
               "Only check that it is safe to roll out this node list; repeatable, like --node");
  app.add_flag("--rewrite-sentinel-files", r.rewrite_sentinel_files,
               "Check that each Sentinel can save its configuration file; the rewrite discards "
               "edits that it has not loaded, and can change the file's mode");
  add_guards(app, r.nodes);
  add_max_ttl(app, r.nodes);
}

void complete(const command_words& words, doctor_request& r) {
  words.expect_no_operands();
  r.change_to = nodes_in("--change-to", words.values_of("--change-to"));
  if (r.rewrite_sentinel_files && words.has("--change-to")) {
    throw parse_error("--change-to excludes --rewrite-sentinel-files");
  }
  r.nodes.nodes = words.nodes();
}

struct examination {
  std::vector<finding> findings;
  std::string remark;  // follows them in the text
};

// It is a choice and no fault, so it is no finding.
std::string failover_note(const endpoint& cluster) {
  return fmt::format(
      "Note: automatic failovers in {} can overlap in a partition, and give a lock two holders. "
      "With votes=3, locks need none: put cluster-replica-no-failover yes into the configuration "
      "of all its nodes. Other data on a failed master is then unavailable until you run CLUSTER "
      "FAILOVER FORCE on its replica.\n",
      printable(cluster.name()));
}

// It is no finding, since a flush may have been long ago, or in another database.
std::string flush_note(const node_report& n) {
  if (n.flushes.empty()) return {};
  return fmt::format(
      "Note: {} has run {} since its start. A flush that includes the locks' database ends their "
      "leases, and stops new locks for a guard. So give the locks a database of their own, and let "
      "no application run "
      "FLUSHALL.\n",
      printable(n.node), fmt::join(n.flushes, " and "));
}

bool changes_server(const finding& f) {
  return f.fix.find(" CONFIG SET ") != f.fix.npos || f.fix.find(" ACL SETUSER ") != f.fix.npos;
}

// These are only `weak`, since scripts rely on the exit code of a check with these flags.
void add_guards_that_are_off(std::vector<finding>& to, const options& o) {
  const auto add = [&to](const char* flag, const char* event) {
    to.push_back(
        {severity::weak, guard_off_finding, "",
         fmt::format("with {}, {} can give a lock two holders", flag, event),
         "leave this guard on in every client, unless a second holder would only waste work"});
  };
  if (!o.restart_guard) add("--no-restart-guard", "a restart, failover, flush or eviction");
  if (!o.clock_guard) add("--no-clock-guard", "a clock that jumps forward");
}

// The setting matters on a master too, since it becomes a replica in the next failover.
bool any_allows_failover(const vote_map& map, const std::vector<node_report>& masters,
                         std::size_t entry) {
  for (std::size_t i = 0; i < masters.size(); ++i) {
    const auto setting = masters[i].config.find(no_failover_setting);
    const bool allows = setting != masters[i].config.end() && setting->second != "yes";
    if (allows && map.servers[i].entry == entry) return true;
  }
  return false;
}

examination examine_nodes(const doctor_request& r) {
  const options& o = r.nodes;
  auto trial = std::async(std::launch::async, try_as_new_client, o);
  auto shared_names = std::async(std::launch::async, find_shared_names, o);
  const std::vector<topology_poll> polls_by_entry = poll_entries(o, poll_scope::replicas);
  const vote_map map = map_votes(o.nodes, polls_by_entry);
  const std::vector<node_report> all = ask_nodes(o, map);
  client_view client = trial.get();
  if (client.refusal && client.refusal->code() == errc::invalid_argument)
    throw failed_on({}, *client.refusal);
  client.nodes = map.align(client.nodes);
  delete_from_sharded_nodes(o, map, all, client.resource);
  auto [found, remark] = shared_names.get();
  std::vector<finding> of_replicas;
  for (std::size_t entry = 0; entry < o.nodes.size(); ++entry) {
    std::ranges::move(diagnose_deployment(o.nodes[entry], polls_by_entry[entry]),
                      std::back_inserter(found));
    findings_and_notes memory =
        diagnose_witness_memory(o, entry, polls_by_entry[entry], r.rewrite_sentinel_files);
    std::ranges::move(memory.findings, std::back_inserter(found));
    remark += memory.notes;
    replica_diagnosis replicas = diagnose_replicas(o, entry, polls_by_entry[entry]);
    std::ranges::move(replicas.findings, std::back_inserter(of_replicas));
    const bool may_fail_over =
        replicas.may_fail_over ||
        (!polls_by_entry[entry].table.replicas.empty() && any_allows_failover(map, all, entry));
    if (votes_of(o.nodes[entry]) > 1 && may_fail_over) {
      remark += failover_note(o.nodes[entry]);
    }
  }
  std::ranges::move(diagnose(all, map, client, o), std::back_inserter(found));
  // After the masters, since a dead master is why its replicas are out of sync.
  const auto general = std::ranges::find(found, std::string(), &finding::node);
  found.insert(general, of_replicas.begin(), of_replicas.end());
  const std::vector<finding> of_headroom = diagnose_headroom(
      all, std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now()));
  found.insert(std::ranges::find(found, std::string(), &finding::node), of_headroom.begin(),
               of_headroom.end());
  for (const node_report& n : all) remark += flush_note(n);
  if (std::ranges::any_of(found, changes_server)) {
    remark += "If your provider denies CONFIG or ACL, use its console; see docs/your-redis.md.\n";
  }
  remark +=
      "doctor cannot see other clients' node lists: compare a different one with --change-to.";
  return {std::move(found), std::move(remark)};
}

bool has_unsafe(const std::vector<finding>& all) {
  return std::ranges::count(all, severity::unsafe, &finding::severity) > 0;
}

examination examine_change(const doctor_request& r) {
  options next = r.nodes;
  next.nodes = r.change_to;
  next.quorum = 0;  // the current one may be no majority of these
  // A client with a shared name may be on any of its masters, so no step from or to one is safe.
  findings_and_notes names = find_shared_names(r.nodes);
  if (names.findings.empty()) names = find_shared_names(next);
  if (!names.findings.empty()) {
    return {std::move(names.findings), "Clients with the two lists cannot run side by side."};
  }
  auto to = std::async(std::launch::async, identify_nodes, next);
  const listed_nodes from = identify_nodes(r.nodes);
  const listed_nodes changed = to.get();
  std::vector<finding> found = diagnose_limits(from, changed, r.nodes.max_ttl);
  std::ranges::move(diagnose_change(from, changed, r.nodes.quorum), std::back_inserter(found));
  const std::optional<finding> long_locks = find_long_locks(r.nodes, r.change_to);
  if (long_locks) found.push_back(*long_locks);
  const bool is_unsafe = has_unsafe(found);
  std::string remark =
      fmt::format("Clients with the two lists {} run side by side{}.", is_unsafe ? "cannot" : "can",
                  long_locks && !is_unsafe ? " only if none uses a longer TTL than the limit" : "");
  return {std::move(found), names.notes + remark};
}

int run(const doctor_request& r) {
  auto [all, remark] = r.change_to.empty() ? examine_nodes(r) : examine_change(r);
  add_guards_that_are_off(all, r.nodes);
  const bool colours = ::isatty(STDOUT_FILENO) != 0 && std::getenv("NO_COLOR") == nullptr;
  print(r.json ? findings_json(all) : findings_text(all, remark, colours));
  return has_unsafe(all) ? exit_code::unsafe : exit_code::ok;
}

}  // namespace

command doctor_command() {
  return make_command<doctor_request>(
      {"doctor", "[OPTIONS]", "Check the nodes for unsafe settings and suggest fixes"}, add_flags,
      complete, run);
}

}  // namespace redlock::tool
