// timing_checker: checks that one operation acts when it should. It passes each of the operation's
// steps to the rule checkers in timing/, each of which checks one rule.
//
// The rule checkers see the operation's inputs, commands and events, but not its state. They trust
// the client's own view of the nodes, which is part of the inputs. That view could be wrong, so
// safety_checker.h checks the safety rules without it.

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
  // The record is on the heap, so that the rule checkers' references to it stay valid when this
  // object is moved.
  std::unique_ptr<operation_record> op_;
  rule_checkers rules_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_TIMING_CHECKER_H
