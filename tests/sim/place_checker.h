// place_checker: checks when one operation joins and leaves the queues of nodes, and when its
// releases hand the key on (the W rules).

#ifndef REDLOCK_TESTS_SIM_PLACE_CHECKER_H
#define REDLOCK_TESTS_SIM_PLACE_CHECKER_H

#include "sim/operation_facts.h"

namespace redlock::sim {

class place_checker {
 public:
  void on_wakeup(core::node_id from) noexcept { places_.erase(from); }
  void on_join_reply(const core::reply& r) noexcept;

  // `may_join`: it is a fair waiter between attempts. `may_hand_on`: it releases a valid lease.
  void judge_command(const core::command& cmd, bool may_join, bool may_hand_on, findings& found);
  // After every input.
  void judge(core::lock_operation::state is, const core::outbox& out, const core::node_view& nodes,
             findings& found);

 private:
  core::node_set places_;  // where it may have one in a queue
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_PLACE_CHECKER_H
