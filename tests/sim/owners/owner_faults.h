// owner_faults: the faults that give a vote of a Sentinel group or a cluster another master.

#ifndef REDLOCK_TESTS_SIM_OWNERS_OWNER_FAULTS_H
#define REDLOCK_TESTS_SIM_OWNERS_OWNER_FAULTS_H

#include <deque>

#include "sim/machine.h"
#include "sim/owners/replicated_set.h"

namespace redlock::sim {

class owner_faults {
 public:
  owner_faults(run_state& run, server_list& servers, std::deque<machine>& machines) noexcept
      : run_(run), servers_(servers), machines_(machines) {}

  // Both return the new master, or null if the promise allows none now.
  server* fail_over(replicated_set& set, std::size_t shard);
  server* split(replicated_set& set, std::size_t shard, real until);

 private:
  run_state& run_;
  server_list& servers_;
  std::deque<machine>& machines_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_OWNERS_OWNER_FAULTS_H
