// load_checker: checks that one operation leaves a stopped node little work to catch up on (rule
// R4).

#ifndef REDLOCK_TESTS_SIM_LOAD_CHECKER_H
#define REDLOCK_TESTS_SIM_LOAD_CHECKER_H

#include <algorithm>
#include <array>

#include "sim/operation_facts.h"

namespace redlock::sim {

class load_checker {
 public:
  // Both take acquires, renewals, refills, raises and releases, of any attempt.
  void judge_command(const core::command& cmd, findings& found) {
    const core::node_id n = cmd.node;
    if (cmd.what != core::verb::release) {
      found.expect(pending_[n] == 0, "R4", "a node is asked for more before it has answered");
      ++pending_[n];
    } else {
      ++releases_[n];
      found.expect(releases_[n] <= (cmd.queue == core::queueing::drop_reservation ? 4U : 3U), "R4",
                   "a node gets release after release");
    }
  }
  void on_reply(const core::reply& r) noexcept {
    std::uint32_t& count = (r.to.what == core::verb::release ? releases_ : pending_)[r.to.node];
    if (count > 0) --count;
  }

  [[nodiscard]] bool owes_release(core::node_id n) const noexcept { return releases_[n] > 0; }
  [[nodiscard]] bool owes_vote(core::node_id n) const noexcept { return pending_[n] > 0; }
  [[nodiscard]] bool any_owes_vote() const noexcept {
    return std::ranges::any_of(pending_, [](std::uint32_t n) { return n > 0; });
  }
  [[nodiscard]] bool all_owe_votes(core::node_set nodes) const noexcept {
    for (const core::node_id n : nodes) {
      if (!owes_vote(n)) return false;
    }
    return true;
  }

 private:
  std::array<std::uint32_t, nodes_max> pending_{};   // unanswered, other than releases
  std::array<std::uint32_t, nodes_max> releases_{};  // unanswered
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_LOAD_CHECKER_H
