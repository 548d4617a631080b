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
  // promise. If `holder` is not null, the split is aimed at that client's lease.
  server* fail_over(replicated_set& set, std::size_t shard);
  server* split(replicated_set& set, std::size_t shard, real until, const machine* holder);
  // Fails a Sentinel group over and soon back again. Returns when the second failover will end.
  real fail_over_and_back(replicated_set& set);
  // Breaks the connections to `s`, and resolves the name of `s` to `other` until `until`, as if
  // `other` had taken over the address. Connections that are made meanwhile stay with `other`.
  void mislead(const server& s, const server& other, real until);

 private:
  enum class side : std::uint8_t { old_master, new_master, both };

  [[nodiscard]] side draw_side();
  [[nodiscard]] side draw_aimed_side(bool is_majority_behind);

  run_state& run_;
  server_list& servers_;
  std::deque<machine>& machines_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_OWNERS_OWNER_FAULTS_H
