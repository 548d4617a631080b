// Builds the parts of a world, runs it, and takes it apart.

#include "sim/world.h"

#include <algorithm>

#include "short_guards/short_guards.h"
#include "sim/covered_worlds.h"
#include "sim/fault_injector.h"
#include "sim/rollout.h"

namespace redlock::sim {
namespace {

constexpr real rest_max = 1'000'000 * ms;  // after the last fault
constexpr std::uint64_t events_max = 5'000'000;

class world {
 public:
  explicit world(run_state& run) : run_(run) {
    const fault_profile& p = run.profile;
    layout_.add_servers([this](const server& on, const script_run& r) { on_script(on, r); });
    std::array<std::array<ns, zones>, zones> latencies{};
    for (std::size_t a = 0; a < zones; ++a) {
      for (std::size_t b = 0; b < a; ++b) {
        latencies.at(a).at(b) = latencies.at(b).at(a) =
            run.random.between(p.zone_us / 4, p.zone_us) * us;
      }
    }
    const node_list nodes = layout_.draw_node_list();
    for (std::size_t i = 0; i < static_cast<std::size_t>(p.clients); ++i) {
      std::array<ns, zones> distances = latencies.at(i % zones);
      for (ns& one : distances) one += i == 0 ? p.far_us * us : 0;
      machine& host = machines_.emplace_back(run, i, layout_.servers(), distances);
      services_.emplace_back(run, host, layout_, nodes, checkers_, tokens_);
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
      if (run_.events > events_max) run_.violated("G4", "the world has too many events");
      if (run_.timeline.next() == run_.timeline.now()) continue;
      checkers_.liveness.check();
      for (service& s : services_) s.check();
      if (is_at_rest()) break;
      if (run_.timeline.next().count() > run_.profile.chaos_ms * ms + rest_max)
        run_.violated("G4", "an operation does not end");
    }
    for (const service& s : services_) s.check_at_rest();
    run_.seen.saw_world(run_.events);
    if (run_.profile.is_covered()) run_.seen.saw_covered_world();
  }

 private:
  void on_script(const server& on, const script_run& script) {
    checkers_.safety.on_script(on, script);
    checkers_.liveness.on_script(on, script);
    checkers_.contention.on_script(on, script);
    faults_.on_script(on, script);
  }

  [[nodiscard]] bool is_at_rest() const {
    return run_.late_commands == 0 && std::ranges::all_of(services_, &service::is_done) &&
           std::ranges::none_of(checkers_.operations, [this](const traced_operation& c) {
             // With an extreme TTL, a release can be owed for a year.
             return c.host.is_alive() && (run_.profile.extremes == 0 || !c.op.lock().is_over());
           });
  }

  run_state& run_;
  layout layout_{run_};
  checkers checkers_{run_, layout_};
  loose_tokens tokens_;
  std::deque<machine> machines_;
  std::deque<service> services_;
  fault_injector faults_{run_, layout_, machines_, services_, checkers_};
  rollout rollout_{run_, services_, layout_.votes()};
};

// `before`: the counts at the start of the world.
std::optional<violation> unlisted_fault(const run_state& run, const coverage& before) {
  deployment_kind topology = run.profile.deployment();
  // The nodes that a rollout adds beside a cluster are Sentinel groups.
  if (topology == deployment_kind::cluster_as_node && run.profile.rollouts != 0)
    topology = deployment_kind::mixed;
  for (std::size_t i = 0; i < fault_words.size(); ++i) {
    const auto f = static_cast<fault>(i);
    if (run.seen.of(f) == before.of(f) || is_listed(f, topology)) continue;
    return violation{{"covered", "the promise does not list " + std::string(fault_words.at(i))},
                     run.now(),
                     run.events};
  }
  return {};
}

}  // namespace

run_outcome simulate(const fault_profile& p, std::uint64_t seed, coverage& seen,
                     history::printer print) {
  // The guards then last for max_ttl, and not for a minute.
  detail::shorten_ttl_limit(std::chrono::milliseconds{1});
  run_state run{p.fitted_to_topology(), seed, chance(seed ^ 0xfeedU), seen,
                history(std::move(print))};
  const coverage before = seen;
  world(run).run();
  if (p.is_covered() && !run.verdict) run.verdict = unlisted_fault(run, before);
  return {run.verdict, run.log.hash()};
}

}  // namespace redlock::sim
