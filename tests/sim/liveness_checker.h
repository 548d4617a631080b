// liveness_checker: checks that waiters get a free lock soon, and in order (the W rules).

#ifndef REDLOCK_TESTS_SIM_LIVENESS_CHECKER_H
#define REDLOCK_TESTS_SIM_LIVENESS_CHECKER_H

#include "sim/layout.h"
#include "sim/traced_operation.h"

namespace redlock::sim {

class liveness_checker {
 public:
  liveness_checker(run_state& run, layout& nodes, operation_list& operations) noexcept
      : run_(run), layout_(nodes), servers_(nodes.servers()), operations_(operations) {}

  void on_script(const server& on, const script_run& script);
  void on_join(traced_operation& c, const core::command& join) const;
  void on_join_reply(traced_operation& c, const core::reply& r) const;
  // Call after each input of the operation, while `c.was` is still its state before that input.
  void on_input(const traced_operation& c, core::event told);
  // Call before virtual time advances.
  void check();

 private:
  void check_order(const traced_operation& granted);
  void check_local_queue(const traced_operation& c);
  [[nodiscard]] bool awaits_delayed_join(const traced_operation& c) const;
  [[nodiscard]] bool may_break_tie(const traced_operation& c) const;
  [[nodiscard]] bool could_have_it(const traced_operation& c) const;
  [[nodiscard]] bool is_free_for(const traced_operation& c, int slot) const;

  run_state& run_;
  const layout& layout_;
  const server_list& servers_;
  operation_list& operations_;
  std::array<real, lock_keys.size()> free_since_{no_time, no_time};
  real sharing_since_ = 0;  // Since when further readers or permits could have joined the holders.
  bool has_expired_ = false;  // True if a lease has been lost since the last grant.
  std::array<real, lock_keys.size()> granted_at_{};
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_LIVENESS_CHECKER_H
