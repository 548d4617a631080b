// Builds the parts of a world, runs it, and takes it apart.

#include "sim/world.h"

#include <algorithm>
#include <numeric>

#include "short_guards/short_guards.h"
#include "sim/fault_injector.h"
#include "sim/owners/owner_world.h"
#include "sim/rollout.h"

namespace redlock::sim {
namespace {

constexpr real rest_max = 1'000'000 * ms;  // after the last fault
constexpr std::uint64_t events_max = 5'000'000;

class world {
 public:
  explicit world(run_state& run) : run_(run) {
    const fault_profile& p = run.profile;
    for (std::size_t i = 0; i < server_count(); ++i) {
      servers_.emplace_back(run, i, [this](const server& on, const script_run& script) {
        checkers_.safety.on_script(on, script);
        checkers_.liveness.on_script(on, script);
        if (run_.profile.checks_operations()) checkers_.contention.on_script(on, script);
        faults_.on_script(on, script);
      });
    }
    std::array<std::array<ns, zones>, zones> latencies{};
    for (std::size_t a = 0; a < zones; ++a) {
      for (std::size_t b = 0; b < a; ++b) {
        latencies.at(a).at(b) = latencies.at(b).at(a) =
            run.random.between(p.zone_us / 4, p.zone_us) * us;
      }
    }
    const node_list nodes = first_node_list();
    for (std::size_t i = 0; i < static_cast<std::size_t>(p.clients); ++i) {
      std::array<ns, zones> distances = latencies.at(i % zones);
      for (ns& one : distances) one += i == 0 ? p.far_us * us : 0;
      machine& host = machines_.emplace_back(run, i, servers_, distances);
      services_.emplace_back(run, host, nodes, checkers_, tokens_);
    }
  }
  world(const world&) = delete;
  world& operator=(const world&) = delete;

  // No event may outlive the parts that it refers to.
  ~world() {
    run_.is_over = run_.is_calm = true;
    for (machine& m : machines_) m.revive();
    for (service& s : services_) s.shut_down();
    while (run_.timeline.next() != nanoseconds::max()) run_.step();
  }

  void run() {
    while (!run_.is_over) {
      run_.step();
      if (run_.events > events_max) run_.violated("H1", "it spins");
      if (run_.timeline.next() == run_.timeline.now()) continue;
      if (run_.profile.checks_operations()) checkers_.liveness.check();
      for (service& s : services_) s.check();
      if (is_at_rest()) break;
      if (run_.timeline.next().count() > run_.profile.chaos_ms * ms + rest_max)
        run_.violated("G4", "an operation does not end");
    }
    for (const service& s : services_) s.check_at_rest();
    run_.seen.saw_world(run_.events);
  }

 private:
  [[nodiscard]] std::size_t server_count() const noexcept {
    return static_cast<std::size_t>(run_.profile.nodes + (run_.profile.rollouts != 0 ? 2 : 0));
  }

  [[nodiscard]] node_list first_node_list() {
    const knob_value count = run_.profile.nodes;
    node_list nodes(static_cast<std::size_t>(count));
    std::iota(nodes.begin(), nodes.end(), core::node_id{0});
    if (run_.profile.twins == 0) return nodes;
    const knob_value twin = run_.random.upto(count - 1);
    nodes[static_cast<std::size_t>(twin)] =
        static_cast<core::node_id>((twin + 1 + run_.random.upto(count - 2)) % count);
    return nodes;
  }

  [[nodiscard]] bool is_at_rest() const {
    return run_.late_commands == 0 && std::ranges::all_of(services_, &service::is_done) &&
           std::ranges::none_of(checkers_.operations, [this](const traced_operation& c) {
             // With an extreme TTL, a release can be owed for a year.
             return c.host.is_alive() && (run_.profile.extremes == 0 || !c.op.lock().is_over());
           });
  }

  run_state& run_;
  server_list servers_;
  checkers checkers_{run_, servers_};
  loose_tokens tokens_;
  std::deque<machine> machines_;
  std::deque<service> services_;
  fault_injector faults_{run_, servers_, machines_, services_, checkers_};
  rollout rollout_{run_, services_, server_count()};
};

}  // namespace

run_outcome simulate(const fault_profile& p, std::uint64_t seed, coverage& seen,
                     history::printer print) {
  // The guards then last for max_ttl, and not for a minute.
  detail::shorten_ttl_limit(std::chrono::milliseconds{1});
  run_state run{p, seed, chance(seed ^ 0xfeedU), seen, history(std::move(print))};
  p.deployments != 0 ? run_owner_world(run) : world(run).run();
  return {run.verdict, run.log.hash()};
}

}  // namespace redlock::sim
