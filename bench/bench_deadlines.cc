// bench_deadlines [FILTER]: how much of its rate a hot lock keeps if its callers have deadlines. It
// runs in virtual time, so every run prints the same figures. FILTER is a regular expression for
// the first four columns.
//
// Each line is one case, with these columns:
//
//   type, network, processes, deadline in ms
//   load      the requests, as a multiple of the capacity
//   capacity  the grants a second if all callers wait as long as it takes
//   rate      the grants, as a part of the capacity; for readers, the writers' part if it is less
//   share     the grants of the process with the fewest, as a part of an equal share
//   refused   the part of the requests that fail
//   and the last three again for polling (`fairness = false`)
//
// A line ends with the targets that it misses, and any miss gives the exit status 1.

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <regex>
#include <string>

#include "sim/trouble/hot_lock.h"

namespace redlock::bench {
namespace {

using sim::hot_kind;
using sim::hot_load;
using sim::hot_outcome;
using sim::ms;
using sim::ns;

constexpr double rate_min = 0.8;
constexpr double share_min = 0.5;

struct lock_type {
  const char* name;
  hot_kind kind;
};
constexpr std::array types{
    lock_type{"lock", hot_kind::lock}, lock_type{"semaphore", hot_kind::semaphore},
    lock_type{"readers", hot_kind::readers}, lock_type{"set", hot_kind::set}};

struct network {
  const char* name;
  ns round_trip;
  ns to_far_master;  // 0 if no master is far.
};
constexpr std::array networks{network{"2ms", 2 * ms, 0}, network{"20ms", 20 * ms, 0},
                              network{"far", 2 * ms, 60 * ms}};

// Makes that master far which slows the lock most. Returns the outcome with long waits.
hot_outcome place_far_master(hot_load& load, const network& net) {
  hot_load trial = load;
  hot_outcome worst{.grants = {}, .per_second = HUGE_VAL};
  for (std::size_t far = 0; far < 3; ++far) {
    trial.regions = {{net.round_trip, net.round_trip, net.round_trip}};
    trial.regions[0][far] = net.to_far_master;
    const hot_outcome outcome = with_long_waits(trial);
    if (outcome.per_second >= worst.per_second) continue;
    worst = outcome;
    load = trial;
  }
  return worst;
}

double rate_of(const hot_outcome& outcome, const hot_outcome& usual) {
  return std::min(outcome.per_second / usual.per_second,
                  outcome.writes_per_second / usual.writes_per_second);
}

void print_figures(const hot_outcome& outcome, const hot_outcome& usual) {
  std::printf("  %5.2f %5.2f %5.3f", rate_of(outcome, usual), outcome.least_share(),
              static_cast<double>(outcome.refused) / (outcome.refused + outcome.total()));
}

// Prints a line for each load. Returns false if one misses a target.
bool sweep_loads(const std::string& name, hot_load load, double capacity,
                 const hot_outcome& usual) {
  bool is_met = true;
  // With about 40 grants to each process, chance alone leaves none below half of its share.
  const double grants = std::max(40.0 * static_cast<double>(load.processes), 400.0);
  load.lasts = static_cast<ns>(grants / capacity * 1'000) * ms;
  for (const double times : {0.5, 0.8, 2.0, 10.0}) {
    load.per_second = times * capacity;
    load.is_fair = true;
    const hot_outcome queued = run_hot_lock(load);
    load.is_fair = false;
    std::printf("%s %4.1f %6.1f", name.c_str(), times, usual.per_second);
    print_figures(queued, usual);
    print_figures(run_hot_lock(load), usual);
    const bool is_slow = times > 1 && rate_of(queued, usual) < rate_min;
    const bool is_unfair = times > 1 && queued.least_share() < share_min;
    std::printf("%s%s\n", is_slow ? " rate" : "", is_unfair ? " share" : "");
    std::fflush(stdout);
    is_met = is_met && !is_slow && !is_unfair;
  }
  return is_met;
}

bool sweep_deadlines(const lock_type& type, const network& net, std::size_t processes,
                     const std::regex& filter) {
  hot_load load{.kind = type.kind, .regions = {{net.round_trip}}, .processes = processes};
  hot_outcome usual;
  double capacity = 0;
  bool is_met = true;
  for (const ns deadline : {200, 1'000}) {
    const std::string name = std::string(type.name) + " " + net.name + " " +
                             std::to_string(processes) + " " + std::to_string(deadline);
    if (!std::regex_search(name, filter)) continue;
    if (usual.grants.empty()) {
      usual = with_long_waits(load);
      capacity = usual.per_second;
      if (net.to_far_master != 0) {
        usual = place_far_master(load, net);
        const bool is_slow = usual.per_second < rate_min * capacity;
        std::printf("# %s, %zu processes: %.2f of the capacity is left beside a far master%s\n",
                    type.name, processes, usual.per_second / capacity, is_slow ? " rate" : "");
        is_met = !is_slow;
      }
    }
    load.wait = deadline * ms;
    load.has_limit = true;
    is_met = sweep_loads(name, load, capacity, usual) && is_met;
  }
  return is_met;
}

}  // namespace
}  // namespace redlock::bench

int main(int argc, char** argv) {
  using namespace redlock::bench;
  try {
    const std::regex filter(argc > 1 ? argv[1] : "");
    bool is_met = true;
    for (const lock_type& type : types) {
      for (const network& net : networks) {
        for (const std::size_t processes : {2U, 4U, 16U})
          is_met = sweep_deadlines(type, net, processes, filter) && is_met;
      }
    }
    return is_met ? 0 : 1;
  } catch (const std::exception& e) {
    std::fprintf(stderr, "bench_deadlines: %s\n", e.what());
    return 2;
  }
}
