// contention_checker: checks that every kind of lock is handed over in order, without stalls, and
// with a bounded number of script calls (W13). It applies to worlds with steady demand and no
// faults.

#ifndef REDLOCK_TESTS_SIM_CONTENTION_CHECKER_H
#define REDLOCK_TESTS_SIM_CONTENTION_CHECKER_H

#include "sim/traced_operation.h"

namespace redlock::sim {

class contention_checker {
 public:
  contention_checker(run_state& run, const server_list& servers,
                     operation_list& operations) noexcept
      : run_(run), servers_(servers), operations_(operations) {}

  void on_script(const server& on, const script_run& script);
  // Call after each input of the operation, while `c.was` is still its state before that input.
  void on_input(const traced_operation& c, const core::outbox& out);

 private:
  void check_order(const traced_operation& granted);
  void check_idle_time(const traced_operation& granted);
  [[nodiscard]] bool has_other_holder(const traced_operation& granted) const;
  [[nodiscard]] bool has_room(const traced_operation& waiter) const;
  void note_places(const server& on, const script_run& script);
  void note_reader(const server& on, const script_run& script);
  void note_holding_owner(const traced_operation& c);

  run_state& run_;
  const server_list& servers_;
  operation_list& operations_;
  knob_value scripts_ = 0, acquires_ = 0, stalls_ = 0;
  real opened_at_ = 0;  // When a release last woke a waiter but left the lock free for all (W11).
  // By resource: the time of the last grant or release.
  std::array<real, lock_keys.size()> changed_at_{};
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_CONTENTION_CHECKER_H
