// invariant_checker: the safety rules that concern several operations, or operations and servers
// together. operation_checker.h has the rules of one operation.

#ifndef REDLOCK_TESTS_SIM_INVARIANT_CHECKER_H
#define REDLOCK_TESTS_SIM_INVARIANT_CHECKER_H

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "redlock/lease.h"
#include "redlock/status.h"
#include "sim/traced_operation.h"

namespace redlock::sim {

class invariant_checker {
 public:
  invariant_checker(run_state& run, const server_list& servers, operation_list& operations) noexcept
      : run_(run), servers_(servers), operations_(operations) {}

  void on_script(const server& on, const script_run& script);
  void on_vote(traced_operation& c, const core::reply& yes);
  void on_success(traced_operation& c, core::event what);  // acquired or renewed
  void on_finished(const traced_operation& c);
  // Its token changes hands, or max_locks has made it give up its releases.
  void allow_leftovers(const traced_operation& c) { may_leave_keys_.insert(c.base); }
  void allow_last_extension(const traced_operation& c) {
    allow_leftovers(c);
    extended_.insert(c.base);
  }
  void on_unnoticed_loss(std::size_t votes) { losses_.insert(losses_.end(), votes, run_.now()); }

  // Whether a server still has the token, while no client uses it and no command can be in flight.
  [[nodiscard]] bool may_come_back(std::string_view token) const;

  // The user's view must rest on the operations.
  void check_lease(const machine& host, const lease& l, const lock_kind& asked_for);
  // When a lock_manager finds another process behind a node.
  void check_guard_after_failover(const node_status& seen);
  // At the first contact of a lock_manager that started at `started`.
  void check_first_guard(const server& of, const node_status& seen, real at, real started);

 private:
  struct granted_fence {
    std::size_t key = 0;
    lock_kind kind;
    std::uint64_t number = 0;
    std::array<real, nodes_max> accepted{};  // by vote; 0: it was not counted
    std::array<const server*, nodes_max> accepted_by{};
  };
  // A key, a vote, and a server whose yes has counted for them.
  using counted_master = std::tuple<std::size_t, core::node_id, core::node_id>;

  void check_exclusion(traced_operation& c);
  [[nodiscard]] bool withstands_losses(const traced_operation& c) const;
  void check_backing(const traced_operation& c);
  void check_guards(const traced_operation& c);
  void check_renewal_votes(const traced_operation& c);
  void check_succession(const traced_operation& c, core::event what);
  void check_fence(traced_operation& c);
  void check_fence_order(const traced_operation& c);
  [[nodiscard]] bool repeats_a_fence(const traced_operation& c, core::node_id n,
                                     std::uint64_t number) const;

  run_state& run_;
  const server_list& servers_;
  operation_list& operations_;
  std::vector<granted_fence> fences_;
  std::map<counted_master, real> last_counted_;  // the start of that round
  std::vector<real> losses_;                     // of keys, that no guard notices
  std::set<std::string, std::less<>> finished_, may_leave_keys_, extended_;  // bases
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_INVARIANT_CHECKER_H
