// redlock nodes: how each node stands, and what speaks against it.

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "api/messages/remedies.h"
#include "arguments/command_options.h"
#include "commands/commands.h"
#include "diagnostics/change_report.h"
#include "diagnostics/client_view.h"
#include "diagnostics/each_node.h"
#include "diagnostics/probe.h"
#include "diagnostics/running_clients.h"
#include "exit_code.h"
#include "output/json_line.h"
#include "output/status_text.h"
#include "output/streams.h"
#include "output/table.h"
#include "output/text.h"
#include "redlock/lock_manager.h"

namespace redlock::tool {
namespace {

struct nodes_request {
  enum class voters : std::uint8_t { unspecified, quorum, all };
  options nodes;
  voters required = voters::unspecified;
  std::chrono::nanoseconds wait{0};
  bool after_restart = false;
  bool prometheus = false;
  bool json = false;

  [[nodiscard]] bool is_gate() const { return required != voters::unspecified || wait.count() > 0; }
};

void add_flags(subcommand& app, nodes_request& r) {
  add_connection_options(app, r.nodes);
  add_json(app, r.json);
  app.footer("Exit status: 0 enough nodes vote; 64 usage; 69 too few nodes vote.");
  app.add_value(
      "--require", "all|quorum",
      [&r](const std::string& s) {
        if (s != "all" && s != "quorum")
          throw std::invalid_argument(fmt::format("'{}' is not all or quorum", s));
        r.required = s == "all" ? nodes_request::voters::all : nodes_request::voters::quorum;
      },
      "Exit with 0 only if all nodes, or a quorum, would vote for a new client; this takes "
      "locks, so it needs the clients' user");
  add_wait(app, r.wait, "Time to wait for enough nodes to vote");
  app.add_flag("--after-restart", r.after_restart,
               "Also wait until all nodes vote for running clients, which can take a whole "
               "guard; use this between two restarts");
  app.add_flag("--prometheus", r.prometheus,
               "Print metrics for node_exporter's textfile collector, and exit with 0 even in an "
               "outage; this takes locks, so it needs the clients' user");
  add_max_ttl(app, r.nodes);
  add_guards(app, r.nodes);
}

void complete(const command_words& words, nodes_request& r) {
  words.expect_no_operands();
  if (r.prometheus && (r.json || r.is_gate() || r.after_restart)) {
    throw parse_error(
        "--prometheus cannot be combined with --json, --require, --wait or --after-restart");
  }
  if (r.after_restart && (r.required != nodes_request::voters::all || r.wait.count() == 0)) {
    throw parse_error("--after-restart needs --require all and --wait");
  }
  r.nodes.nodes = words.nodes();
}

constexpr std::chrono::nanoseconds look_every = std::chrono::milliseconds{500};

struct node_look {
  vote_map map;
  std::vector<node_votes> nodes;
  change_report change = {};
  bool has_only_read = false;
};

node_look look_once(const options& o) {
  auto map = std::async(std::launch::async, find_votes, o);
  std::vector<node_votes> all = look_at_nodes(o);
  return {.map = map.get(), .nodes = std::move(all), .has_only_read = may_lack_rights(o)};
}

// Each look is that of a new client, as the job behind the gate will be.
node_look await_voters(const nodes_request& r, std::size_t needed) {
  const auto left = [&r, start = clock::now()] { return r.wait - (clock::now() - start); };
  running_clients running(r.nodes, r.after_restart);
  for (;;) {
    node_look seen{find_votes(r.nodes), {}};
    seen.nodes = try_each_node(r.nodes, seen.map, needed);
    running.note(seen.nodes, clock::now());
    const bool has_voters = voters(seen.nodes) >= needed;
    if (has_voters && r.required == nodes_request::voters::all) {
      const std::string lag = running.lag(clock::now());
      seen.change = look_for_change(r.nodes, seen.map);
      if (seen.change.unfinished.empty()) seen.change.unfinished = lag;
    }
    if ((has_voters && seen.change.unfinished.empty()) || left().count() <= 0) return seen;
    std::this_thread::sleep_for(std::min(look_every, left()));
  }
}

// True also without a memory limit, where the node has no warning.
bool may_evict(const node_status& n) { return !n.eviction.empty() && n.eviction != "noeviction"; }

double milliseconds_of(std::chrono::nanoseconds t) { return static_cast<double>(t.count()) / 1e6; }

bool has_all_votes(const node_votes& n) { return n.usable() > 0 && n.usable() == n.possible; }

std::string vote_text(const node_votes& n) {
  if (has_all_votes(n)) return "yes";
  if (n.is_unchecked) return "unknown";
  return n.no_vote == no_vote_reason::none ? "no" : guard_text(n);
}

std::string quorum_note(const node_look& seen, const options& o) {
  if (std::ranges::any_of(seen.nodes, &node_votes::is_unchecked)) {
    return "This user cannot tell which nodes vote: it needs +get %R~redlock-queue:*.\n";
  }
  const std::vector<std::size_t> able = votes_by_lane(seen.nodes);
  const std::vector<std::size_t> lacking = lanes_below(able, quorum_of(o));
  if (lacking.empty()) return {};
  return fmt::format("No new locks{}: {} of {} nodes vote, {} needed.\n",
                     lacking.size() < able.size() ? " in " + lanes_text(lacking) : "",
                     std::ranges::min(able), node_count(o), quorum_of(o));
}

// One line for each advice, with all nodes that it concerns.
std::string advice_lines(const std::vector<node_votes>& nodes) {
  std::map<std::string, std::string> names;
  for (const node_votes& n : nodes) {
    const detail::advice a = detail::advice_for(n);
    if (a == detail::advice{} || n.is_unchecked) continue;
    std::string& list = names[a.words()];
    list += (list.empty() ? "" : ", ") + printable(n.node);
  }
  std::string lines;
  for (const auto& [advice, list] : names) lines += fmt::format("{} -> {}\n", list, advice);
  return lines;
}

std::string as_table(const node_look& seen, const options& o) {
  std::vector<std::vector<std::string>> rows{{"NODE", "STATE", "VOTE", "SERVER", "LATENCY"}};
  std::string notes;
  for (const node_votes& n : seen.nodes) {
    rows.push_back(
        {printable(n.node), std::string(to_string(n.state)), vote_text(n),
         n.server.empty() ? "-" : printable(n.server),
         n.latency.count() == 0 ? "-" : fmt::format("{:.2f} ms", milliseconds_of(n.latency))});
    if (!n.address.empty() && n.address != n.node) {
      notes += fmt::format("{}: its master is {}\n", printable(n.node), printable(n.address));
    }
    if (!n.last_error.empty()) {
      notes += fmt::format("{}: {}\n", printable(n.node), printable(n.last_error));
    }
    // Without a confirmed master, the error above has named them.
    if (n.state == node_state::up && n.ownership != owner_guard::unconfirmed) {
      for (const std::string& leader : seen.map.leaders[n.entry]) {
        notes += fmt::format("{}: Sentinel {} {}\n", printable(n.node), printable(leader),
                             leads_failover_text);
      }
    }
    if (n.latency > o.node_timeout) {
      notes += fmt::format("{}: its round trip is above --node-timeout\n", printable(n.node));
    }
    for (const node_warning& w : n.warnings) {
      notes += fmt::format("{}: warning: {}\n", printable(n.node), printable(w.text));
    }
    if (may_evict(n) && std::ranges::count(n.warnings, "eviction", &node_warning::code) == 0) {
      notes += fmt::format(
          "{}: would evict keys under a memory limit: maxmemory-policy is {}, not noeviction\n",
          printable(n.node), printable(n.eviction));
    }
  }
  notes += advice_lines(seen.nodes) + quorum_note(seen, o);
  if (seen.has_only_read && voters(seen.nodes) >= quorum_of(o)) {
    notes += "Only reads were tried. To try locks, add --require all, as the clients' user.\n";
  }
  if (o.nodes.size() == 1 && o.nodes[0].topology == topology::standalone) {
    notes += "One node tolerates no failure: take three, or five.\n";
  }
  return layout(rows) + notes;
}

std::string as_json(const node_look& seen) {
  json out = json::array();
  for (const node_votes& n : seen.nodes) {
    json one;
    one["node"] = n.node;
    one["state"] = std::string(to_string(n.state));
    one["votes"] = has_all_votes(n);
    one["no_vote"] =
        n.no_vote == no_vote_reason::none ? json(nullptr) : json(std::string(to_string(n.no_vote)));
    one["latency_ms"] = n.latency.count() == 0 ? json(nullptr) : json(milliseconds_of(n.latency));
    one["server"] = n.server.empty() ? json(nullptr) : json(n.server);
    one["eviction"] = n.eviction.empty() ? json(nullptr) : json(n.eviction);
    one["error"] = n.last_error.empty() ? json(nullptr) : json(n.last_error);
    one["entry"] = n.entry;
    one["address"] = n.address.empty() ? json(nullptr) : json(n.address);
    one["ownership"] = n.ownership == owner_guard::none ? json(nullptr)
                                                        : json(std::string(to_string(n.ownership)));
    one["warnings"] = json::array();
    for (const node_warning& w : n.warnings) {
      one["warnings"].push_back(json::object({{"code", w.code}, {"text", w.text}}));
    }
    if (!seen.map.leaders[n.entry].empty()) {
      json& leaders = one["failover_leaders"] = json::array();
      for (const std::string& leader : seen.map.leaders[n.entry]) leaders.push_back(leader);
    }
    out.push_back(std::move(one));
  }
  return as_line(out);
}

int run(const nodes_request& r) {
  if (r.prometheus) return probe(r.nodes);
  const bool needs_all = r.required == nodes_request::voters::all;
  const std::size_t count = node_count(r.nodes);
  const std::size_t needed = needs_all ? count : quorum_of(r.nodes);
  const node_look seen = r.is_gate() ? await_voters(r, needed) : look_once(r.nodes);
  print(r.json ? as_json(seen) : as_table(seen, r.nodes));
  const std::size_t able = voters(seen.nodes);
  for (const std::string& warning : seen.change.warnings) warn(warning);
  const auto denies_some = [](const node_status& n) {
    return n.cause.scope >= detail::trouble_scope::fences &&
           n.cause.scope <= detail::trouble_scope::releases;
  };
  if (std::ranges::any_of(seen.nodes, denies_some)) {
    warn(
        "warning: a node denies fenced locks, renewals or releases; `redlock doctor` names what "
        "the user lacks");
  }
  if (!seen.change.unfinished.empty()) {
    throw failed(exit_code::unavailable, "all nodes vote, but " + seen.change.unfinished);
  }
  if (able >= needed) return exit_code::ok;
  const auto is_denied = [](const node_status& n) { return n.state == node_state::denied; };
  if (r.is_gate() && std::ranges::all_of(seen.nodes, is_denied)) {
    warn(
        "this check takes locks, so it needs the clients' user; `redlock doctor` names what a "
        "user lacks");
  }
  if (needs_all) {
    warn(fmt::format("{} of {} nodes vote{}, and all are required", able, count,
                     seen.map.lanes.size() > 1 ? " in the worst lane" : ""));
  }
  return exit_code::unavailable;
}

}  // namespace

command nodes_command() {
  return make_command<nodes_request>({"nodes", "[OPTIONS]", "Show the state of each node"},
                                     add_flags, complete, run);
}

}  // namespace redlock::tool
