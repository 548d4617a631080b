// owner_faults: the faults that give a voter another owner, or lead clients to the wrong server.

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

  // Both functions return the new master, or null if a failover now would break a condition of the
  // promise.
  server* fail_over(replicated_set& set, std::size_t shard);
  server* split(replicated_set& set, std::size_t shard, real until);
  // Breaks the connections to `s`, and resolves the name of `s` to `other` until `until`, as if
  // `other` had taken over the address. Connections that are made meanwhile stay with `other`.
  void mislead(const server& s, const server& other, real until);

 private:
  run_state& run_;
  server_list& servers_;
  std::deque<machine>& machines_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_OWNERS_OWNER_FAULTS_H
