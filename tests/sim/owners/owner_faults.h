// owner_faults: the faults of a world with Sentinel groups or a cluster.

#ifndef REDLOCK_TESTS_SIM_OWNERS_OWNER_FAULTS_H
#define REDLOCK_TESTS_SIM_OWNERS_OWNER_FAULTS_H

#include <deque>

#include "sim/machine.h"
#include "sim/owners/replicated_set.h"

namespace redlock::sim {

class owner_faults {
 public:
  // The first fault comes once the first markers are old enough.
  owner_faults(run_state& run, server_list& servers, std::deque<replicated_set>& sets,
               std::deque<machine>& machines);

  // Fences need not grow once a clock that jumped has raised them, and their counter is lost.
  [[nodiscard]] bool has_stepped() const noexcept { return has_stepped_; }

 private:
  void strike();
  void split(replicated_set& set, std::size_t shard, real until);
  void crash(replicated_set& set, server& s, real until);
  void step_soon(server& s);

  run_state& run_;
  server_list& servers_;
  std::deque<replicated_set>& sets_;
  std::deque<machine>& machines_;
  bool has_stepped_ = false;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_OWNERS_OWNER_FAULTS_H
