// contract_checker: checks the public calls of one client against their documentation. A call must
// end by its deadline, and a successful call must have its effect. A failure's error code and node
// answers must be documented, and must match what happened in the world.

#ifndef REDLOCK_TESTS_SIM_CONTRACT_CHECKER_H
#define REDLOCK_TESTS_SIM_CONTRACT_CHECKER_H

#include <array>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "redlock/lock_manager.h"
#include "sim/layout.h"
#include "sim/traced_operation.h"

namespace redlock::sim {

enum class call_kind : std::uint8_t {
  acquire,
  adopt,
  renew,
  release,
  release_after,
  release_token,
  inspect,
  close
};

struct public_call {
  call_kind kind = call_kind::acquire;
  std::size_t key = 0;
  bool is_set = false;
  bool has_owner = false;
  bool is_invalid = false;    // True if the documentation forbids the call's arguments.
  lock_options options = {};  // The options of the acquire or lease, with `owner` left empty.
  std::string token = {};
  // After a success, the lease or its keys must last at least until this time.
  clock::time_point lasts_until = {};

  // The checker sets the remaining fields.
  real start = 0;
  std::size_t manager = 0;
  real end = no_time;
  bool is_lost = false;                 // True if the call has reported the loss of its lease.
  std::vector<std::string> bases = {};  // The token bases of the lease's operations.
  std::set<exemption> exemptions = {};  // Those that have extended the deadline.
};

class contract_checker {
 public:
  contract_checker(run_state& run, const machine& host, const layout& nodes,
                   const options& of_managers) noexcept
      : run_(run), host_(host), layout_(nodes), options_(of_managers) {}

  // Call when the client starts a manager. That manager gets all later calls, and the earlier
  // managers count as closed.
  void on_new_manager(const node_list& nodes, std::size_t quorum);

  [[nodiscard]] public_call& begin(public_call call);
  void end(public_call& call, const result<lease>& r);
  void end(public_call& call, const result<lock_status>& r);
  // `held` is the lease on which the call was made, or null if the user no longer has it.
  void end(public_call& call, const result<void>& r, const lease* held = nullptr);

  [[nodiscard]] nanoseconds validity_of(nanoseconds ttl) const noexcept;

 private:
  struct manager {
    node_list nodes;
    std::size_t quorum;
    real start;
  };

  void watch(public_call& call);
  void watch_limit(public_call& call);
  [[nodiscard]] bool may_be_out_of_time(const public_call& call) const;
  [[nodiscard]] real deadline_of(const public_call& call) const;
  [[nodiscard]] std::array<std::pair<exemption, ns>, 5> extensions_of(
      const public_call& call) const;
  [[nodiscard]] ns reconnect_time_of(const public_call& call) const;
  [[nodiscard]] ns rewrite_time_of(const public_call& call) const;
  [[nodiscard]] ns late_start_of(const public_call& call) const;
  [[nodiscard]] renewal_delay delay_of(const public_call& call) const;
  void check_whole_wait(const public_call& call, errc code);
  void check_failure(const public_call& call, const failure& why);
  [[nodiscard]] bool is_true(const public_call& call, const failure& why) const;
  // `refused_reentry` is true if the node has refused this call's attempt to re-enter.
  void check_answer(const public_call& call, std::size_t key, const std::string& node, answer said,
                    bool refused_reentry);
  [[nodiscard]] bool refused_reentry(const public_call& call, const failure& why,
                                     std::size_t position) const;
  [[nodiscard]] bool excuses_timeout(const public_call& call, std::size_t key, const server& named);
  [[nodiscard]] bool has_stale_name(const public_call& call, std::size_t key,
                                    const server& named) const;
  [[nodiscard]] const server& server_named(const std::string& node) const;
  [[nodiscard]] bool is_true(const public_call& call, std::size_t key, const std::string& node,
                             answer said) const;
  [[nodiscard]] bool is_true(const public_call& call, std::size_t key, const path& over,
                             answer said) const;
  [[nodiscard]] real last_failure(std::size_t manager_index, const path& over) const;
  [[nodiscard]] bool was_unreachable(const public_call& call, std::size_t key,
                                     const path& over) const;
  [[nodiscard]] const public_call& origin_of(const public_call& call) const;
  [[nodiscard]] real oldest_evidence(const public_call& call) const;
  void check_loss_at_release(const public_call& call, const failure& why);
  [[nodiscard]] std::size_t keys_lasting(const public_call& call, real until) const;
  void expect(bool holds, const public_call& call, const std::string& what);

  run_state& run_;
  const machine& host_;
  const layout& layout_;
  const options& options_;
  std::deque<manager> managers_;
  std::deque<public_call> calls_;
  // By token: the acquire or adoption that returned the lease. A re-entry has the token of the
  // lease that it re-enters, so only the first call is kept.
  std::map<std::string, const public_call*> leases_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_CONTRACT_CHECKER_H
