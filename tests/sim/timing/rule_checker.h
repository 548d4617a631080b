// rule_checker: the base of the checkers that each judge one timing rule for one operation.

#ifndef REDLOCK_TESTS_SIM_TIMING_RULE_CHECKER_H
#define REDLOCK_TESTS_SIM_TIMING_RULE_CHECKER_H

#include <memory>
#include <vector>

#include "sim/machine.h"
#include "sim/timing/operation_record.h"

namespace redlock::sim {

class rule_checker {
 public:
  // The references must outlive the checker.
  struct context {
    run_state& run;
    const machine& host;
    const operation_record& op;
  };

  rule_checker(const context& c, check name, const char* rule) noexcept
      : op_(c.op), run_(c.run), host_(c.host), name_(name), rule_(rule) {}
  virtual ~rule_checker() = default;

  // These three hooks run in this order for each step. In on_input(), `op_` reflects the step's
  // input but none of its outputs. In on_command(), `op_` also reflects the event and the earlier
  // commands. In on_done(), it reflects the whole step.
  virtual void on_input() {}
  virtual void on_command(const core::command& /*cmd*/) {}
  virtual void on_done() {}
  // Called when the client writes a command, which may be long after the operation has issued it.
  virtual void on_write(const core::command& /*cmd*/) {}

  [[nodiscard]] check name() const noexcept { return name_; }

 protected:
  // Returns `applies`. If `applies` is true, also counts one case as exempt.
  bool exempts(exemption why, bool applies) { return exempts(name_, why, applies); }
  bool exempts(check which, exemption why, bool applies) {
    return run_.exempts(which, why, applies);
  }

  // Counts one case as judged, and reports the violation if `holds` is false.
  void expect(bool holds, const char* violation) { expect(name_, holds, violation); }
  void expect(check which, bool holds, const char* violation) {
    run_.expect(which, holds, rule_, violation);
  }

  // Reports the violation if an outstanding action was due before now. `due` is no_time if no
  // action is outstanding. Call this at each input: the operation acts only on inputs, so it has
  // missed any deadline before the present input.
  void expect_not_overdue(ns due, const char* violation) {
    if (due == no_time) return;
    const real at = host_.clock.when(due);
    const bool is_late = run_.now() > at;
    if (is_late && exempts(exemption::paused_client, run_.now() <= host_.first_runs_from(at)))
      return;
    if (is_late) run_.note([&] { return host_.name + " had to act at " + time_text(at); });
    expect(!is_late, violation);
  }

  const operation_record& op_;

 private:
  run_state& run_;
  const machine& host_;
  const check name_;
  const char* const rule_;
};

using rule_checkers = std::vector<std::unique_ptr<rule_checker>>;

// Each function appends the checkers of one source file. For example, add_round_rules() appends
// those of round_rules.cc.
void add_command_rules(rule_checkers& all, const rule_checker::context& c);
void add_round_rules(rule_checkers& all, const rule_checker::context& c);
void add_lease_rules(rule_checkers& all, const rule_checker::context& c);

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_TIMING_RULE_CHECKER_H
