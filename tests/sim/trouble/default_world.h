// default_world: healthy servers of any topology, and clients with the default options and the real
// limits. A test adds ordinary faults, such as slow servers or cut connections. It then judges only
// by the public API and by the state of the servers.

#ifndef REDLOCK_TESTS_SIM_TROUBLE_DEFAULT_WORLD_H
#define REDLOCK_TESTS_SIM_TROUBLE_DEFAULT_WORLD_H

#include <gtest/gtest.h>

#include "redlock/lock_manager.h"
#include "sim/layout.h"
#include "sim/owners/machine_platform.h"
#include "support/was_granted.h"

namespace redlock::sim {

using namespace std::chrono_literals;

inline constexpr std::array all_deployments{
    deployment_kind::standalone,    deployment_kind::one_group,       deployment_kind::three_groups,
    deployment_kind::whole_cluster, deployment_kind::cluster_as_node, deployment_kind::mixed};

// Returns "ok", or the failure's message.
template <class T>
std::string outcome_of(const result<T>& r) {
  return r ? "ok" : r.error().message();
}

class default_world {
 public:
  // `latency` is the one-way delay between a client and any server. A server takes
  // `script_time` for each call of a script. `masters` applies to standalone servers.
  explicit default_world(deployment_kind kind, std::uint64_t seed = 1, ns latency = ms,
                         ns script_time = 0, std::size_t masters = 3)
      : run{profile_of(kind, script_time, masters), seed, chance(seed), seen_, history(nullptr)},
        latency_(latency) {
    nodes.add_servers([this](const server& s, const script_run& script) {
      ++script_calls;
      if (on_script) on_script(s, script);
    });
  }
  default_world(const default_world&) = delete;
  default_world& operator=(const default_world&) = delete;
  // Runs all remaining events, so that none outlives the objects that it refers to.
  ~default_world() {
    heal();
    managers_.clear();
    while (run.timeline.next() != nanoseconds::max()) run.step();
  }

  // Starts a client on a machine of its own, and lets it connect.
  lock_manager& add_client(bool uses_tls = false, options o = {}) {
    lock_manager& added = start_client(uses_tls, std::move(o));
    pass(3'000 * ms);
    return added;
  }
  // Starts such a client, but lets no time pass.
  lock_manager& start_client(bool uses_tls = false, options o = {}) {
    machine& host = machines.emplace_back(run, machines.size(), nodes.servers(),
                                          std::array<ns, zones>{latency_, latency_, latency_});
    o.key_prefix.clear();
    o.nodes = nodes.endpoints(nodes.draw_node_list(), host);
    for (endpoint& e : o.nodes) e.tls = uses_tls;
    if (edit_nodes) edit_nodes(o.nodes);
    for (path& p : host.paths) p.has_records = uses_tls;
    o.platform = std::make_shared<machine_platform>(run.profile, host);
    return managers_.emplace_back(std::move(o));
  }

  void pass(ns time) {
    const real end = run.now() + time;
    run.at(end, [] {});
    while (run.now() < end) run.step();
  }
  // Returns how long a blocking call takes.
  template <class F>
  ns time_of(F call) {
    const real start = run.now();
    call();
    return run.now() - start;
  }

  // Makes the servers close all connections of a client.
  void cut(std::size_t client = 0) {
    for (const path& p : machines.at(client).paths) p.sever_all();
  }
  void heal() {
    for (server& s : nodes.servers()) {
      s.lag = s.lag_spread = s.cycle = s.refuses = s.stopped = 0;
      s.accepts = {};
    }
    for (machine& m : machines) m.lookups_fail_until = 0;
  }
  [[nodiscard]] std::size_t connections(std::size_t client = 0) const {
    std::size_t count = 0;
    for (const path& p : machines.at(client).paths) count += p.links.size();
    return count;
  }

 private:
  static fault_profile profile_of(deployment_kind kind, ns script_time, std::size_t masters) {
    fault_profile p{.nodes = static_cast<knob_value>(masters)};
    p.deployments = static_cast<knob_value>(kind);
    p.shards = p.sentinels = 3;
    p.delay_us = 500;
    p.script_us = script_time / us;
    return p.fitted_to_topology();
  }

  coverage seen_;

 public:
  run_state run;
  layout nodes{run};
  std::deque<machine> machines;
  std::function<void(std::vector<endpoint>&)> edit_nodes;  // Changes each new client's node list.
  std::size_t script_calls = 0;  // The number of lock scripts that all servers together have run.
  server::script_observer on_script;

 private:
  const ns latency_;
  std::deque<lock_manager> managers_;
};

// The fixture for a test that runs on each topology.
class on_each_topology : public ::testing::TestWithParam<deployment_kind> {
 protected:
  default_world world_{GetParam()};
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_TROUBLE_DEFAULT_WORLD_H
