#include "core/waiting/handover.h"

namespace redlock::core {

namespace {

// W10: a queue that had waiters last time comes first, or each queue would serve only itself.
std::optional<node_id> choose_waker(const contention& seen, const node_view& nodes) noexcept {
  const bool is_up = seen.woken_by && nodes.reachable().contains(*seen.woken_by);
  const std::optional<node_id> own = is_up ? seen.woken_by : nodes.lead;
  node_set elsewhere = seen.waiters_at & nodes.queues;
  if (own) elsewhere.erase(*own);
  return elsewhere.empty() ? own : *elsewhere.begin();
}

}  // namespace

handover_plan plan_handover(const contention& seen, const node_view& nodes,
                            const release_facts& facts) noexcept {
  if (!facts.is_fair) return {};
  handover_plan plan{.waker = facts.was_held ? choose_waker(seen, nodes) : nodes.lead};
  const nanoseconds handed_for =
      seen.handed_since == never ? nanoseconds{0} : facts.now - seen.handed_since;
  plan.handed_for_ms = static_cast<std::uint32_t>(handed_for / milliseconds{1});
  const bool met_reservation = plan.waker && seen.reserved.contains(*plan.waker);
  const bool knows_others = seen.knows_others() || met_reservation;
  plan.expects_waiter = plan.waker && (seen.has_met_others || met_reservation);
  plan.awaits_waker = plan.waker && knows_others;

  const bool reserves = facts.was_held && handed_for < handovers_max;
  plan.on_waker = reserves ? queueing::call : queueing::free;
  if (knows_others || facts.surveys) plan.on_others = queueing::look;
  if (knows_others && reserves) plan.on_others = queueing::keep;

  const bool is_recent = facts.now - facts.confirmed_at < 2 * reserved_for;
  plan.overtook = met_reservation && is_recent && !facts.has_unused_wakeup;
  // Without such a sign, another key on the waker is the attempt of a waiter that was overtaken.
  plan.suspects_stale_key =
      !plan.overtook && (knows_others || seen.was_refused_by_lead || !is_recent || !facts.was_held);
  return plan;
}

}  // namespace redlock::core
