// contract_checker: holds the public calls of one client to their documentation. A call ends by its
// deadline, its error and the nodes' answers are documented and true of the world, and a success
// has its effect.

#ifndef REDLOCK_TESTS_SIM_CONTRACT_CHECKER_H
#define REDLOCK_TESTS_SIM_CONTRACT_CHECKER_H

#include <deque>
#include <string>
#include <vector>

#include "redlock/lock_manager.h"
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
  bool is_invalid = false;    // the documentation refuses its arguments
  lock_options options = {};  // of the acquire or lease, without the owner
  std::string token = {};
  // A success keeps the lease, or the keys, at least until then.
  clock::time_point lasts_until = {};

  // Set by the checker.
  real start = 0;
  std::size_t manager = 0;
  real end = no_time;
  std::vector<std::string> bases = {};  // of the lease's operations
  bool was_extended = false;            // its deadline
};

class contract_checker {
 public:
  contract_checker(run_state& run, const machine& host, const options& of_managers) noexcept
      : run_(run), host_(host), options_(of_managers) {}

  // Calls go to this manager from now on. The earlier ones are closed.
  void on_new_manager(const node_list& nodes, std::size_t quorum);

  [[nodiscard]] public_call& begin(public_call call);
  void end(public_call& call, const result<lease>& r);
  void end(public_call& call, const result<lock_status>& r);
  // `held`: the lease of the call, or null if there is none any more.
  void end(public_call& call, const result<void>& r, const lease* held = nullptr);

  [[nodiscard]] nanoseconds validity_of(nanoseconds ttl) const noexcept;

 private:
  struct manager {
    node_list nodes;
    std::size_t quorum;
    real start;
  };

  void watch(public_call& call);
  [[nodiscard]] real deadline_of(const public_call& call) const;
  [[nodiscard]] ns reconnect_time_of(const public_call& call) const;
  [[nodiscard]] ns late_start_of(const public_call& call) const;
  [[nodiscard]] renewal_delay delay_of(const public_call& call) const;
  void check_failure(const public_call& call, const failure& why);
  [[nodiscard]] bool is_true(const public_call& call, const failure& why) const;
  // `refused_reentry`: the node has refused this call's attempt to re-enter.
  void check_answer(const public_call& call, std::size_t key, const std::string& node, answer said,
                    bool refused_reentry);
  [[nodiscard]] bool refused_reentry(const public_call& call, const failure& why,
                                     std::size_t position) const;
  [[nodiscard]] const server& server_named(const std::string& node) const;
  [[nodiscard]] bool is_true(const public_call& call, std::size_t key, const std::string& node,
                             answer said) const;
  [[nodiscard]] bool is_true(const public_call& call, std::size_t key, const path& over,
                             answer said) const;
  [[nodiscard]] real oldest_evidence(const public_call& call) const;
  [[nodiscard]] std::size_t keys_lasting(const public_call& call, real until) const;
  void expect(bool holds, const public_call& call, const std::string& what);

  run_state& run_;
  const machine& host_;
  const options& options_;
  std::deque<manager> managers_;
  std::deque<public_call> calls_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_CONTRACT_CHECKER_H
