// bench_locks: the cost of uncontended locks, by the number of masters and the load, beside the
// references and other libraries. It takes Google Benchmark's options. The benchmarks are:
// - floor: The baseline: bare epoll, `SET NX PX` and a compare-and-delete.
// - batched: The same bare client with one script call for the acquires of a loop turn, one for the
//   releases, and a `TIME`. A call has at most 64 locks.
// - loop, callbacks, blocking: The library on the caller's loop, on its own threads, and with one
//   thread per lock.
// - kinds: Plain, fenced, shared and re-entrant locks, permits, and sets of two and ten, on the
//   caller's loop.
// - cluster: The caller's loop on three `standalone` masters, and on clusters of `three_shards` and
//   `six_shards`. Each lock in flight takes 64 names in turn.
// - held: Renewals only, of plain locks or of readers.
// - fsync: `floor` and `loop` on masters with `appendfsync always`.
// - arrivals: The library's three forms at fixed arrival rates.
// - overload: Grants, failures and attempts with up to 100,000 in flight.
// - new_client: Bytes, server CPU and time for one client's first lock.
// - peers: The three forms and `scope` beside each driver given with `--peer=PROGRAM`. `scope` is
//   `blocking` with a release by the lease's destructor, so its `pair` ends before the reply.
// - etcd: The three forms, and `fenced` locks on the caller's loop, on three durable masters,
//   beside the driver given with `--etcd=PROGRAM` on three etcd members.
//
// Times are in microseconds. `acquire` ends at the grant and `pair` at the confirmed release.
// `client_time` and `server_time` are the CPU time per pair in the client and in all masters
// together, and `busiest_time` in the busiest master. In `held` they are per renewal, and
// `server_bytes` is the memory per lease on one master.
//
// The servers keep their data under `TMPDIR`. `fsync` and `etcd` fail if that is a tmpfs or ramfs.

#include <benchmark/benchmark.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#include <charconv>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <stdexcept>
#include <string_view>

#include "bench/arrivals.h"
#include "bench/batched.h"
#include "bench/cluster_pairs.h"
#include "bench/entrant.h"
#include "bench/etcd_cluster.h"
#include "bench/floor.h"
#include "bench/held.h"
#include "bench/new_client.h"
#include "bench/overload.h"
#include "bench/peer_client.h"
#include "bench/peer_pairs.h"
#include "bench/redlock_client.h"

namespace redlock::bench {
namespace {

void pairs(benchmark::State& state, std::size_t count, std::size_t in_flight) {
  live::masters nodes(count);
  const options o = nodes.options();
  std::vector<entrant> all;
  all.emplace_back("floor", nodes, std::make_unique<floor_client>(nodes));
  all.emplace_back("batched", nodes, std::make_unique<batched_client>(nodes));
  all.emplace_back("loop", nodes, std::make_unique<loop_client>(o));
  all.emplace_back("callbacks", nodes, std::make_unique<callback_client>(o));
  if (in_flight <= 64) {
    all.emplace_back("blocking", nodes, std::make_unique<blocking_client>(o));
  }
  run_in_turns(state, all, in_flight);
}

// The masters keep their data in the temporary directory, and fsync is free in memory.
void require_disk() {
  struct statfs info {};
  live::checked(::statfs(std::filesystem::temp_directory_path().c_str(), &info), "statfs");
  if (info.f_type == TMPFS_MAGIC || info.f_type == RAMFS_MAGIC) {
    throw std::runtime_error("the temporary directory is in memory: set TMPDIR to one on a disk");
  }
}

void fsync_pairs(benchmark::State& state, std::size_t count, std::size_t in_flight) {
  require_disk();
  live::masters nodes(count, {.arguments = {}, .password = {}, .keeps_data = true});
  std::vector<entrant> all;
  all.emplace_back("floor", nodes, std::make_unique<floor_client>(nodes));
  all.emplace_back("loop", nodes, std::make_unique<loop_client>(nodes.options()));
  run_in_turns(state, all, in_flight);
}

// On both sides, a quorum has each acquire and release on its disk before it counts.
void beside_etcd(benchmark::State& state, const std::string& driver, std::size_t in_flight) {
  require_disk();
  live::masters nodes(3, {.arguments = {}, .password = {}, .keeps_data = true});
  const etcd_cluster etcd(3);
  options o = live::timeouts{}.applied_to({});
  for (const live::redis_server& node : nodes) o.nodes.emplace_back(node.uri() + "?durable=1");
  std::vector<entrant> all;
  all.emplace_back("loop", nodes, std::make_unique<loop_client>(o));
  all.emplace_back("callbacks", nodes, std::make_unique<callback_client>(o));
  all.emplace_back("blocking", nodes, std::make_unique<blocking_client>(o));
  all.emplace_back("fenced", nodes,
                   std::make_unique<loop_client>(o, errand{.how = {.fenced = true}}));
  all.emplace_back("etcd", etcd.members(), warm_peer(driver, etcd.client_ports(), in_flight));
  run_in_turns(state, all, in_flight, peer_round);
}

// What costs more than a plain lock.
void kinds(benchmark::State& state, std::size_t in_flight) {
  live::masters nodes(5);
  std::vector<entrant> all;
  for (const auto& [name, what] : std::initializer_list<std::pair<const char*, errand>>{
           {"plain", {}},
           {"fenced", {.how = {.fenced = true}}},
           {"two", {.resources = 2}},
           {"ten", {.resources = 10}},
           {"two_fenced", {.how = {.fenced = true}, .resources = 2}},
           {"shared", {.shared = true}},
           {"permit", {.how = {.permits = 10}}},
           {"owned", {.how = {.owner = "me"}}}}) {
    all.emplace_back(name, nodes, std::make_unique<loop_client>(nodes.options(), what));
  }
  run_in_turns(state, all, in_flight);
}

void add(const std::string& name, int rounds, std::function<void(benchmark::State&)> body) {
  const auto run_or_tell = [body = std::move(body)](benchmark::State& state) {
    try {
      body(state);
    } catch (const std::exception& e) {
      state.SkipWithError(e.what());
    }
  };
  benchmark::RegisterBenchmark(name.c_str(), run_or_tell)
      ->Iterations(rounds)
      ->Unit(benchmark::kMillisecond)
      ->UseRealTime();
}

void add_all(int rounds) {
  const auto add_pairs = [&](std::size_t nodes, std::size_t in_flight) {
    add("pairs/nodes:" + std::to_string(nodes) + "/in_flight:" + std::to_string(in_flight), rounds,
        [=](benchmark::State& s) { pairs(s, nodes, in_flight); });
  };
  for (const std::size_t nodes : {1U, 3U, 5U, 7U, 9U}) add_pairs(nodes, 1);
  for (const std::size_t in_flight : {8U, 64U, 512U, 4096U}) add_pairs(5, in_flight);
  for (const std::size_t nodes : {1U, 3U, 5U, 7U, 9U}) {
    for (const std::size_t rate : {1'000U, 4'000U, 16'000U}) {
      add("arrivals/nodes:" + std::to_string(nodes) + "/rate:" + std::to_string(rate), rounds,
          [=](benchmark::State& s) { measure_arrivals(s, nodes, rate); });
    }
  }
  for (const std::size_t in_flight : {1'000U, 10'000U, 100'000U}) {
    add("overload/in_flight:" + std::to_string(in_flight), 1,
        [=](benchmark::State& s) { measure_overload(s, in_flight); });
  }
  add("new_client/warm", 40 * rounds,
      [](benchmark::State& s) { measure_new_client(s, script_cache::warm); });
  add("new_client/empty", 40 * rounds,
      [](benchmark::State& s) { measure_new_client(s, script_cache::empty); });
  for (const std::size_t in_flight : {1U, 64U}) {
    add("kinds/in_flight:" + std::to_string(in_flight), rounds,
        [=](benchmark::State& s) { kinds(s, in_flight); });
  }
  for (const std::size_t in_flight : {1U, 512U}) {
    add("cluster/in_flight:" + std::to_string(in_flight), rounds,
        [=](benchmark::State& s) { measure_cluster_pairs(s, in_flight); });
  }
  for (const std::size_t leases : {25'000U, 50'000U, 100'000U}) {
    add("held/leases:" + std::to_string(leases), 1,
        [=](benchmark::State& s) { hold_leases(s, leases, lease_kind::plain); });
  }
  add("held/readers:25000", 1,
      [](benchmark::State& s) { hold_leases(s, 25'000, lease_kind::reader); });
  // These pairs are slower, so a p99 needs more rounds.
  const auto add_fsync = [&](std::size_t nodes, std::size_t in_flight) {
    add("fsync/nodes:" + std::to_string(nodes) + "/in_flight:" + std::to_string(in_flight),
        3 * rounds, [=](benchmark::State& s) { fsync_pairs(s, nodes, in_flight); });
  };
  for (const std::size_t nodes : {1U, 3U, 5U, 7U, 9U}) add_fsync(nodes, 1);
  add_fsync(5, 64);
}

void add_peers(int rounds, const std::vector<std::string>& drivers) {
  const auto add_load = [&](const peer_load& load) {
    add("peers/nodes:" + std::to_string(load.nodes) + "/in_flight:" +
            std::to_string(load.in_flight) + "/delay_ms:" + std::to_string(load.delay.count()),
        rounds, [=](benchmark::State& s) { measure_peer_pairs(s, drivers, load); });
  };
  for (const std::size_t in_flight : {1U, 64U}) {
    for (const std::size_t nodes : {1U, 3U, 5U}) add_load({nodes, in_flight});
  }
  add_load({.nodes = 5, .in_flight = 1, .delay = std::chrono::milliseconds{1}});
}

void add_etcd(int rounds, const std::string& driver) {
  for (const std::size_t in_flight : {1U, 64U}) {
    add("etcd/in_flight:" + std::to_string(in_flight), rounds,
        [=](benchmark::State& s) { beside_etcd(s, driver, in_flight); });
  }
}

// Removes an option that Google Benchmark does not know, and returns its values.
std::vector<std::string> take_option(std::vector<char*>& words, std::string_view option) {
  std::vector<std::string> values;
  std::erase_if(words, [&](std::string_view word) {
    if (!word.starts_with(option)) return false;
    values.emplace_back(word.substr(option.size()));
    return true;
  });
  return values;
}

int take_rounds(std::vector<char*>& words) {
  int rounds = 5;
  for (const std::string& value : take_option(words, "--rounds=")) {
    std::from_chars(value.data(), value.data() + value.size(), rounds);
  }
  return rounds;
}

}  // namespace
}  // namespace redlock::bench

int main(int argc, char** argv) {
  std::vector<char*> words(argv, argv + argc);
  const int rounds = redlock::bench::take_rounds(words);
  const std::vector<std::string> drivers = redlock::bench::take_option(words, "--peer=");
  const std::vector<std::string> etcd = redlock::bench::take_option(words, "--etcd=");
  int count = static_cast<int>(words.size());
  words.push_back(nullptr);
  benchmark::Initialize(&count, words.data());
  if (rounds < 1 || benchmark::ReportUnrecognizedArguments(count, words.data())) return 64;
  redlock::bench::add_all(rounds);
  if (!drivers.empty()) redlock::bench::add_peers(rounds, drivers);
  if (!etcd.empty()) redlock::bench::add_etcd(rounds, etcd.back());
  return benchmark::RunSpecifiedBenchmarks() > 0 ? 0 : 1;
}
