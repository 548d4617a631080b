// valid_until_checker: checks that no rival gets a lock before the last valid_until that a holder
// has seen, unless that holder has given up its lease. The checker uses only the public API and the
// clocks, so it also covers holders that have crashed or have lost their lease.

#ifndef REDLOCK_TESTS_SIM_VALID_UNTIL_CHECKER_H
#define REDLOCK_TESTS_SIM_VALID_UNTIL_CHECKER_H

#include <map>
#include <vector>

#include "redlock/lease.h"
#include "sim/traced_operation.h"

namespace redlock::sim {

// The checker identifies a lease by its address, so the lease must not be moved between on_grant()
// and on_let_go().
class valid_until_checker {
 public:
  explicit valid_until_checker(run_state& run) noexcept : run_(run) {}

  // Call when a user receives a lease. `manager` is the index of the lease's manager among the
  // host's managers.
  void on_grant(const machine& host, std::size_t manager, const lease& l, const lock_kind& kind);
  // Call when the user reads expires_at().
  void on_look(const lease& l);
  // Call when the user releases, detaches or destroys the lease.
  void on_let_go(const lease& l);
  // Call when the host closes its latest lock_manager.
  void on_close(const machine& host);

 private:
  struct holder {
    const lease* handle = nullptr;
    const machine* host = nullptr;
    std::size_t key = 0;
    lock_kind kind;
    clock::time_point valid_until;  // By the host's clock.
  };

  void judge(const holder& granted);

  run_state& run_;
  std::vector<holder> holders_;                   // One for each resource of a lease.
  std::map<std::size_t, std::size_t> closed_by_;  // By host: the number of closed managers.
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_VALID_UNTIL_CHECKER_H
