// fence_checker: checks that the fences of a resource grow from holder to holder (rules F1, F2,
// E4).

#ifndef REDLOCK_TESTS_SIM_FENCE_CHECKER_H
#define REDLOCK_TESTS_SIM_FENCE_CHECKER_H

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/traced_operation.h"

namespace redlock::sim {

class fence_checker {
 public:
  explicit fence_checker(run_state& run) noexcept : run_(run) {}

  void on_open(const traced_operation& c) { ++acquires_by_owner_[{c.key, c.kind.owner}]; }
  // Call when a node has said yes to a fenced acquire.
  void on_vote(const traced_operation& c, const cast_vote& v);
  // Call at a grant, and at a renewal that has raised the fence.
  void on_new_fence(const traced_operation& c, std::uint64_t fence);

 private:
  struct granted_fence {
    std::size_t key = 0;
    lock_kind kind;
    std::uint64_t number = 0;
    std::vector<cast_vote> accepted_by;

    // True if this earlier fence rules out `fence` for `c`. Holders that may share the lock can get
    // their fences in any order.
    [[nodiscard]] bool forbids(const traced_operation& c, std::uint64_t fence) const noexcept {
      return key == c.key && fence <= number && !kind.may_share_with(c.kind);
    }
  };

  void check_vote(check which, const traced_operation& c, const cast_vote& v);
  void check_order(const traced_operation& c, std::uint64_t fence);
  [[nodiscard]] bool may_be_outdated(const traced_operation& c, std::uint64_t fence) const;

  run_state& run_;
  std::map<std::pair<std::size_t, std::string>, int> acquires_by_owner_;  // By key and owner name.
  std::vector<granted_fence> fences_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_FENCE_CHECKER_H
