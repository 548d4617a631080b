// invariant_checker: checks the safety rules that concern several operations, or operations and
// servers together. safety_checker checks the rules of a single operation.

#ifndef REDLOCK_TESTS_SIM_INVARIANT_CHECKER_H
#define REDLOCK_TESTS_SIM_INVARIANT_CHECKER_H

#include <map>
#include <set>
#include <string>
#include <vector>

#include "redlock/lease.h"
#include "redlock/status.h"
#include "sim/fence_checker.h"
#include "sim/guard_checker.h"
#include "sim/traced_operation.h"

namespace redlock::sim {

class invariant_checker {
 public:
  invariant_checker(run_state& run, const server_list& servers, operation_list& operations) noexcept
      : run_(run), servers_(servers), operations_(operations) {}

  void on_open(const traced_operation& c) { fences_.on_open(c); }
  void on_script(const server& on, const script_run& script);
  void on_vote(const traced_operation& c, const core::reply& yes);
  void on_success(traced_operation& c, core::event what);  // `what` is acquired or renewed.
  void on_finished(const traced_operation& c);
  void allow_leftovers(const traced_operation& c, exemption why) {
    may_leave_keys_.emplace(c.base, why);
  }
  void allow_last_extension(const traced_operation& c) {
    allow_leftovers(c, exemption::last_extension);
    extended_.insert(c.base);
  }
  void on_unnoticed_loss(std::size_t votes) { losses_.insert(losses_.end(), votes, run_.now()); }

  // True if a server still has this token, no operation uses it, and no late command is in transit.
  // A user may then try to adopt the token although it was released.
  [[nodiscard]] bool may_come_back(std::string_view token) const;

  // Checks that each resource of a lease has a held operation, if the user sees the lease as held.
  void check_lease(const machine& host, const lease& l, const lock_kind& asked_for);
  // Call when a manager reports a new server behind a node. Checks that a promoted server is
  // guarded for the guard's full length.
  void check_guard_after_failover(const node_status& seen);
  // Call when a manager that started at `started` first connects to a guarded server.
  void check_first_guard(const path& over, const node_status& seen, real at, real started);

 private:
  using excuses_by_vote = std::map<core::node_id, exemption>;

  void check_exclusion(traced_operation& c);
  [[nodiscard]] bool withstands_losses(const traced_operation& c) const;
  void check_backing(const traced_operation& c);
  void check_key_ttls(const server& on, std::size_t key);
  [[nodiscard]] bool skips_cleanup(check which);
  [[nodiscard]] bool may_leave_keys(check which, std::string_view base);
  [[nodiscard]] bool excuses(check which, const excuses_by_vote& all, core::node_id vote);

  run_state& run_;
  const server_list& servers_;
  operation_list& operations_;
  guard_checker guards_{run_};
  fence_checker fences_{run_};
  std::vector<real> losses_;  // The times at which a node lost a key that no guard can notice.
  // The keys of these three containers are the token bases of operations.
  std::map<std::string, excuses_by_vote, std::less<>> finished_;
  std::set<std::string, std::less<>> extended_;
  std::map<std::string, exemption, std::less<>> may_leave_keys_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_INVARIANT_CHECKER_H
