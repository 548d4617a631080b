// Compares each fence with all earlier ones.

#include "sim/fence_checker.h"

#include <algorithm>

namespace redlock::sim {

// Two quorums may share only one node, so the fences of each single node must grow.
void fence_checker::on_vote(const traced_operation& c, const cast_vote& v) {
  check_vote(check::node_fence, c, v);
}

void fence_checker::on_new_fence(const traced_operation& c, std::uint64_t fence) {
  const std::vector<cast_vote>& votes = c.safety.last_success().votes;
  for (const cast_vote& v : votes) check_vote(check::known_fence, c, v);
  check_order(c, fence);
  fences_.push_back({c.key, c.kind, fence, votes});
}

// Checks that the vote's fence is above every fence that its server knows. A server knows a fence
// if it accepted that fence before this vote, and has not lost its counter since.
void fence_checker::check_vote(check which, const traced_operation& c, const cast_vote& v) {
  if (run_.exempts(which, exemption::several_servers, v.by == nullptr)) return;
  bool is_known = false, was_known = false;
  for (const granted_fence& earlier : fences_) {
    if (!earlier.forbids(c, v.fence)) continue;
    for (const cast_vote& then : earlier.accepted_by) {
      if (then.by != v.by || then.vote != v.vote || then.at >= v.at) continue;
      was_known = true;
      is_known = is_known || v.by->lost_counter == no_time || v.by->lost_counter < then.at;
    }
  }
  if (run_.exempts(which, exemption::lost_keys, was_known && !is_known)) return;
  run_.judge(which, !is_known);
}

// The promise orders only the fence of a writer whose owner name, if any, no other acquire has
// used. The others are checked too, unless they inherit a granted fence in a world that can outdate
// it.
bool fence_checker::may_be_outdated(const traced_operation& c, std::uint64_t fence) const {
  const bool is_promised =
      core::is_writer(c.kind.mode) &&
      (c.kind.owner.empty() || acquires_by_owner_.at({c.key, c.kind.owner}) == 1);
  const fault_profile& p = run_.profile;
  if (is_promised || p.strict != 0 || (p.keys_stand() && p.rollouts == 0)) return false;
  return std::ranges::any_of(fences_, [&](const granted_fence& earlier) {
    return earlier.key == c.key && earlier.number == fence;
  });
}

// Checks that the fence is above all earlier ones. If the servers' clocks are right, the hint
// ensures that even after counters are lost (F1).
void fence_checker::check_order(const traced_operation& c, std::uint64_t fence) {
  const fault_profile& p = run_.profile;
  // A wrong wall clock can distort a hint. Only covered worlds have guards that are long enough to
  // make up for that error, so other worlds need right wall clocks for this check.
  const bool trusts_hints = p.is_covered() || p.wrong_walls == 0;
  const bool clocks_are_right =
      p.clock_forward + p.clock_back + p.fast_nodes_ppm == 0 && trusts_hints;
  if (run_.skips(check::fence_order, exemption::wrong_clocks, !clocks_are_right) ||
      run_.skips(check::fence_order, exemption::lost_keys, !p.within_promise())) {
    return;
  }
  if (may_be_outdated(c, fence)) return;
  run_.judge(check::fence_order, std::ranges::none_of(fences_, [&](const granted_fence& earlier) {
               return earlier.forbids(c, fence);
             }));
}

}  // namespace redlock::sim
