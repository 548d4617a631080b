// INFO is lines of `name:value`, under headings that begin with #.

#include "protocol/identity.h"

#include <algorithm>

#include "core/waiting/lead.h"
#include "util/number.h"

namespace redlock::protocol {
namespace {

// Nothing that a server can have seen; it only must not overflow.
constexpr std::int64_t uptime_max = std::int64_t{100} * 365 * 24 * 3600;

}  // namespace

void identity::read(std::string_view info) {
  std::string host;
  std::string port;
  while (!info.empty()) {
    const std::string_view line = info.substr(0, info.find('\n'));
    info.remove_prefix(std::min(info.size(), line.size() + 1));
    const std::size_t colon = line.find(':');
    if (colon == std::string_view::npos) continue;
    const std::string_view name = line.substr(0, colon);
    std::string_view value = line.substr(colon + 1);
    if (value.ends_with('\r')) value.remove_suffix(1);
    if (name == "run_id") run_id = value;
    if (name == "role") role = value;
    if (name == "redis_version" && server.empty()) server = "Redis " + std::string(value);
    if (name == "valkey_version") server = "Valkey " + std::string(value);
    if (name == "maxmemory_policy") eviction = value;
    if (name == "redis_mode" || name == "server_mode") mode = value;
    if (name == "uptime_in_seconds") {
      if (const auto n = util::number_in<std::int64_t>(value)) {
        uptime = std::chrono::seconds{std::clamp<std::int64_t>(*n, 0, uptime_max)};
      }
    }
    if (name == "master_replid") replid = value;
    if (name == "second_repl_offset") promoted_at = value;
    if (name == "aof_enabled") aof = value;
    if (name == "loading") is_loading = value != "0";
    if (name == "master_host") host = value;
    if (name == "master_port") port = value;
  }
  if (!host.empty()) master = host + ":" + port;
  promoted = promoted_at != "-1";
}

bool identity::update_replication(const identity& later) {
  const bool has_changed = later.replid != replid || later.promoted_at != promoted_at;
  role = later.role;
  master = later.master;
  replid = later.replid;
  promoted_at = later.promoted_at;
  promoted = later.promoted;
  return promoted && has_changed;
}

std::uint64_t identity::process() const noexcept {
  return run_id.empty() ? 0 : core::hash_of(run_id);
}

std::uint64_t identity::replication() const noexcept {
  return replid.empty() ? 0 : core::hash_of(replid);
}

std::optional<refusal> identity::objection() const {
  if (mode == "cluster") {
    return refusal{"it runs in cluster mode: a node must be a master that stands alone",
                   answer::denied};
  }
  if (mode == "sentinel") {
    return refusal{"it is a Sentinel: name the masters themselves", answer::denied};
  }
  if (role == "slave" || role == "replica") {
    return refusal{"it is a replica of " + master + ": name the master itself", answer::replica};
  }
  if (!role.empty() && role != "master") {
    return refusal{"its role is " + role + ": a node must be a master", answer::replica};
  }
  return {};
}

}  // namespace redlock::protocol
