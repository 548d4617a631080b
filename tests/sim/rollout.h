// rollout: changes the node list or the TTL limit of all clients, step by step, as
// docs/procedures.md describes.

#ifndef REDLOCK_TESTS_SIM_ROLLOUT_H
#define REDLOCK_TESTS_SIM_ROLLOUT_H

#include <deque>
#include <functional>

#include "sim/service.h"

namespace redlock::sim {

class rollout {
 public:
  // `votes` is the number of nodes in the world, including those that are not in the node list.
  rollout(run_state& run, std::deque<service>& services, std::size_t votes);

 private:
  using step = std::function<void()>;

  void begin_change();
  void change_node_list();
  void lower_ttl_limit();
  void raise_ttl_limit();
  // Restarts each client with the settings `next`, and calls `then` once all old managers have
  // closed.
  template <class Settings>
  void roll_out(const Settings& next, step then);
  void await_old_clients(step then);
  [[nodiscard]] ns wait_for_old_locks() const;

  run_state& run_;
  std::deque<service>& services_;
  const std::size_t votes_;
  knob_value steps_left_;  // The remaining changes of the node list.
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_ROLLOUT_H
