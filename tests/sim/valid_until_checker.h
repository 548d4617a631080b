// valid_until_checker: checks that no rival gets a lock before the last valid_until that a holder
// has seen, unless that holder has let go. It uses only the public API and the clocks, so it also
// protects holders that have crashed or have lost their lease.

#ifndef REDLOCK_TESTS_SIM_VALID_UNTIL_CHECKER_H
#define REDLOCK_TESTS_SIM_VALID_UNTIL_CHECKER_H

#include <map>
#include <vector>

#include "redlock/lease.h"
#include "sim/traced_operation.h"

namespace redlock::sim {

// A lease is known by its address, so it must not move between on_grant() and on_let_go().
class valid_until_checker {
 public:
  explicit valid_until_checker(run_state& run) noexcept : run_(run) {}

  // A user has received the lease. `manager`: how many the host had started before the lease's.
  void on_grant(const machine& host, std::size_t manager, const lease& l, const lock_kind& kind);
  // The user reads expires_at().
  void on_look(const lease& l);
  // The user releases, detaches or destroys the lease.
  void on_let_go(const lease& l);
  // The host closes its latest lock_manager.
  void on_close(const machine& host);

 private:
  struct holder {
    const lease* handle = nullptr;
    const machine* host = nullptr;
    std::size_t key = 0;
    lock_kind kind;
    clock::time_point valid_until;  // by the host's clock
  };

  void judge(const holder& granted);

  run_state& run_;
  std::vector<holder> holders_;                   // one for each resource of a lease
  std::map<std::size_t, std::size_t> closed_by_;  // the number of closed managers, by host
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_VALID_UNTIL_CHECKER_H
