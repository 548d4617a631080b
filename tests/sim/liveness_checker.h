// liveness_checker: waiters get a free lock soon, and in order (rules W).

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
  void on_join_reply(traced_operation& c, answer a) const;
  // After each input, while `was` is the state before it.
  void on_input(const traced_operation& c, core::event told);
  // Before time passes.
  void check();

 private:
  void check_order(const traced_operation& granted);
  void check_local_queue(const traced_operation& c);
  [[nodiscard]] bool could_have_it(const traced_operation& c) const;
  [[nodiscard]] bool is_free_for(const traced_operation& c, int slot) const;

  run_state& run_;
  const layout& layout_;
  const server_list& servers_;
  operation_list& operations_;
  std::array<real, lock_keys.size()> free_since_{no_time, no_time};
  real sharing_since_ = 0;    // since when more readers or permits could come in
  bool has_expired_ = false;  // the last lease was not released in time
  std::array<real, lock_keys.size()> granted_at_{};
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_LIVENESS_CHECKER_H
