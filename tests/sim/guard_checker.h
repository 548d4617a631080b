// guard_checker: checks that each grant and renewal has a quorum without the servers that must be
// guarded (rules D3, D4, D10, N9, V7). It derives those servers from the faults that really
// happened, and never from a client's guards.

#ifndef REDLOCK_TESTS_SIM_GUARD_CHECKER_H
#define REDLOCK_TESTS_SIM_GUARD_CHECKER_H

#include <functional>
#include <map>
#include <optional>
#include <tuple>
#include <vector>

#include "sim/traced_operation.h"

namespace redlock::sim {

class guard_checker {
 public:
  explicit guard_checker(run_state& run) noexcept : run_(run) {}

  void on_success(const traced_operation& c, core::event what);  // `what` is acquired or renewed.

 private:
  // The result of one rule for one vote. A barred vote does not count, unless `exception` is set.
  struct ruling {
    bool is_barred = false;
    std::optional<exemption> exception = {};
  };
  // The votes that no rule has barred so far.
  struct tally {
    std::vector<cast_vote> votes;
    std::size_t quorum = 0;
  };
  // A resource, a node, and a server that has voted as that node's owner.
  using counted_master = std::tuple<std::size_t, core::node_id, core::node_id>;

  void check_grant(const traced_operation& c, tally& left);
  void check_renewal(const traced_operation& c, tally& left);
  void check_succession(const traced_operation& c, nanoseconds wait, tally& left);
  void apply(check which, tally& left, const std::function<ruling(const cast_vote&)>& rule);
  [[nodiscard]] bool skips_restarts(check which);
  [[nodiscard]] bool skips_steps(check which);
  [[nodiscard]] nanoseconds attempt_limit() const noexcept;

  run_state& run_;
  // For each such server: the start of the last successful round that counted its vote.
  std::map<counted_master, real> last_counted_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_GUARD_CHECKER_H
