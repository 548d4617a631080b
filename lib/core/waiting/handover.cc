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

node_set handover::begin(const handover_plan& plan, contention& seen) noexcept {
  plan_ = plan;
  if (plan.expects_waiter) {
    seen.has_met_others = true;
    seen.waiters_at.insert(*plan.waker);  // until its reply says otherwise
  }
  return plan.awaits_waker ? node_set{*plan.waker} : node_set{};
}

queue_hints handover::hints_for(const command& release, bool had_turn) const noexcept {
  if (release.again) return {};  // it must not wake a second waiter (W3)
  if (release.node != plan_.waker) return {.queue = plan_.on_others};
  return {.queue = plan_.on_waker,
          .options = {.has_turn = had_turn,
                      .ignores_stale_key = is_writer(release.mode) && plan_.suspects_stale_key,
                      .overtook = plan_.overtook},
          .handed_for_ms = plan_.on_waker == queueing::call ? plan_.handed_for_ms : 0};
}

void handover::on_reply(const reply& r, contention& seen) noexcept {
  if (r.waiting > 0) {
    seen.waiters_at.insert(r.to.node);
    if (r.to.node == plan_.waker) has_woken_next_ = true;
  } else if (r.to.queue != queueing::none) {
    seen.waiters_at.erase(r.to.node);
  }
}

// W3, W10: if no waiter was woken, one in another queue gets the reservations, or they are dropped.
node_set handover::end(contention& seen, node_set queues, request_port& port) const noexcept {
  if (!seen.knows_others() || has_woken_next_) return {};
  const node_set waker = plan_.waker ? node_set{*plan_.waker} : node_set{};
  seen.waiters_at = seen.waiters_at - waker;
  if (const node_set elsewhere = seen.waiters_at & queues; !elsewhere.empty()) {
    port.leave(*elsewhere.begin(), queueing::none, false);
    return {};
  }
  if (plan_.on_others != queueing::keep) return {};
  const ballot& votes = port.lock().round().votes();
  return (votes.yes() | votes.pending()) - waker;
}

}  // namespace redlock::core
