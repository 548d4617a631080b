// rollout: changes the node list or the TTL limit of all clients, step by step, as docs/runbook.md
// describes.

#ifndef REDLOCK_TESTS_SIM_ROLLOUT_H
#define REDLOCK_TESTS_SIM_ROLLOUT_H

#include <deque>
#include <functional>

#include "sim/service.h"

namespace redlock::sim {

class rollout {
 public:
  // `votes`: how many there are, in the list or not.
  rollout(run_state& run, std::deque<service>& services, std::size_t votes);

 private:
  using step = std::function<void()>;

  void begin_change();
  void change_node_list();
  void lower_ttl_limit();
  void raise_ttl_limit();
  // Restarts each client with the settings, and goes on once all the old ones have ended.
  template <class Settings>
  void roll_out(const Settings& next, step then);
  void await_old_clients(step then);
  [[nodiscard]] ns wait_for_old_locks() const;

  run_state& run_;
  std::deque<service>& services_;
  const std::size_t votes_;
  knob_value steps_left_;  // of the node list
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_ROLLOUT_H
