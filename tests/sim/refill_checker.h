// refill_checker: checks that one operation restores its key on the nodes that lack it, and does so
// no more often than it may (rules N2, N8).

#ifndef REDLOCK_TESTS_SIM_REFILL_CHECKER_H
#define REDLOCK_TESTS_SIM_REFILL_CHECKER_H

#include <array>

#include "sim/load_checker.h"
#include "sim/operation_facts.h"

namespace redlock::sim {

class refill_checker {
 public:
  explicit refill_checker(const core::lock_config& t) noexcept
      : nodes_(t.nodes), quorum_(t.quorum), max_ttl_(length(t.max_ttl)) {}

  void on_success(ns now) noexcept;  // of an acquire or a renewal
  void on_reconnected(core::node_id n, ns now) noexcept;
  // A reply that belongs to the last success, or to a later round.
  void on_reply(const core::reply& r, bool is_vote, ns now) noexcept;

  void judge_command(const core::command& cmd, const hold_record& hold,
                     const core::node_view& nodes, ns now, findings& found);
  void judge_write(const core::command& cmd, const hold_record& hold, findings& found) const;
  // While the lease is held and no round is open.
  void judge_first_due(const hold_record& hold, const load_checker& load,
                       const core::node_view& nodes, findings& found) const;
  // While the lease is held, before its stop signal.
  void judge_extra_due(const core::lock_operation& c, const hold_record& hold,
                       const load_checker& load, const core::node_view& nodes, ns now,
                       findings& found) const;

 private:
  void judge_extra(const core::command& cmd, const hold_record& hold, const core::node_view& nodes,
                   ns now, findings& found) const;

  std::size_t nodes_;
  std::size_t quorum_;
  ns max_ttl_;
  core::node_set refilled_;   // since the success
  core::node_set to_refill_;  // N8: a refill failed there, or it reconnected, since the success
  std::array<ns, nodes_max> refill_by_{};
  ns succeeded_at_ = 0;
  ns refill_not_before_ = 0;
  core::round_id refill_round_ = 0, refill_of_ = 0;  // of the last refill, and its success
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_REFILL_CHECKER_H
