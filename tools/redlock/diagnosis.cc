// One function for each kind of finding.

#include "diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <string_view>
#include <utility>

#include "text.h"

namespace redlock::tool {
namespace {

using std::chrono::nanoseconds;

// As options::max_clock_offset.
constexpr nanoseconds clocks_apart_max = std::chrono::seconds{1};

std::string field(const std::map<std::string, std::string>& of, const std::string& name) {
  const auto found = of.find(name);
  return found == of.end() ? "" : found->second;
}

bool is_in_cluster(const node_report& n) {
  return field(n.info, "redis_mode") == "cluster" || field(n.info, "server_mode") == "cluster";
}

bool is_replica(const node_report& n) { return field(n.info, "role") == "slave"; }

// D6: a smaller max_ttl does not shorten the guards.
constexpr nanoseconds guarded_ttl_min = std::chrono::minutes{1};

std::int64_t whole_seconds(nanoseconds t) {
  return std::chrono::ceil<std::chrono::seconds>(t).count();
}

// D3: the uptime in seconds from which a node votes, with the default drift factor.
std::int64_t voting_age(nanoseconds ttl) {
  return whole_seconds(ttl + ttl / 100 + std::chrono::milliseconds{2}) + 1;
}

std::string guard_text(nanoseconds ttl) {
  return ttl == guarded_ttl_min ? "a minute" : fmt::format("{} s", whole_seconds(ttl));
}

class diagnosis {
 public:
  diagnosis(const std::vector<node_report>& all, nanoseconds max_ttl)
      : all_(all), guarded_ttl_(std::max(max_ttl, guarded_ttl_min)) {}

  std::vector<finding> run() {
    for (const node_report& n : all_) {
      if (!n.error.empty()) {
        add(severity::unsafe, "unreachable", n, n.error,
            "see whether it runs, and can be reached from here: " + n.client + " PING");
        continue;
      }
      check_role(n);
      check_identity(n);
      check_eviction(n);
      check_restarts(n);
      check_clock(n);
      check_rights(n);
      check_failures(n);
      check_age(n);
    }
    check_quorum();
    check_count();
    check_hosts();
    return std::move(found_);
  }

 private:
  void add(severity s, std::string name, const node_report& n, std::string what, std::string fix) {
    found_.push_back({s, std::move(name), n.node, std::move(what), std::move(fix)});
  }
  void add(std::string name, std::string what, std::string fix) {
    found_.push_back({severity::weak, std::move(name), "", std::move(what), std::move(fix)});
  }

  void check_role(const node_report& n) {
    if (is_in_cluster(n)) {
      add(severity::unsafe, "cluster", n, "runs in cluster mode, and has no vote",
          "take a master that stands alone: cluster-enabled no");
    }
    if (is_replica(n)) {
      const std::string master = field(n.info, "master_host") + ":" + field(n.info, "master_port");
      add(severity::unsafe, "replica", n, "is a replica of " + master + ", and has no vote",
          "name a master that is not a node yet, or make this one: " + n.client +
              " REPLICAOF NO ONE, and restart it");
    }
  }

  void check_identity(const node_report& n) {
    const std::string id = field(n.info, "run_id");
    const auto first = std::ranges::find_if(
        all_, [&](const node_report& other) { return field(other.info, "run_id") == id; });
    if (id.empty() || &*first == &n) return;
    add(severity::unsafe, "duplicate", n,
        "is the same server as " + first->node + ": the two have one vote",
        "name a server of its own for each node");
  }

  void check_eviction(const node_report& n) {
    const std::string policy = field(n.info, "maxmemory_policy");
    if (policy.empty() || policy == "noeviction") return;
    add(severity::unsafe, "eviction", n,
        "may drop locks when memory is short: maxmemory-policy is " + policy,
        n.client + " CONFIG SET maxmemory-policy noeviction");
  }

  // The guard stands in for what a node may forget, unless it is declared to forget nothing.
  void check_restarts(const node_report& n) {
    const std::string logs = field(n.info, "aof_enabled");
    const std::string syncs = field(n.config, "appendfsync");
    std::vector<std::string> lack;
    if (logs == "0") lack.emplace_back("appendonly yes");
    if (!syncs.empty() && syncs != "always") lack.emplace_back("appendfsync always");
    if (field(n.config, "no-appendfsync-on-rewrite") == "yes") {
      lack.emplace_back("no-appendfsync-on-rewrite no");
    }
    if (!lack.empty()) {
      add(n.is_declared_durable ? severity::unsafe : severity::weak, "restart", n,
          n.is_declared_durable ? "is declared durable, but may forget locks in a restart"
                                : "may forget locks in a restart, and has no vote for " +
                                      guard_text(guarded_ttl_) + " after it",
          fmt::format("set {} in its configuration", fmt::join(lack, ", ")));
    } else if (n.is_declared_durable && syncs.empty()) {
      add(severity::unsafe, "restart", n,
          "is declared durable, but does not tell whether it is (CONFIG GET)", "");
    } else if (!n.is_declared_durable && syncs == "always") {
      add(severity::weak, "undeclared", n,
          "forgets nothing in a restart, but has no vote for " + guard_text(guarded_ttl_) +
              " after it",
          "say that it is durable: redis://...?durable=1");
    }
  }

  // Beside most others; beside this machine, if these cannot tell who is right.
  void check_clock(const node_report& n) {
    if (!n.clock_ahead) return;
    std::vector<nanoseconds> ahead;
    for (const node_report& other : all_) {
      if (other.clock_ahead) ahead.push_back(*other.clock_ahead);
    }
    const auto [least, most] = std::ranges::minmax(ahead);
    const bool has_others =
        ahead.size() > 2 || (ahead.size() == 2 && most - least <= clocks_apart_max);
    const auto middle = ahead.begin() + static_cast<std::ptrdiff_t>(ahead.size() / 2);
    std::ranges::nth_element(ahead, middle);
    const nanoseconds off = *n.clock_ahead - (has_others ? *middle : nanoseconds{0});
    if (std::chrono::abs(off) <= clocks_apart_max) return;
    const double seconds = std::chrono::duration<double>(std::chrono::abs(off)).count();
    add(severity::unsafe, "clock", n,
        fmt::format("has a clock that is {:.1f} s {} {}", seconds,
                    off > nanoseconds{0} ? "ahead of" : "behind",
                    has_others ? "the others" : "that of this machine"),
        "let NTP keep the clock of its machine, and slew it, not step it");
  }

  void check_rights(const node_report& n) {
    std::vector<std::string> purposes;
    std::string needed;
    std::string useful;
    for (const denial& d : n.denials) {
      (d.purpose.empty() ? needed : useful) += " " + shell_word(d.rule);
      if (!d.purpose.empty() && std::ranges::find(purposes, d.purpose) == purposes.end()) {
        purposes.push_back(d.purpose);
      }
    }
    const std::string command = n.client + " ACL SETUSER " + shell_word(n.user);
    if (!needed.empty()) {
      add(severity::unsafe, "rights", n, "does not let user " + n.user + " do what all locks need",
          command + needed);
    }
    if (!useful.empty()) {
      add(severity::weak, "rights", n,
          fmt::format("does not let user {} {}", n.user, fmt::join(purposes, ", or ")),
          command + useful);
    }
  }

  // What a replica or a part of a cluster refuses is no news.
  void check_failures(const node_report& n) {
    if (is_replica(n) || is_in_cluster(n)) return;
    for (const std::string& one : n.failures) {
      add(severity::unsafe, "failure", n, "fails at what locks need: " + one, "");
    }
  }

  // D3: it may have forgotten locks, or never have had them.
  void check_age(const node_report& n) {
    const std::int64_t age = number_in(field(n.info, "uptime_in_seconds"));
    const std::int64_t no_vote_seconds = voting_age(guarded_ttl_);
    if (!is_replica(n) && number_in(field(n.info, "second_repl_offset")) > 0) {
      add(severity::weak, "promoted", n,
          "was a replica, and has no vote for " + guard_text(guarded_ttl_) +
              " after a client has first seen it",
          "restart it");
    } else if (!n.is_declared_durable && age > 0 && age < no_vote_seconds) {
      add(severity::weak, "fresh", n,
          fmt::format("has just started, and has no vote for another {} s", no_vote_seconds - age),
          "wait");
    }
  }

  // The nodes that a finding keeps from voting.
  void check_quorum() {
    std::set<std::string> unable;
    for (const finding& f : found_) {
      if (bars_votes(f)) unable.insert(f.node);
    }
    const std::size_t able = all_.size() - unable.size();
    if (able > all_.size() / 2) return;
    found_.push_back({severity::unsafe, "quorum", "",
                      fmt::format("no new locks: {} of {} nodes can vote, {} needed", able,
                                  all_.size(), all_.size() / 2 + 1),
                      "mend those that cannot"});
  }

  static bool bars_votes(const finding& f) {
    static const std::set<std::string> names{"unreachable", "cluster", "replica", "duplicate",
                                             "failure",     "fresh",   "promoted"};
    return names.contains(f.name) || (f.name == "rights" && f.severity == severity::unsafe);
  }

  void check_count() {
    const std::size_t count = all_.size();
    if (count <= 2) {
      add("count",
          count == 1 ? "one node: without it there are no locks"
                     : "two nodes: without either there are no locks",
          "take three nodes, or five");
    } else if (count % 2 == 0) {
      add("count",
          fmt::format("{} nodes survive the failure of {}, as {} do", count, (count - 1) / 2,
                      count - 1),
          fmt::format("take {} nodes, or {}", count - 1, count + 1));
    }
  }

  void check_hosts() {
    std::map<std::string, std::size_t> on;
    for (const node_report& n : all_) {
      if (!n.host.empty()) ++on[n.host];
    }
    for (const auto& [host, count] : on) {
      if (count < 2 || all_.size() - count > all_.size() / 2) continue;
      add("host",
          fmt::format("{} of {} nodes run on {}: without it there are no locks", count, all_.size(),
                      host),
          "run each node on a machine of its own");
    }
  }

  const std::vector<node_report>& all_;
  const nanoseconds guarded_ttl_;
  std::vector<finding> found_;
};

}  // namespace

std::vector<finding> diagnose(const std::vector<node_report>& all, nanoseconds max_ttl) {
  return diagnosis(all, max_ttl).run();
}

}  // namespace redlock::tool
