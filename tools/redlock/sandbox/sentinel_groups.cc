// Starts masters, replicas and Sentinels, and waits until a failover would work.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "diagnostics/each_node.h"
#include "output/text.h"
#include "sandbox/deployments.h"
#include "util/text.h"

namespace redlock::tool {
namespace {

constexpr int sentinel_count = 3;

std::string group_name(std::size_t i) { return fmt::format("locks{}", i + 1); }

server_role sentinel_role(const std::vector<const server*>& masters) {
  server_role role{.name = "sentinel", .is_sentinel = true};
  for (std::size_t i = 0; i < masters.size(); ++i) {
    role.settings += fmt::format(
        "sentinel monitor {0} 127.0.0.1 {1} {2}\n"
        "sentinel down-after-milliseconds {0} {3}\n"
        "sentinel failover-timeout {0} {4}\n",
        group_name(i), masters[i]->port(), sentinel_count / 2 + 1, failure_timeout_ms,
        3 * failure_timeout_ms);
  }
  return role;
}

bool knows_group(const server& sentinel, const std::string& group) {
  auto known = pairs_of(sentinel.ask({"SENTINEL", "MASTER", group}));
  return !known["runid"].empty() &&
         util::number_in<std::int64_t>(known["num-slaves"]).value_or(0) == 1 &&
         util::number_in<std::int64_t>(known["num-other-sentinels"]).value_or(0) ==
             sentinel_count - 1;
}

}  // namespace

std::string start_sentinel_groups(server_set& servers, unsigned groups) {
  const auto masters =
      servers.start(std::vector(groups, server_role{.name = "master", .settings = prompt_sync}));
  std::vector<server_role> replicas;
  replicas.reserve(groups);
  for (const server* master : masters) {
    replicas.push_back(
        {"replica", fmt::format("{}replicaof 127.0.0.1 {}\n", prompt_sync, master->port())});
  }
  // A Sentinel that starts earlier would learn of the replica only 10 s later.
  for (const server* replica : servers.start(replicas)) servers.await_replication(*replica);
  const auto sentinels = servers.start(std::vector(sentinel_count, sentinel_role(masters)));

  std::string common = "redis+sentinel://" + sentinels[0]->address() + "?";
  for (std::size_t i = 1; i < sentinels.size(); ++i) {
    common += "addr=" + sentinels[i]->address() + "&";
  }
  std::vector<std::string> uris;
  for (std::size_t i = 0; i < masters.size(); ++i) {
    for (const server* s : sentinels) {
      servers.await(*s, "find its group", [&] { return knows_group(*s, group_name(i)); });
    }
    write_old_markers(servers, *masters[i], 0, {""});  // only a failover raises the epoch
    uris.push_back(common + "master=" + group_name(i));
  }
  return fmt::format("{}", fmt::join(uris, ","));
}

}  // namespace redlock::tool
