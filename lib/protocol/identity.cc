// INFO is lines of `name:value`, under headings that begin with #.

#include "protocol/identity.h"

#include <algorithm>
#include <utility>

#include "core/safety/types.h"
#include "util/text.h"

namespace redlock::protocol {
namespace {

// Caps the uptime, only to prevent an overflow.
constexpr std::int64_t uptime_max = std::int64_t{100} * 365 * 24 * 3600;

constexpr int cluster_version_min = 7;  // Wake-ups in a cluster need SPUBLISH, from Redis 7.

// Returns the error for a server that is a Sentinel or a cluster node, although `to` names another
// kind.
connect_error wrong_kind(const identity& who, const endpoint& to) {
  const bool is_sentinel = who.mode == "sentinel";
  const topology kind = is_sentinel ? topology::sentinel : topology::cluster;
  const std::string what(describe_member(kind));
  if (to.topology != topology::standalone) return {what, answer::denied, node_trouble::wrong_uri};
  const bool has_host = to.unix_path.empty() && !to.host.empty();
  const std::string uri = std::string(to.tls ? "rediss" : "redis")
                              .append(scheme_suffix(kind))
                              .append(has_host ? to.name() : "HOST:PORT");
  return {.message = what + ": write " + uri +
                     (is_sentinel ? "?addr=SENTINEL2:PORT&addr=SENTINEL3:PORT&master=GROUP"
                                  : "?votes=3 as the only node"),
          .down_reason = answer::denied,
          .trouble = node_trouble::wrong_uri,
          .is_member_of = kind};
}

// Returns an error if the server does not show what the markers of a Sentinel group or a cluster
// need.
std::optional<connect_error> lacks_for_markers(const identity& who, topology of) {
  if (!who.has_ids()) {
    return connect_error{"it does not show run_id, role and master_replid in INFO", answer::denied,
                         node_trouble::permission};
  }
  if (of != topology::cluster) return {};
  if (who.mode != "cluster")
    return connect_error{"it does not run in cluster mode", answer::denied,
                         node_trouble::wrong_uri};
  if (who.major_version >= cluster_version_min) return {};
  return connect_error{"it is too old: a cluster needs Redis 7.0 or later", answer::denied,
                       node_trouble::too_old};
}

}  // namespace

std::string_view describe_member(topology of) noexcept {
  return of == topology::sentinel ? "it is a Sentinel" : "it runs in cluster mode";
}

std::string_view scheme_suffix(topology of) noexcept {
  if (of == topology::standalone) return "://";
  return of == topology::sentinel ? "+sentinel://" : "+cluster://";
}

std::pair<std::string_view, std::string_view> take_info_field(std::string_view& info) noexcept {
  std::string_view line = util::take_word(info, '\n');
  if (line.ends_with('\r')) line.remove_suffix(1);
  const std::size_t colon = line.find(':');
  if (colon == std::string_view::npos) return {};
  return {line.substr(0, colon), line.substr(colon + 1)};
}

void identity::read(std::string_view info) {
  std::string host;
  std::string port;
  std::optional<std::int64_t> used;
  std::int64_t limit = 0;
  std::int64_t not_counted = 0;
  const auto bytes_in = [](std::string_view text) {
    return std::max<std::int64_t>(util::number_in<std::int64_t>(text).value_or(0), 0);
  };
  while (!info.empty()) {
    const auto [name, value] = take_info_field(info);
    if (name == "run_id") run_id = value;
    if (name == "role") role = value;
    if (name == "redis_version" && server.empty()) server = "Redis " + std::string(value);
    if (name == "redis_version") {
      major_version = util::number_in<int>(value.substr(0, value.find('.'))).value_or(0);
      const std::string_view rest = value.substr(value.find('.') + 1);
      minor_version = util::number_in<int>(rest.substr(0, rest.find('.'))).value_or(0);
    }
    if (name == "valkey_version") server = "Valkey " + std::string(value);
    if (name == "maxmemory_policy") eviction = value;
    if (name == "maxmemory") has_unlimited_memory = value == "0";
    if (name == "maxmemory") limit = bytes_in(value);
    if (name == "used_memory") used = bytes_in(value);
    if (name == "mem_not_counted_for_evict") not_counted = bytes_in(value);
    if (name == "min_slaves_good_slaves") lacks_replicas = value == "0";
    if (name == "evicted_keys") evicted_keys = util::number_in<std::uint64_t>(value);
    if (name == "redis_mode" || name == "server_mode") mode = value;
    if (name == "uptime_in_seconds") {
      if (const auto n = util::number_in<std::int64_t>(value)) {
        uptime = std::chrono::seconds{std::clamp<std::int64_t>(*n, 0, uptime_max)};
      }
    }
    if (name == "master_replid") replid = value;
    if (name == "second_repl_offset") promoted_at = value;
    if (name == "loading") is_loading = value != "0";
    if (name == "master_host") host = value;
    if (name == "master_port") port = value;
  }
  if (!host.empty()) master = host + ":" + port;
  if (used) is_over_limit = limit != 0 && *used - not_counted > limit;
  promoted = promoted_at != "-1";
}

bool identity::update_replication(const identity& later) {
  const bool has_changed = later.replid != replid || later.promoted_at != promoted_at;
  role = later.role;
  master = later.master;
  replid = later.replid;
  promoted_at = later.promoted_at;
  promoted = later.promoted;
  lacks_replicas = later.lacks_replicas;
  return promoted && has_changed;
}

void identity::update_eviction(std::string_view info) {
  identity later = *this;
  later.read(info);
  eviction = later.eviction;
  has_unlimited_memory = later.has_unlimited_memory;
  evicted_keys = later.evicted_keys;
  is_over_limit = later.is_over_limit;
}

core::evictions identity::evictions() const noexcept {
  const bool are_possible = can_evict(*this);
  return {evicted_keys, are_possible, !are_possible || eviction.starts_with("volatile")};
}

std::uint64_t identity::process() const noexcept {
  return run_id.empty() ? 0 : core::hash_of(run_id);
}

std::uint64_t identity::replication() const noexcept {
  return replid.empty() ? 0 : core::hash_of(replid);
}

std::optional<connect_error> identity::objection(const endpoint& to) const {
  const bool is_standalone = to.topology == topology::standalone;
  if (mode == "sentinel" || (mode == "cluster" && to.topology != topology::cluster)) {
    return wrong_kind(*this, to);
  }
  if (role == "slave" || role == "replica") {
    return connect_error{"it is a replica of " + master, answer::replica};
  }
  if (!role.empty() && role != "master") {
    return connect_error{"its role is " + role + ": a node must be a master", answer::replica};
  }
  return is_standalone ? std::nullopt : lacks_for_markers(*this, to.topology);
}

// A server that evicts is often a little over its limit, and makes room for the next write.
std::string_view shown_refusal(const identity& who) noexcept {
  if (who.is_over_limit && who.eviction == "noeviction")
    return "OOM used_memory is above maxmemory";
  return who.lacks_replicas ? "NOREPLICAS no replica counts for min-replicas-to-write" : "";
}

// A server before Redis 6.2 may still be a node, since plain locks work there.
trouble trouble_in(trouble_scope scope, const identity& who, std::string_view error) {
  const std::pair version(who.major_version, who.minor_version);
  const node_trouble t = trouble_of(error);
  const bool is_unexplained = t == node_trouble::unknown || t == node_trouble::missing_command;
  if (who.major_version == 0 || version >= std::pair(6, 2) || !is_unexplained || error.empty())
    return {scope, t, std::string(error)};
  return {scope, node_trouble::too_old,
          "it is " + who.server + ", and 6.2 is needed: " + std::string(error)};
}

bool can_evict(const identity& who) noexcept {
  return !who.eviction.empty() && who.eviction != "noeviction" && !who.has_unlimited_memory;
}

std::optional<std::uint64_t> read_evicted_keys(std::string_view info) noexcept {
  const std::size_t at = info.find("\nevicted_keys:");
  if (at == info.npos) return {};
  info.remove_prefix(at + 1);
  return util::number_in<std::uint64_t>(take_info_field(info).second);
}

// The text has no count of keys, because each new text causes an event.
std::optional<node_warning> eviction_warning(const identity& who, bool is_guarded) {
  if (!can_evict(who)) return {};
  const std::string what = who.has_evicted() ? "it has evicted keys" : "it can evict keys";
  const char* const effect = is_guarded
                                 ? ", and grants no new locks for a while after each eviction"
                                 : ", so a lock can get two holders";
  return node_warning{"eviction", what + effect + ": maxmemory-policy is " + who.eviction +
                                      "; give the locks a server of their own, since noeviction "
                                      "would make a full cache or queue fail (docs/your-redis.md)"};
}

std::optional<connect_error> eviction_error(const identity& who) {
  if (!who.eviction.empty() && !can_evict(who)) return {};
  const std::string what = who.eviction.empty() ? "it does not show its maxmemory-policy in INFO"
                                                : "its maxmemory-policy is " + who.eviction;
  return connect_error{what + ", and options::require_noeviction is set", answer::denied,
                       node_trouble::evicts};
}

}  // namespace redlock::protocol
