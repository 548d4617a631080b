// warning_checker: checks that the warnings `clock_rate` and `lost_keys` appear only in a world
// that has a cause for them.

#ifndef REDLOCK_TESTS_SIM_WARNING_CHECKER_H
#define REDLOCK_TESTS_SIM_WARNING_CHECKER_H

#include "redlock/status.h"
#include "sim/run_state.h"

namespace redlock::sim {

// `drift_factor` is that of the client that reports `node`.
inline void check_warnings(run_state& run, const node_status& node, double drift_factor) {
  const fault_profile& p = run.profile;
  // A world with a planted bug must fail for the rule that the bug breaks.
  if (p.has_planted_bug() || !p.reports_all()) return;
  const double highest_rate = static_cast<double>(1'000'000 + p.clock_ppm + p.fast_nodes_ppm) /
                              static_cast<double>(1'000'000 - p.clock_ppm);
  const bool clocks_gain = p.clock_forward > 0 || highest_rate > 1 + drift_factor;
  const bool keys_vanish = clocks_gain || p.flush_all + p.evict > 0 || p.loses_unnoticed();
  for (const node_warning& w : node.warnings) {
    if ((w.code == "clock_rate" && !clocks_gain) || (w.code == "lost_keys" && !keys_vanish))
      run.violated("warning", w.code + " has no cause");
  }
}

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_WARNING_CHECKER_H
