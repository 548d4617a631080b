// One function for each kind of finding.

#include "diagnostics/diagnosis.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <set>
#include <string_view>
#include <utility>

#include "api/config/listed_limits.h"
#include "api/messages/remedies.h"
#include "api/messages/trouble_table.h"
#include "diagnostics/clock_offset.h"
#include "output/text.h"
#include "protocol/durability.h"
#include "protocol/errors.h"
#include "util/text.h"

namespace redlock::tool {
namespace {

using std::chrono::nanoseconds;

constexpr const char* clock_fix =
    "run chrony with maxslewrate 40000 on all servers and clients; never step the clock of a "
    "running server, but follow docs/procedures.md#correct-a-servers-clock";

constexpr const char* hidden_info_fix =
    "if you cannot change that, running clients still get locks, and short-lived ones need "
    "ttl_limit=10s and a wait of 15 s (--wait-for-quorum); see docs/your-redis.md";

// Clients with lists that differ too much do not exclude each other.
std::string by_list_change(std::string_view aim) {
  return fmt::format("to {}, follow docs/procedures.md#change-the-node-list", aim);
}

std::string field(const std::map<std::string, std::string>& of, const std::string& name) {
  const auto found = of.find(name);
  return found == of.end() ? "" : found->second;
}

std::string mode_of(const node_report& n) {
  return field(n.info, n.info.contains("server_mode") ? "server_mode" : "redis_mode");
}

// A cluster node that the list names as something else.
bool is_stray_cluster_node(const node_report& n) {
  return n.topology != topology::cluster && mode_of(n) == "cluster";
}

bool is_replica(const node_report& n) {
  const std::string role = field(n.info, "role");
  return !role.empty() && role != "master";
}

bool has_replicas(const node_report& n) {
  const std::string count = field(n.info, "connected_slaves");
  return !count.empty() && count != "0";
}

// Nothing is durable while Redis writes the AOF that follows `CONFIG SET appendonly yes` or a full
// synchronisation. INFO shows that as an ordinary rewrite. A rewrite is taken for an ordinary one
// if the server has loaded or completed an AOF before, and shows no past as a replica.
bool may_lack_first_aof(const node_report& n) {
  const auto shows = [&n](const char* name, const char* value) {
    return field(n.info, name) == value;
  };
  if (!shows("aof_enabled", "1")) return false;
  if (!shows("aof_rewrite_in_progress", "1") && !shows("aof_rewrite_scheduled", "1")) return false;
  const bool was_replica = !shows("second_repl_offset", "-1") && !shows("second_repl_offset", "");
  return shows("aof_base_size", "0") || was_replica;
}

bool is_loopback(const std::string& address) {
  return address.starts_with("127.") || address == "::1";
}

// A server's error begins with a code in capitals.
bool is_system_error(std::string_view error) {
  return error.empty() || error.front() < 'A' || error.front() > 'Z';
}

std::int64_t whole_milliseconds(nanoseconds t) {
  return std::chrono::ceil<std::chrono::milliseconds>(t).count();
}

std::string guard_text(nanoseconds ttl) {
  return ttl == std::chrono::minutes{1} ? "a minute" : fmt::format("{} s", whole_seconds(ttl));
}

// The findings that keep a node from granting locks, if they are unsafe.
constexpr std::array<std::string_view, 9> barring_findings{"unreachable", "no_master", "cluster",
                                                           "replica",     "duplicate", "version",
                                                           "failure",     "rights",    "latency"};

bool bars_node(const finding& f) {
  return f.severity == severity::unsafe && std::ranges::count(barring_findings, f.name) > 0;
}

// 0 for what an operator must repair before the node votes, 1 for its guard, and 2 for the rest.
int urgency_of(const finding& f) {
  static const std::set<std::string> guards{"fresh",     "promoted",    "unverified",
                                            "clock",     "unconfirmed", "unmarked",
                                            "new_owner", "flushed",     "evicted"};
  if (bars_node(f) || f.name == "version") return 0;
  return guards.contains(f.name) ? 1 : 2;
}

class diagnosis {
 public:
  diagnosis(const std::vector<node_report>& all, const vote_map& map, const client_view& client,
            const options& o)
      : all_(all), map_(map), client_(client), options_(o) {}

  std::vector<finding> run() {
    for (std::size_t i = 0; i < all_.size(); ++i) {
      const auto first = std::ssize(found_);
      check_node(all_[i], client_.nodes[i]);
      std::ranges::stable_sort(found_.begin() + first, found_.end(), {}, urgency_of);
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

  const endpoint& entry_of(const node_report& n) const {
    return map_.servers[static_cast<std::size_t>(&n - all_.data())].listed;
  }
  nanoseconds guarded_ttl(const node_report& n) const {
    return detail::guarded_ttl(options_, entry_of(n));
  }

  contact contact_of(const node_report& n) const {
    return {.client = n.client, .user = n.user, .has_tls = entry_of(n).tls};
  }

  void check_node(const node_report& n, const node_votes& seen) {
    check_guard(n, seen);
    if (!n.error.empty()) return add_unreachable(n);
    if (mode_of(n) == "sentinel") {
      return add(severity::unsafe, "failure", n, "is a Sentinel, and has no vote",
                 "likely causes: redis:// in place of redis+sentinel://, a wrong address");
    }
    check_role(n);
    check_identity(n);
    check_version(n);
    check_eviction(n, seen);
    check_durable(n);
    check_coverage(n);
    check_clock(n);
    check_rights(n);
    check_failures(n);
    check_behaviours(n);
    check_sharding(n);
    check_round_trip(n);
    check_vote(n, seen);
  }

  void check_guard(const node_report& n, const node_status& seen) {
    if (!entry_of(n).restart_guard) found_.push_back(restart_guard_finding(n.node));
    const auto mismatch = std::ranges::find(seen.warnings, "ttl_limit", &node_warning::code);
    if (mismatch == seen.warnings.end()) return;
    add(severity::unsafe, "ttl_limit", n, mismatch->text,
        "follow docs/procedures.md#change-the-ttl-limit; the finding outlasts its cause by a "
        "minute");
  }

  void add_unreachable(const node_report& n) {
    // The findings about the witnesses have the fix.
    if (n.client.empty()) return add(severity::unsafe, "no_master", n, n.error, "");
    const auto& announced = map_.servers[static_cast<std::size_t>(&n - all_.data())].announced;
    found_.push_back(
        connection_finding(n.error, n.cause, contact_of(n), announced ? &*announced : nullptr));
    found_.back().node = n.node;
  }

  void check_role(const node_report& n) {
    if (is_stray_cluster_node(n)) {
      add(severity::unsafe, "cluster", n, "runs in cluster mode, and has no vote",
          detail::stray_cluster_node_causes);
    }
    if (is_replica(n)) {
      const std::string master = field(n.info, "master_host") + ":" + field(n.info, "master_port");
      add(severity::unsafe, "replica", n,
          (master == ":" ? "has the role " + field(n.info, "role") : "is a replica of " + master) +
              ", and has no vote",
          n.topology != topology::standalone
              ? "likely causes: a failover in progress, no replica that can take over"
              : "likely causes: a wrong address, a failover, one address for several servers");
    }
  }

  void check_identity(const node_report& n) {
    const std::string id = field(n.info, "run_id");
    const auto first = std::ranges::find_if(
        all_, [&](const node_report& other) { return field(other.info, "run_id") == id; });
    if (id.empty() || &*first == &n) return;
    add(severity::unsafe, "duplicate", n,
        "is the same server as " + first->node + ": the two have one vote",
        by_list_change("give each node a server of its own"));
  }

  // Outside a cluster, an older server may still grant plain locks.
  void check_version(const node_report& n) {
    const bool is_cluster = n.topology == topology::cluster;
    const std::pair least = is_cluster ? std::pair{7, 0} : std::pair{6, 2};
    const std::string version = field(n.info, "redis_version");
    if (version.empty() || version_in(version) >= least) return;
    const bool fails = is_cluster || !n.failures.empty() || !n.deviations.empty();
    add(fails ? severity::unsafe : severity::weak, "version", n,
        fmt::format("is too old: it runs Redis {}", version),
        fmt::format("upgrade it to Redis {}.{}, Valkey 7.2, or later", least.first, least.second));
  }

  void check_eviction(const node_report& n, const node_status& seen) {
    const bool lacks_stamp = std::ranges::count(seen.warnings, "stamp", &node_warning::code) > 0;
    if (lacks_stamp) {
      add(severity::weak, "stamp", n,
          fmt::format(
              "does not let user {} keep its stamp: a flush or eviction can give a lock two "
              "holders",
              n.user),
          acl_fix(n.client, n.user, " '~redlock-queue:*'"));
    }
    const bool is_guarded = options_.restart_guard && entry_of(n).restart_guard && !lacks_stamp;
    const std::string policy = field(n.info, "maxmemory_policy");
    if (policy.empty() && !n.info.empty()) {
      add(severity::weak, "eviction", n,
          n.info.contains("evicted_keys") && is_guarded
              ? "does not tell whether it stops granting new locks when memory is short"
              : "does not tell whether it drops locks when memory is short",
          "look up its eviction policy, since hosted servers often evict by default; see "
          "docs/your-redis.md");
    }
    if (policy.empty() || policy == "noeviction") return;
    found_.push_back(eviction_finding(n.info, n.client, is_guarded));
    found_.back().node = n.node;
  }

  // A node without the flag needs no persistence, since its guard covers what it may forget.
  void check_durable(const node_report& n) {
    if (!n.is_declared_durable) return;
    const auto object = [&](const char* name, const std::string& why) {
      add(severity::unsafe, name, n, "is declared durable, but " + why, protocol::durable_remedy);
    };
    std::vector<std::string> against;
    for (const auto* shown : {&n.config, &n.info}) {
      for (const auto& [name, value] : *shown) {
        if (protocol::contradicts_durable(name, value))
          against.push_back(fmt::format("{} is {}", name, value));
      }
    }
    if (!against.empty()) {
      object("restart", fmt::format("may forget locks in a restart: {}", fmt::join(against, ", ")));
    } else if (field(n.config, "appendfsync").empty()) {
      object("restart", "does not tell whether it is (CONFIG GET)");
    }
    if (has_replicas(n))
      object("durable_replicas", "has replicas: one that takes its place may lack locks");
    if (may_lack_first_aof(n))
      object("first_aof", "its first AOF may be unfinished: a crash would lose locks");
  }

  void check_coverage(const node_report& n) {
    if (field(n.config, full_coverage_setting) != "yes") return;
    add(severity::weak, "full_coverage", n,
        fmt::format("stops voting while any shard has no master: {} is yes", full_coverage_setting),
        config_fix(n.client, std::string(full_coverage_setting) + " no") +
            "; also on its replicas. The cluster then serves a part of its other data in an outage "
            "too");
  }

  void check_clock(const node_report& n) {
    const std::optional<clock_offset> off = clock_offset_of(n, all_);
    if (!off || std::chrono::abs(off->ahead) <= clocks_apart_max) return;
    const double seconds = std::chrono::duration<double>(std::chrono::abs(off->ahead)).count();
    const bool is_behind = off->ahead < nanoseconds{0};
    add(severity::unsafe, "clock", n,
        fmt::format(
            "has a clock that is {:.1f} s {} {}{}", seconds, is_behind ? "behind" : "ahead of",
            off->is_from_median ? "the others" : "that of this machine",
            is_behind && off->is_from_median ? ": new clients may guard those instead" : ""),
        clock_fix);
  }

  // A client that samples such a clock first takes the right ones for stepped (D4).
  bool is_any_clock_behind() const {
    return std::ranges::any_of(all_, [this](const node_report& n) {
      const std::optional<clock_offset> off = clock_offset_of(n, all_);
      return off && off->ahead < -clocks_apart_max;
    });
  }

  void check_rights(const node_report& n) {
    std::vector<std::string> purposes;
    std::string needed;
    std::string useful;
    for (const denial& d : n.denials) {
      // With a wider ACL, a client that has the wrong prefix would become a second holder.
      if (d.rule == '~' + glob_escaped(options_.key_prefix) + '*') {
        add(severity::unsafe, "rights", n,
            fmt::format("does not let user {} use all keys that match {}", n.user, d.rule),
            "likely causes: a --key-prefix unlike the other clients', an ACL without that pattern; "
            "clients with different prefixes can both hold a lock");
        continue;
      }
      (d.purpose.empty() ? needed : useful) += " " + shell_word(d.rule);
      if (!d.purpose.empty() && std::ranges::find(purposes, d.purpose) == purposes.end()) {
        purposes.push_back(d.purpose);
      }
    }
    if (!needed.empty()) {
      add(severity::unsafe, "rights", n, "does not let user " + n.user + " do what all locks need",
          acl_fix(n.client, n.user, needed));
    }
    if (!useful.empty()) {
      add(severity::weak, "rights", n,
          fmt::format("does not let user {} {}", n.user, fmt::join(purposes, ", or ")),
          acl_fix(n.client, n.user, useful));
    }
  }

  // What a replica or a part of a cluster refuses is no news.
  void check_failures(const node_report& n) {
    if (is_replica(n) || is_stray_cluster_node(n)) return;
    std::set<std::string> told;
    const auto fix_of = [&](const std::string& error) {
      const node_trouble kind = protocol::trouble_of(error);
      return fix_for(kind == node_trouble::unknown ? n.cause : kind, error, contact_of(n));
    };
    for (const std::string& one : n.failures) {
      const std::string error(protocol::plain_error(one));
      if (!told.insert(error).second) continue;
      add(severity::unsafe, "failure", n, "fails at what locks need: " + error, fix_of(error));
    }
    for (const auto& [purpose, error] : n.limits) {
      add(severity::weak, "failure", n, fmt::format("does not let clients {}: {}", purpose, error),
          n.failures.empty() ? fix_of(error) : "");
    }
  }

  void check_behaviours(const node_report& n) {
    if (is_replica(n) || is_stray_cluster_node(n)) return;
    for (const std::string& one : n.deviations) {
      add(severity::unsafe, "behaviour", n, "fails the test that " + one,
          by_list_change("replace it by Redis or Valkey"));
    }
  }

  void check_sharding(const node_report& n) {
    if (n.sharding.empty() || is_stray_cluster_node(n)) return;
    add(severity::unsafe, "sharded", n,
        "is sharded, and the guards see only one shard: " + n.sharding,
        by_list_change("replace it by a standalone master"));
  }

  void check_round_trip(const node_report& n) {
    const nanoseconds usual = options().node_timeout;
    const bool is_late = n.round_trip > options_.node_timeout;
    if (!is_late && 2 * n.round_trip <= usual) return;  // a fence can take two round trips (F2)
    add(is_late ? severity::unsafe : severity::weak, "latency", n,
        fmt::format("has a round trip of {} ms, above {} of {} ms",
                    whole_milliseconds(n.round_trip),
                    is_late ? "the node time-out" : "half the library's default node time-out",
                    whole_milliseconds(is_late ? options_.node_timeout : usual)),
        is_late ? "raise --node-timeout" : "raise options::node_timeout in programs");
  }

  // Why the library gives it no vote, unless another finding has said so.
  void check_vote(const node_report& n, const node_votes& seen) {
    const std::string lack =
        seen.usable() == 0
            ? "has no vote"
            : fmt::format("lacks {} of its {} votes", seen.possible - seen.usable(), seen.possible);
    const std::string left =
        fmt::format("{} for another {} s", lack, whole_seconds(seen.no_vote_for));
    if (seen.ownership != owner_guard::none) return check_ownership(n, seen, left);
    switch (seen.no_vote) {
      case no_vote_reason::none:
        if (seen.state == node_state::up || is_barred(n)) return;
        return add(severity::unsafe, "failure", n,
                   "gives a new client no connection: " + seen.last_error,
                   detail::advice_for(seen).text);
      case no_vote_reason::restarted:
        return add(severity::weak, "fresh", n, "has just started, and " + left, "wait");
      case no_vote_reason::promoted:
        if (!n.info.empty() && !n.info.contains("master_replid")) {
          return add(severity::weak, "promoted", n,
                     "does not show its master_replid, and has no vote for " +
                         guard_text(guarded_ttl(n)) + " after each connection",
                     hidden_info_fix);
        }
        return add(severity::weak, "promoted", n, "may have been a replica, and " + left,
                   seen.cause.scope != detail::trouble_scope::marker ? "wait"
                   : seen.cause.trouble == node_trouble::permission
                       ? acl_fix(n.client, n.user, " '~redlock-queue:*'")
                       : "repair this, or each new client waits again: " + seen.last_error);
      case no_vote_reason::unverified:
        return add(severity::weak, "unverified", n,
                   "does not show its run_id, role and uptime, and has no vote for " +
                       guard_text(guarded_ttl(n)) + " after each connection",
                   std::string("allow a complete INFO; ") + hidden_info_fix);
      case no_vote_reason::clock_stepped:
        if (has_unsafe(n, "clock") || is_any_clock_behind()) return;
        return add(severity::unsafe, "clock", n, "has a clock that is ahead, and " + left,
                   clock_fix);
      case no_vote_reason::flushed:
        return add(severity::weak, "flushed", n, "has been flushed, and " + left,
                   "wait; " + detail::advice_for(seen).text);
      case no_vote_reason::evicted:
        if (seen.no_vote_for == nanoseconds{0}) {
          return add(severity::unsafe, "evicted", n,
                     "can evict keys, but does not show evicted_keys in INFO, and " + lack,
                     detail::advice_for(seen).text);
        }
        return add(severity::weak, "evicted", n, "has evicted keys, and " + left,
                   "wait; " + detail::advice_for(seen).text);
    }
  }

  void check_ownership(const node_report& n, const node_votes& seen, const std::string& left) {
    const std::string why = seen.last_error.empty() ? "" : ": " + seen.last_error;
    switch (seen.ownership) {
      case owner_guard::none:
        return;
      case owner_guard::unconfirmed:
        return add(severity::unsafe, "unconfirmed", n,
                   "is not confirmed as the master, and has no vote" + why,
                   map_.is_disputed ? "compare CLUSTER NODES at the listed addresses"
                                    : detail::advice_for(seen).text);
      case owner_guard::unmarked:
        return add(severity::unsafe, "unmarked", n, "has no valid marker, and so no vote" + why,
                   seen.cause.scope == detail::trouble_scope::marker
                       ? fix_for(seen.cause.trouble, seen.last_error, contact_of(n))
                       : detail::advice_for(seen).text);
      case owner_guard::new_owner:
        return add(severity::weak, "new_owner", n,
                   "has just become a master, gained slots, restarted or been flushed, and " + left,
                   "wait");
    }
  }

  // The scratch lock has tried only one lane of a cluster.
  void check_quorum() {
    std::vector<node_votes> usable;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      if (!is_barred(all_[i])) usable.push_back(client_.nodes[i]);
    }
    const std::vector<std::size_t> able = votes_by_lane(usable);
    const std::size_t needed = quorum_of(options_);
    const std::vector<std::size_t> lacking = lanes_below(able, needed);
    const bool is_partial = !lacking.empty() && lacking.size() < able.size();
    if (!client_.refusal && !is_partial) return;
    const std::string why = lacking.empty()
                                ? client_.refusal->message()
                                : fmt::format("{} of {} nodes can vote, {} needed",
                                              std::ranges::min(able), node_total(), needed);
    found_.push_back(
        {severity::unsafe, "quorum", "",
         fmt::format("no new locks{}: {}", is_partial ? " in " + lanes_text(lacking) : "", why),
         ""});
  }

  std::size_t node_total() const { return map_.lanes.front().size(); }

  bool has_unsafe(const node_report& n, std::string_view name) const {
    return std::ranges::any_of(found_, [&](const finding& f) {
      return f.node == n.node && f.severity == severity::unsafe && f.name == name;
    });
  }

  bool is_barred(const node_report& n) const {
    return std::ranges::any_of(found_,
                               [&](const finding& f) { return f.node == n.node && bars_node(f); });
  }

  void check_count() {
    const std::size_t count = node_total();
    if (count == 1 && all_.front().topology == topology::sentinel) return;  // it fails over
    if (count == 1 && all_.front().topology == topology::cluster) {
      add("count", "one vote for each lock: without its master, the lock is lost",
          "stop all clients and let their leases end; only then write votes=3");
    } else if (count <= 2) {
      add("count",
          count == 1 ? "one node: without it there are no locks"
                     : "two nodes: without either there are no locks",
          by_list_change("get three nodes, or five"));
    } else if (count % 2 == 0) {
      add("count",
          fmt::format("{} nodes survive the failure of {}, as {} do", count, (count - 1) / 2,
                      count - 1),
          by_list_change(fmt::format("get {} nodes, or {}", count - 1, count + 1)));
    }
  }

  void check_hosts() {
    std::map<std::string, std::size_t> servers_on;
    for (const node_report& n : all_) {
      // A deployment that announces loopback addresses can only be meant for one machine.
      const bool is_meant = n.topology != topology::standalone && is_loopback(n.host);
      if (!n.host.empty() && !is_meant) ++servers_on[n.host];
    }
    const bool has_unknown_host = std::ranges::count(all_, std::string(), &node_report::host) > 0;
    for (const auto& on : servers_on) {
      const std::string& host = on.first;
      const std::vector<std::size_t> left =
          map_.count([&](std::size_t i) { return all_[i].host != host; });
      const std::vector<std::size_t> lacking = lanes_below(left, node_total() / 2 + 1);
      if (on.second < 2 || lacking.empty()) continue;
      add("host",
          fmt::format("{}{} of {} nodes run on {}: without it there are no locks{}",
                      has_unknown_host ? "at least " : "", on.second, all_.size(), host,
                      lacking.size() < left.size() ? " in " + lanes_text(lacking) : ""),
          by_list_change("give each node a machine of its own"));
    }
  }

  const std::vector<node_report>& all_;
  const vote_map& map_;
  const client_view& client_;
  const options& options_;
  std::vector<finding> found_;
};

}  // namespace

finding eviction_finding(const std::map<std::string, std::string>& info, const std::string& client,
                         bool is_guarded) {
  std::string what =
      fmt::format("{} when memory is short: maxmemory-policy is {}",
                  is_guarded ? "stops granting new locks" : "may give a lock two holders",
                  field(info, "maxmemory_policy"));
  const std::int64_t limit = util::number_in<std::int64_t>(field(info, "maxmemory")).value_or(0);
  if (limit > 0 && info.contains("used_memory")) {
    what += fmt::format(
        ", and it uses {} % of its maxmemory",
        100 * util::number_in<std::int64_t>(field(info, "used_memory")).value_or(0) / limit);
  }
  return {is_guarded ? severity::weak : severity::unsafe, "eviction", "", std::move(what),
          eviction_fix(client,
                       util::number_in<std::int64_t>(field(info, "evicted_keys")).value_or(0) > 0)};
}

finding restart_guard_finding(const std::string& node) {
  return {severity::unsafe, "restart_guard", node,
          "has restart_guard=0: a restart, failover, flush or eviction can give a lock two holders",
          "remove it from the URI, unless a second holder would only waste work; see "
          "docs/your-redis.md"};
}

finding connection_finding(const std::string& error, node_trouble cause, const contact& to,
                           const detail::announcement* announced) {
  finding f{severity::unsafe, "unreachable", "", std::string(protocol::plain_error(error)),
            fix_for(cause, error, to)};
  if (announced == nullptr || announced->announcer.host.empty()) return f;
  const std::string at = announced->addresses.front().name();
  f.what = fmt::format("is announced as {} by {}: {}", at, announced->announcer.name(), f.what);
  using enum node_trouble;
  const bool is_unreached = cause == unknown && is_system_error(error);
  if (is_unreached || cause == silent || cause == closed || cause == host_name) {
    f.fix = fmt::format(
        "likely causes: a {} server, the network, NAT (add "
        "map={}=HOST:PORT to the URI)",
        cause == silent ? "frozen" : "stopped", at);
  }
  return f;
}

std::vector<finding> diagnose(const std::vector<node_report>& all, const vote_map& map,
                              const client_view& client, const options& o) {
  return diagnosis(all, map, client, o).run();
}

}  // namespace redlock::tool
