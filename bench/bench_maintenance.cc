// bench_maintenance [TEXT]: what a first start and routine maintenance cost on real servers. Prints
// the table of docs/performance.md, or the rows whose names contain TEXT, and then "violations: N".
// Exits with 1 if there are any, or if a row costs more than its limit.

#include <algorithm>
#include <array>
#include <cstdio>
#include <future>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "bench/lock_users.h"
#include "support/cluster.h"
#include "support/masters.h"
#include "support/sentinel_group.h"

namespace redlock::bench {
namespace {

using namespace std::chrono_literals;
using std::this_thread::sleep_for;

// Each event gets the parameters for its URIs: none, or "&ttl_limit=10s".
using parameters = const std::string&;

const live::server_options as_documented{
    .arguments = {"--cluster-require-full-coverage", "no", "--repl-backlog-ttl", "0"}};

std::string uris_of(live::masters& nodes, parameters more) {
  std::string list;
  for (const live::redis_server& node : nodes) {
    list += (list.empty() ? "" : ",") + node.uri() + "?db=0" + more;
  }
  return list;
}

void run_cli(std::vector<std::string> words) {
  words.insert(words.begin(), {"redis-cli", "--cluster"});
  live::process cli(words, {.captures_output = true});
  if (cli.wait() != 0) throw std::runtime_error("redis-cli has failed: " + cli.output());
}

cost first_start(parameters more) {
  live::masters nodes(1);
  const clock::time_point start = clock::now();
  lock_manager locks({.nodes = parse_nodes(uris_of(nodes, more))});
  const lease first = locks.acquire("first", {.wait = 2min}).value();
  return {.pause = clock::now() - start};
}

cost first_start_unguarded(parameters more) { return first_start(more + "&restart_guard=0"); }

cost rolling_restart(parameters more) {
  live::masters nodes(3);
  sleep_for(more.empty() ? 68s : 13s);
  return lock_users(uris_of(nodes, more)).measure([&] {
    for (live::redis_server& node : nodes) {
      node.restart();
      sleep_for(10s);
    }
  });
}

cost rolling_failover(parameters more) {
  live::cluster nodes({.replicas = 1, .each = as_documented});
  nodes.skip_guard();
  return lock_users(nodes.uri() + more).measure([&] {
    for (std::size_t shard = 0; shard < 3; ++shard) {
      if (shard > 0) sleep_for(20s);
      nodes[3 + shard]->require({"CLUSTER", "FAILOVER"});
    }
  });
}

cost first_replicas(parameters more) {
  live::cluster nodes({.each = as_documented});
  nodes.skip_guard();
  for (int i = 0; i < 3; ++i) nodes.add_node();
  return lock_users(nodes.uri() + more).measure([&] {
    for (std::size_t shard = 0; shard < 3; ++shard) {
      nodes[3 + shard]->require({"CLUSTER", "REPLICATE", live::cluster_id(nodes[shard])});
    }
  });
}

cost backup(parameters more) {
  live::cluster nodes({.each = as_documented});
  nodes.skip_guard();
  const live::temp_dir to;
  return lock_users(nodes.uri() + more).measure([&] {
    run_cli({"backup", nodes[0].address(), to.path()});
  });
}

cost shard_removal(parameters more) {
  live::cluster nodes({.shards = 4, .each = as_documented});
  nodes.skip_guard();
  return lock_users(nodes.uri() + more).measure([&] {
    run_cli(
        {"rebalance", nodes[0].address(), "--cluster-weight", live::cluster_id(nodes[3]) + "=0"});
  });
}

cost sentinel_failover(parameters more) {
  live::sentinel_group group;
  group.skip_guard();
  group.await_discovery();
  return lock_users(group.uri() + more).measure([&] {
    group.sentinels()[0]->require({"SENTINEL", "FAILOVER", live::sentinel_group::name});
  });
}

cost sentinel_reset(parameters more) {
  live::sentinel_group group;
  group.skip_guard();
  group.await_discovery();
  return lock_users(group.uri() + more).measure([&] {
    for (const live::member& sentinel : group.sentinels())
      sentinel->require({"SENTINEL", "RESET", "*"});
  });
}

struct row {
  std::string name;
  cost (*measure)(parameters);
  nanoseconds pause_max;  // with the limit
  bool may_lose_leases = false;
};

// A Sentinel may take 10 s to show the new master's run ID.
const std::vector<row> rows{{"A standalone master has just started", first_start, 14s},
                            {"The same with `restart_guard=0`", first_start_unguarded, 1s},
                            {"Three standalone masters restart 10 s apart", rolling_restart, 14s},
                            {"A cluster's masters fail over 20 s apart", rolling_failover, 1s},
                            {"`SENTINEL FAILOVER` of a single group", sentinel_failover, 27s, true},
                            {"A cluster gets its first replicas", first_replicas, 3s},
                            {"`redis-cli --cluster backup`", backup, 3s},
                            {"One of four shards is removed", shard_removal, 3s},
                            {"`SENTINEL RESET` on all Sentinels", sentinel_reset, 1s}};

double seconds_of(nanoseconds t) { return std::chrono::duration<double>(t).count(); }

// The rows run side by side, since they mostly wait.
int run(const std::string& filter) {
  std::vector<std::pair<const row*, std::array<std::future<cost>, 2>>> runs;
  for (const row& r : rows) {
    if (r.name.find(filter) == std::string::npos) continue;
    runs.emplace_back(&r, std::array{std::async(std::launch::async, r.measure, ""),
                                     std::async(std::launch::async, r.measure, "&ttl_limit=10s")});
    sleep_for(5s);
  }
  std::puts("| Event | No new lock for | With `ttl_limit=10s` | Leases lost |");
  std::puts("| --- | ---: | ---: | ---: |");
  int violations = 0;
  bool is_short = runs.empty();
  for (auto& [r, results] : runs) {
    const cost plain = results[0].get();
    const cost limited = results[1].get();
    const int lost = std::max(plain.lost_percent, limited.lost_percent);
    const bool is_over = limited.pause > r->pause_max || (lost > 0 && !r->may_lose_leases);
    std::printf("| %s | %.1f s | %.1f s | %d %% |%s\n", r->name.c_str(), seconds_of(plain.pause),
                seconds_of(limited.pause), lost, is_over ? " above its limit" : "");
    violations += plain.violations + limited.violations;
    is_short = is_short || is_over;
  }
  std::printf("violations: %d\n", violations);
  return violations > 0 || is_short ? 1 : 0;
}

}  // namespace
}  // namespace redlock::bench

int main(int count, char** words) {
  try {
    return redlock::bench::run(count > 1 ? words[1] : "");
  } catch (const std::exception& e) {
    std::fprintf(stderr, "bench_maintenance: %s\n", e.what());
    return 2;
  }
}
