#include "bench/new_client.h"

#include <stdexcept>
#include <vector>

#include "bench/entrant.h"
#include "bench/redlock_client.h"
#include "tests/support/masters.h"

namespace redlock::bench {
namespace {

// Returns the time to the grant.
nanoseconds run_client(const options& o, std::size_t& failures) {
  const stopwatch::time_point start = stopwatch::now();
  lock_manager locks(o);
  result<lease> held = locks.acquire("job");
  if (!held) {
    ++failures;
    held = locks.acquire("job", {.wait = std::chrono::seconds{5}});
    if (!held) throw std::runtime_error(held.error().message());
  }
  const nanoseconds took = stopwatch::now() - start;
  // Otherwise the slowest masters would be spared a part of the setup.
  if (!live::all_up(locks)) throw std::runtime_error("not all nodes come up");
  static_cast<void>(held->release());
  return took;
}

struct server_cost {
  double bytes;
  double time;

  static server_cost so_far(live::masters& nodes) {
    return {.bytes = server_input(nodes), .time = server_time(nodes)};
  }
};

}  // namespace

void measure_new_client(benchmark::State& state, script_cache cache) {
  live::masters nodes(5);
  const options o = with_default_timeouts(nodes);
  std::size_t failures = 0;
  run_client(o, failures);
  failures = 0;

  std::vector<nanoseconds> first_locks;
  server_cost total{};
  for ([[maybe_unused]] auto _ : state) {
    if (cache == script_cache::empty) {
      for (const live::redis_server& node : nodes) node.command({"SCRIPT", "FLUSH", "SYNC"});
    }
    const server_cost before = server_cost::so_far(nodes);
    first_locks.push_back(run_client(o, failures));
    const server_cost after = server_cost::so_far(nodes);
    // A reading costs a master nearly as much as a client, so a further one is subtracted.
    const server_cost again = server_cost::so_far(nodes);
    total.bytes += (after.bytes - before.bytes) - (again.bytes - after.bytes);
    total.time += (after.time - before.time) - (again.time - after.time);
  }
  const auto connections = static_cast<double>(first_locks.size() * nodes.size());
  state.counters["first_lock_p50"] = percentile(first_locks, 0.5);
  state.counters["first_lock_p99"] = percentile(first_locks, 0.99);
  state.counters["bytes"] = total.bytes / connections;
  state.counters["server_time"] = total.time / connections;
  state.counters["failures"] = static_cast<double>(failures);
}

}  // namespace redlock::bench
