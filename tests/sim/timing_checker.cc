// Updates the operation_record in stages for each step, and calls the rule checkers after each
// stage.

#include "sim/timing_checker.h"

namespace redlock::sim {

timing_checker::timing_checker(run_state& run, const machine& host, const core::lock_config& config)
    : run_(run), host_(host), op_(std::make_unique<operation_record>(config)) {
  if (!run.profile.reports_all()) return;
  for (const auto add : {add_command_rules, add_round_rules, add_lease_rules})
    add(rules_, {run, host, *op_});
  std::erase_if(rules_, [&run](const auto& rule) {
    return run.skips(rule->name(), exemption::odd_options, !run.profile.checks_operations());
  });
}

void timing_checker::judge(operation_step step) {
  if (rules_.empty()) return;
  // The operation may disregard a node's yes if the renewal began during that node's guard (N9). A
  // renewal that still matters began at most max_ttl before the end of the validity. So a guard
  // that lasted beyond that point excuses the disregarded yes, and the rule checkers see the reply
  // as `guarded`. So does a stamp that shows a loss of keys (D10).
  core::reply discounted;
  if (step.input.is_discounted &&
      run_.exempts(check::loss, exemption::guarded_renewal,
                   step.input.reply->may_have_forgotten ||
                       local(step.input.reply->guard.until) >
                           op_->valid_until - length(op_->config.max_ttl))) {
    discounted = {.to = step.input.reply->to, .answer = answer::guarded};
    step.input.reply = &discounted;
  }
  op_->on_input(step, local(host_.local_time()));
  for (const auto& rule : rules_) rule->on_input();
  op_->on_event();
  for (const core::command& cmd : step.commands) {
    for (const auto& rule : rules_) rule->on_command(cmd);
    op_->on_command(cmd);
  }
  op_->on_done();
  for (const auto& rule : rules_) rule->on_done();
}

void timing_checker::judge_write(const core::command& cmd) {
  op_->now = local(host_.local_time());
  for (const auto& rule : rules_) rule->on_write(cmd);
}

}  // namespace redlock::sim
