// last_extension_checker: watches an operation from its call of release_after() on (rule R6).

#ifndef REDLOCK_TESTS_SIM_LAST_EXTENSION_CHECKER_H
#define REDLOCK_TESTS_SIM_LAST_EXTENSION_CHECKER_H

#include "core/lock_operation.h"
#include "sim/operation_facts.h"

namespace redlock::sim {

class last_extension_checker {
 public:
  last_extension_checker(core::milliseconds ttl, core::attempt_id attempt, ns deadline) noexcept
      : ttl_(ttl), attempt_(attempt), deadline_(deadline) {}

  void on_reply(const core::reply& r) noexcept {
    if (r.to.round != round_ || r.to.what != core::verb::renew) return;
    answered_.insert(r.to.node);
    if (r.answer == answer::yes) confirmed_.insert(r.to.node);
  }

  void judge(const core::lock_operation& c, const core::outbox& out, ns read_until,
             findings& found) {
    using state = core::lock_operation::state;
    for (const core::command& cmd : out.commands()) judge_command(cmd, found);
    if (out.has_event()) {
      found.expect(!std::exchange(has_ended_, true), "H1", "a last extension ends twice");
      found.expect(
          (out.emitted() == core::event::released) == (confirmed_.size() >= c.config().quorum),
          "R6", "the result of a last extension contradicts its votes");
      found.expect(out.emitted() != core::event::released || read_until >= deadline_ ||
                       (asked_ - answered_).empty(),
                   "R6", "a last extension does not wait for a slow node");
    }
    found.expect(c.where() == (has_ended_ ? state::ended : state::releasing), "R6",
                 "a lease outlives its last extension");
    found.expect(has_ended_ || local(c.next_timer()) <= deadline_, "R6",
                 "no timer for a last extension");
  }

  void judge_write(const core::command& cmd, findings& found) const {
    const bool is_extension = cmd.what == core::verb::renew && cmd.round == round_;
    found.expect(cmd.what >= core::verb::release || is_extension, "R6",
                 "a command that sets the key is written after the last extension");
  }

 private:
  void judge_command(const core::command& cmd, findings& found) {
    if (cmd.what == core::verb::release && cmd.attempt < attempt_) return;
    found.expect(cmd.what == core::verb::renew && cmd.ttl == ttl_ && cmd.attempt == attempt_ &&
                     !asked_.contains(cmd.node),
                 "R6", "another command follows the last extension");
    asked_.insert(cmd.node);
    round_ = cmd.round;
  }

  core::milliseconds ttl_;
  core::attempt_id attempt_;
  ns deadline_;
  core::round_id round_ = 0;
  core::node_set asked_, answered_, confirmed_;
  bool has_ended_ = false;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_LAST_EXTENSION_CHECKER_H
