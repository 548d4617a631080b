#include "sentinel_group.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "eventually.h"
#include "markers.h"

namespace redlock::live {
namespace {

std::string field_of(const reply& row, const std::string& field) {
  for (std::size_t i = 0; i + 1 < row.items.size(); i += 2) {
    if (row.items[i].text == field) return row.items[i + 1].text;
  }
  return {};
}

// One field of SENTINEL MASTER.
std::string group_field(const member& sentinel, const std::string& field) {
  return field_of(sentinel->require({"SENTINEL", "MASTER", sentinel_group::name}), field);
}

// A Sentinel lists a replica when the master names it, but connects to it only on a later tick.
std::size_t reached_replicas(const member& sentinel) {
  const reply rows = sentinel->require({"SENTINEL", "REPLICAS", sentinel_group::name});
  return static_cast<std::size_t>(std::ranges::count_if(rows.items, [](const reply& row) {
    return field_of(row, "flags") == "slave" && !field_of(row, "runid").empty();
  }));
}

}  // namespace

sentinel_group::sentinel_group(sentinel_group_options o) : options_(std::move(o)) {
  for (std::size_t i = 0; i <= options_.replicas; ++i) {
    const member& added =
        servers_.emplace_back(member_kind::replicated, options_.each, options_.is_proxied);
    if (i > 0) added->require({"REPLICAOF", "127.0.0.1", std::to_string(servers_[0].port())});
  }
  const server_options of_sentinels{.arguments = {},
                                    .password = options_.sentinel_password,
                                    .certificate = options_.each.certificate,
                                    .authority = options_.each.authority};
  for (std::size_t i = 0; i < options_.sentinels; ++i) {
    sentinels_.emplace_back(member_kind::sentinel, of_sentinels, options_.is_proxied);
  }
  // The first replica changes the master's replication ID. Also, a Sentinel that misses a replica
  // looks again only after 10 s.
  const bool synced = eventually([this] {
    return std::all_of(servers_.begin() + 1, servers_.end(),
                       [](const member& m) { return m.is_synced_replica(); });
  });
  if (!synced) throw std::runtime_error("the replicas do not sync");
  for (const member& sentinel : sentinels_) monitor(sentinel);
  for (const member& sentinel : sentinels_) {
    if (!eventually([&] { return !group_field(sentinel, "runid").empty(); })) {
      throw std::runtime_error("a Sentinel does not reach the master");
    }
  }
}

void sentinel_group::monitor(const member& sentinel) const {
  sentinel->require({"SENTINEL", "MONITOR", name, "127.0.0.1", std::to_string(servers_[0].port()),
                     std::to_string(options_.sentinels / 2 + 1)});
  std::vector<std::string> set{"SENTINEL", "SET", name};
  set.insert(set.end(), {"down-after-milliseconds", "60000"});
  set.insert(set.end(),
             {"failover-timeout", "4000"});  // a split election is repeated after twice this
  if (!options_.each.password.empty()) set.insert(set.end(), {"auth-pass", options_.each.password});
  sentinel->require(set);
}

void sentinel_group::await_discovery() const {
  for (const member& sentinel : sentinels_) {
    const bool knows_all = eventually([&] {
      return reached_replicas(sentinel) == options_.replicas &&
             group_field(sentinel, "num-other-sentinels") == std::to_string(options_.sentinels - 1);
    });
    if (!knows_all) throw std::runtime_error("a Sentinel does not discover its group");
  }
}

void sentinel_group::hasten_failover() const {
  for (const member& sentinel : sentinels_) {
    if (!sentinel->answers()) continue;
    // No replica is promoted whose link has been down for ten times this setting.
    const long silence = std::stol(group_field(sentinel, "last-ok-ping-reply"));
    sentinel->require({"SENTINEL", "SET", name, "down-after-milliseconds",
                       std::to_string(std::max(1000L, silence / 4))});
  }
}

// A Sentinel refuses until it has heard enough of a replica.
bool sentinel_group::begin_failover(std::size_t sentinel) const {
  const member& leader = sentinels_[sentinel];
  return eventually([&] {
           return !leader->command({"SENTINEL", "FAILOVER", name}).failed();
         }) &&
         eventually([&] { return group_field(leader, "failover-state") == "reconf_slaves"; });
}

std::string sentinel_group::shown(std::size_t sentinel, const std::string& field) const {
  return group_field(sentinels_[sentinel], field);
}

std::string sentinel_group::uri() const {
  std::vector<std::string> all;
  all.reserve(sentinels_.size());
  for (const member& sentinel : sentinels_) all.push_back(sentinel.address());
  return uri(all);
}

std::string sentinel_group::uri(const std::vector<std::string>& sentinel_addresses) const {
  const server_options& each = options_.each;
  std::string text = each.certificate.empty() ? "redis+sentinel://" : "rediss+sentinel://";
  if (!each.password.empty()) text += ":" + each.password + "@";
  text += sentinel_addresses.front() + "?master=" + name;
  for (std::size_t i = 1; i < sentinel_addresses.size(); ++i) {
    text += "&addr=" + sentinel_addresses[i];
  }
  if (!options_.sentinel_password.empty()) {
    text += "&sentinel_password=" + options_.sentinel_password;
  }
  return text;
}

void sentinel_group::skip_guard() {
  backdate_markers(uri(), {.ca_file = options_.each.authority}, {&master()}, 1);
}

member& sentinel_group::master(std::size_t sentinel) {
  const int port = std::stoi(group_field(sentinels_[sentinel], "port"));
  const auto found = std::ranges::find(servers_, port, &member::port);
  if (found == servers_.end()) throw std::runtime_error("a Sentinel names an unknown master");
  return *found;
}

}  // namespace redlock::live
