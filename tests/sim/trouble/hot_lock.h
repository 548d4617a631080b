// hot_lock: lets several processes compete for one lock in virtual time, and counts what each gets.
// The tests of overload and bench_deadlines share it.

#ifndef REDLOCK_TESTS_SIM_TROUBLE_HOT_LOCK_H
#define REDLOCK_TESTS_SIM_TROUBLE_HOT_LOCK_H

#include <functional>
#include <vector>

#include "sim/trouble/default_world.h"

namespace redlock::sim {

enum class hot_kind : std::uint8_t {
  lock,
  semaphore,  // It has three permits.
  readers,    // One request in four is a writer's.
  set,        // It has two resources.
};

struct hot_load {
  hot_kind kind = hot_kind::lock;
  deployment_kind deployment = deployment_kind::standalone;
  // For each region, the round trips to the masters. A single one applies to all servers.
  std::vector<std::vector<ns>> regions = {{20 * ms}};
  std::size_t processes = 3;
  std::size_t abroad = 0;  // This many processes are in the second region.

  // Each process has this many callers, which ask again as soon as their last call is over.
  std::size_t callers = 0;
  // Further requests arrive at random, at this rate over all processes.
  double per_second = 0;
  ns hold = 10 * ms;
  ns wait = 30'000 * ms;
  bool has_limit = false;  // True if `wait` is also give_up_after.
  // This many of 1,000 requests have `patient_wait` instead of `wait`.
  knob_value patient = 0;
  ns patient_wait = 0;
  bool is_fair = true;

  ns lasts = 10'000 * ms;  // A second of warm-up comes before it.
  std::uint64_t seed = 1;
  std::function<void(default_world&)> every_100_ms = {};
};

struct hot_outcome {
  std::vector<int> grants;  // By process.
  double per_second = 0;
  double writes_per_second = 0;  // Without the readers.
  int refused = 0;
  int patient_refused = 0;
  int other_errors = 0;  // The refusals other than held_by_other.
  int passed_over = 0;   // The most grants in a row that did not go to some process.
  // How long before and after the end of its wait a call has ended at most. Only refusals count as
  // early.
  ns most_early = 0;
  ns most_late = 0;
  ns longest_wait = 0;

  [[nodiscard]] int total() const;
  // Returns the grants of the process with the fewest, as a part of an equal share.
  [[nodiscard]] double least_share() const;
};

// Abandons the run if the lock ever has too many holders, or if a call does not end.
[[nodiscard]] hot_outcome run_hot_lock(const hot_load& load);

// Returns the outcome if each process has two callers, and they wait as long as it takes.
[[nodiscard]] hot_outcome with_long_waits(hot_load load);

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_TROUBLE_HOT_LOCK_H
