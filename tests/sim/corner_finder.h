// corner_finder: recognises the rare cases of one operation that regression tests must reach. It
// judges nothing, so it may read the operation's state.

#ifndef REDLOCK_TESTS_SIM_CORNER_FINDER_H
#define REDLOCK_TESTS_SIM_CORNER_FINDER_H

#include <array>

#include "client/operations/operation_tracer.h"
#include "sim/machine.h"

namespace redlock::sim {

class corner_finder {
 public:
  corner_finder(run_state& run, machine& host) noexcept : run_(run), host_(host) {}

  void on_input(const core::lock_operation& c, const client::operation_input& input,
                const core::outbox& out);
  void on_write(const core::command& cmd);

 private:
  void on_reply(const core::lock_operation& c, const core::reply& r);
  void on_failure(const core::lock_operation& c);

  run_state& run_;
  machine& host_;
  std::array<real, nodes_max> written_{}, acquire_written_{}, release_issued_{};
  core::attempt_id last_sent_ = 0;  // The last attempt that has issued a command.
  core::attempt_id reopened_ = 0;   // The last attempt that was reopened (A4).
  // The attempt after `reopened_`, if a late yes to `reopened_` arrived during it. Otherwise 0.
  core::attempt_id follows_late_yes_ = 0;
  // The nodes that were still connecting when the client resumed from a pause, and so were not sent
  // the open attempt.
  core::node_set unsent_while_fresh_;
  // The operation's state before the present input.
  core::node_set up_, unconfirmed_;
  bool awaited_admission_ = false, had_open_attempt_ = false;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_CORNER_FINDER_H
