// timing_checker: checks that one operation acts when it should. It shows each step to the checkers
// in timing/, which have one rule each.
//
// They see the operation's inputs, commands and events, but not its state. The inputs include the
// client's view of the nodes, so no safety rule rests on them. See safety_checker.h for those.

#ifndef REDLOCK_TESTS_SIM_TIMING_CHECKER_H
#define REDLOCK_TESTS_SIM_TIMING_CHECKER_H

#include "sim/timing/rule_checker.h"

namespace redlock::sim {

class timing_checker {
 public:
  // `run` and `host` must outlive the checker.
  timing_checker(run_state& run, const machine& host, const core::lock_config& config);

  void on_new_config(const core::lock_config& config) { op_->config = config; }
  void judge(operation_step step);
  void judge_write(const core::command& cmd);

 private:
  run_state& run_;
  const machine& host_;
  // On the heap, since the rules refer to it and the checker can move.
  std::unique_ptr<operation_record> op_;
  rule_checkers rules_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_TIMING_CHECKER_H
