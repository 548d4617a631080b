// The refills that a holder sends, and those that it must send.

#include "sim/refill_checker.h"

#include <algorithm>

namespace redlock::sim {

void refill_checker::on_success(ns now) noexcept {
  refilled_ = to_refill_ = {};
  succeeded_at_ = now;
  refill_not_before_ = now + 50 * ms;
}

void refill_checker::on_reconnected(core::node_id n, ns now) noexcept {
  to_refill_.insert(n);
  refill_by_[n] = now + 50 * ms;
  refill_not_before_ = 0;
}

void refill_checker::on_reply(const core::reply& r, bool is_vote, ns now) noexcept {
  const core::node_id n = r.to.node;
  if (r.answer == answer::yes && is_vote) to_refill_.erase(n);
  if (r.to.options.extends_only && is_no(r.answer)) refilled_.erase(n);  // N9
  if (r.answer != answer::yes && r.to.what == core::verb::refill) {
    to_refill_.insert(n);
    refill_by_[n] = now + (now - succeeded_at_) + 50 * ms;  // the pauses double
  }
}

void refill_checker::judge_command(const core::command& cmd, const hold_record& hold,
                                   const core::node_view& nodes, ns now, findings& found) {
  refill_round_ = cmd.round;
  refill_of_ = hold.success.id;
  if (cmd.is_extra_refill) return judge_extra(cmd, hold, nodes, now, found);
  found.expect(!hold.success.yes.contains(cmd.node), "N2", "a refill of a node that has the key");
  found.expect(!hold.has_key.contains(cmd.node), "N2",
               "a refill of a node that said it has the key");
  found.expect(!refilled_.contains(cmd.node), "N2", "a node is refilled twice after one success");
  refilled_.insert(cmd.node);
}

void refill_checker::judge_extra(const core::command& cmd, const hold_record& hold,
                                 const core::node_view& nodes, ns now, findings& found) const {
  found.expect(to_refill_.contains(cmd.node), "N8", "an extra refill without a reason");
  found.expect(now >= refill_not_before_, "N8", "a refill is repeated without a pause");
  found.expect(!nodes.guarded.contains(cmd.node), "N8", "an extra refill of a guarded node");
  found.expect(!hold.renew_failed, "N8", "an extra refill after a round that failed");
  const ns until = now + length(cmd.ttl) - drift(length(cmd.ttl));
  found.expect(until >= hold.valid_until - us, "N8", "an extra refill that ends before the lease");
  // The TTL is rounded up, and its drift is that of a TTL with the longest drift added.
  const ns excess = ms + (drift(max_ttl_) + ms) / 100 + us;
  found.expect(until <= hold.valid_until + excess, "N8", "an extra refill that outlasts the lease");
  const bool is_backed = ((hold.confirmed & nodes.up) - to_refill_).size() >= quorum_;
  found.expect(is_backed || hold.capped || !hold.success_confirmed.contains(cmd.node), "N8",
               "refills hide that a quorum may have lost the key");
}

void refill_checker::judge_write(const core::command& cmd, const hold_record& hold,
                                 findings& found) const {
  found.expect(cmd.round == refill_round_ && refill_of_ == hold.success.id, "R3",
               "a refill is written after the next success");
}

// N2: after a success every node that is not known to have the key gets it, once it can.
void refill_checker::judge_first_due(const hold_record& hold, const load_checker& load,
                                     const core::node_view& nodes, findings& found) const {
  for (const core::node_id n : nodes.up) {
    if (n >= nodes_ || hold.has_key.contains(n) || refilled_.contains(n)) continue;
    found.expect(load.owes_vote(n), "N2", "a node that misses the key stays so");
  }
}

void refill_checker::judge_extra_due(const core::lock_operation& c, const hold_record& hold,
                                     const load_checker& load, const core::node_view& nodes, ns now,
                                     findings& found) const {
  const bool has_later_round = local(c.attempt_start()) != hold.success.start;
  if (hold.capped || has_later_round) return;
  const bool is_backed = ((hold.success_confirmed & nodes.up) - to_refill_).size() >= quorum_;
  const ns by = std::max(now, std::ranges::max(refill_by_));  // the nodes share a timer
  for (const core::node_id n : to_refill_&(nodes.up - nodes.guarded)) {
    if (hold.confirmed.contains(n) && !is_backed) continue;
    found.expect(load.owes_vote(n) || local(c.next_timer()) <= by, "N8",
                 "a node that lacks the key is not refilled again");
  }
}

}  // namespace redlock::sim
