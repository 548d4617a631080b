#include "client/operations/wait_coordinator.h"

#include "protocol/reader.h"

namespace redlock::client {

std::optional<core::node_id> wait_coordinator::choose_lead(const context& c) const noexcept {
  if (!c.op.config().fair) return {};
  return core::queue_to_join(c.nodes.lead_of(*c.key_state.key), others_at_, c.nodes.view().queues);
}

// A lease needs no lead before its release, and finding one for each of many would take long.
core::node_view wait_coordinator::changed_nodes_for(const context& c) noexcept {
  if (c.op.lock().is_pending()) lead_ = choose_lead(c);
  core::node_view view = nodes_for(c);
  view.lead = lead_;
  return view;
}

void wait_coordinator::before_acquire(const context& c) noexcept {
  others_at_ = c.keys.others_at(*c.key_state.key);
  c.op.others().expect_others(others_at_);
  // Without a wait, it needs the lead only once it is refused or releases.
  if (c.op.config().wait > core::nanoseconds{0}) find_lead(c);
}

void wait_coordinator::before_early_attempt(core::early_attempt how,
                                            const context& c) const noexcept {
  if (how == core::early_attempt::woken_reader && lead_) c.op.others().expect_others({*lead_});
}

// A distant lead may have answered the previous release only after this acquire began (W13).
void wait_coordinator::before_release(const context& c) noexcept {
  find_lead(c);
  core::node_set& reserved = c.op.others().reserved;
  if (!knew_of_others(c)) reserved = reserved | c.keys.others_at(*c.key_state.key);
}

// E6: the local waiters of an owner that holds the lock leave their queue.
void wait_coordinator::before_reply(const core::reply& r, std::span<const redisReply* const> owners,
                                    std::string_view owner, const context& c) {
  for (const redisReply* const one : owners) {
    c.keys.on_holding_owner(c.key_state, protocol::text_of(*one));
  }
  const bool is_yes = r.answer == answer::yes;
  if (r.to.options.reenters_only && is_yes) c.keys.on_holding_owner(c.key_state, owner);
  if (r.to.what == core::verb::acquire && !is_yes && !lead_ &&
      c.op.config().wait == core::nanoseconds{0}) {
    find_lead(c);
  }
}

void wait_coordinator::after_reply(const core::reply& r, const context& c) const {
  const core::command& to = r.to;
  const bool is_release = to.what == core::verb::release;
  if (is_release && to.queue != core::queueing::none && !to.options.prompts_waiter) {
    return note_others(c);
  }
  // These replies come too late for this operation, but not for the manager's next one (W13).
  const bool is_late_refusal = r.is_reserved && to.what == core::verb::acquire &&
                               to.node == lead_ && c.op.lock().state() >= core::lock_state::lost;
  if (is_late_refusal || (is_release && to.options.prompts_waiter && r.waiting > 0)) {
    c.keys.note_others(*c.key_state.key,
                       c.keys.others_at(*c.key_state.key) | core::node_set{to.node});
  }
}

// An owner's early attempt is refused on a free lock too (E6).
void wait_coordinator::after_failed_attempt(const context& c) noexcept {
  const core::attempt_log& log = c.op.scheduler().log();
  const bool has_result = c.op.lock().round().votes().result() != core::verdict::pending;
  const bool is_proven = log.basis() == core::attempt_log::evidence::votes;
  if (!has_result || !is_proven || c.op.scheduler().is_reopening()) return;
  c.key_state.is_taken = log.error() == errc::held_by_other;
}

void wait_coordinator::publish_permit(const context& c) {
  const bool is_in_use = c.op.has_open_attempt() || c.op.lock().is_held();
  permit_ =
      key_table::change_permit(c.key_state, permit_, is_in_use ? c.op.lock().context().permit : 0);
}

core::blocker wait_coordinator::blocker(const key_table::key_state& e,
                                        const core::lock_config& config,
                                        const node_pool& pool) noexcept {
  if (e.queues.is_full(config.permits)) return core::blocker::holder;
  const lane_nodes& nodes = pool.lane(e.lane);
  const core::node_set able = pool.answering_nodes(e.lane) & nodes.eligible();
  if ((able | nodes.view().connecting).size() < config.quorum) return core::blocker::outage;
  return e.is_taken ? core::blocker::holder : core::blocker::unknown;
}

// A release that reserved nothing must not erase what an earlier one has learned meanwhile (W13).
void wait_coordinator::note_others(const context& c) const {
  const core::node_set at = c.op.others().waiters_at;
  if (!at.empty() || knew_of_others(c)) c.keys.note_others(*c.key_state.key, at);
}

void wait_coordinator::invite_readers(const context& c) noexcept {
  const core::acquire_scheduler& scheduler = c.op.scheduler();
  if (scheduler.is_early() || c.op.config().wait == core::nanoseconds{0}) return;
  if (c.op.lock().is_held()) {
    c.keys.invite_readers(c.key_state, core::early_attempt::reader);
  } else if (c.op.lock().state() == core::lock_state::acquiring && scheduler.waiter().was_woken()) {
    c.keys.invite_readers(c.key_state, core::early_attempt::woken_reader);
  }
}

// A node finds a queue entry by its text, which says whether the waiter can subscribe. If that has
// changed since the last join, the old entry is removed, without passing a turn on.
std::optional<core::command> wait_coordinator::set_queue_entry(core::command& c,
                                                               const lane_nodes& nodes) noexcept {
  const core::node_id n = c.node;
  const bool was_polling = polls_at_.contains(n);
  const bool had_entry = joined_at_.contains(n);
  const bool is_join = c.what == core::verb::join;
  c.options.is_polling = is_join ? !nodes[n].may_subscribe() : was_polling;
  if (is_join) joined_at_.insert(n);
  if (c.options.is_polling) {
    polls_at_.insert(n);
  } else {
    polls_at_.erase(n);
  }
  if (c.options.is_polling == was_polling || !had_entry) return {};
  return core::command{.node = n,
                       .what = core::verb::leave,
                       .mode = c.mode,
                       .attempt = c.attempt,
                       .options = {.is_polling = was_polling, .passes_no_turn = true}};
}

}  // namespace redlock::client
