#include "core/waiting/waiter_fsm.h"

#include <utility>

#include "core/waiting/backoff.h"

namespace redlock::core {

namespace {

constexpr std::uint8_t failed_turns_max = 3;
constexpr std::uint8_t outvoted_turns_max = 16;
constexpr std::uint8_t quick_polls_max = 3;
constexpr nanoseconds join_timeout = 2 * reserved_for;
// Waiters with more than so many ahead poll less often (W6).
constexpr std::uint32_t front_places = 8;
constexpr nanoseconds far_poll_max = std::chrono::seconds{5};

// A few milliseconds, doubled so many times.
nanoseconds short_pause(std::uint8_t doublings, request_port& port) noexcept {
  const nanoseconds pause = between(milliseconds{1}, milliseconds{5}, port.random());
  return pause * (1 << std::min<int>(doublings, 6));
}

std::uint32_t wrapped_ms(time_point t) noexcept {
  return static_cast<std::uint32_t>(t.time_since_epoch() / milliseconds{1});
}

std::uint16_t capped_ms(nanoseconds span) noexcept {
  return static_cast<std::uint16_t>(std::min(span, far_poll_max) / milliseconds{1});
}

void count(std::uint8_t& counter) noexcept {
  if (counter < 100) ++counter;
}

// The pause grows with the place and with the lead's reply time, so that the polls of a long queue
// cannot use up the lead.
nanoseconds far_poll_after(const reply& r, nanoseconds reply_time, std::uint64_t random) noexcept {
  const nanoseconds per_place = std::clamp<nanoseconds>(reply_time, milliseconds{30}, far_poll_max);
  const nanoseconds most = std::min(per_place * std::min(r.waiting, 1000U), far_poll_max);
  const nanoseconds pause = between(most / 2, most, random);
  if (r.key_left <= reserved_for) return pause;
  return std::min(pause, r.key_left + pause / 8);  // the holder and all waiters ahead may be dead
}

// W8. If it came in time and holders denied it the quorum, the next waiter would do no better.
std::uint8_t tolerated_failures(const waiter_fsm::context& c) noexcept {
  const lock_fsm& lock = c.port.lock();
  const bool was_outvoted = lock.context().blocks_quorum(c.last_votes.no());
  return was_outvoted && c.port.now() - lock.round().start() < reserved_for ? outvoted_turns_max
                                                                            : failed_turns_max;
}

// Whether to pause, so that clients that do not queue have a chance (W11). If it always paused, a
// client that returns right after its release would always be first.
bool gives_way(const wakeup& w, request_port& port) noexcept {
  if (w.is_contested && !is_writer(port.lock().context().config->mode)) return true;  // E5
  return !w.handed && (w.handed_for >= handovers_max || port.random() % 4 == 0);
}

}  // namespace

void waiter_fsm::on_attempt() noexcept {
  has_reservation_ = state_ == state::woken || was_woken();
  turn_ = has_reservation_ ? turn::woken : is_first_ ? turn::first_in_queue : turn::none;
  state_ = state::attempting;
  poll_at_ = never;
  heard_ = others.reserved = {};
  is_first_ = is_prompted_ = others.was_refused_by_lead = false;
}

void waiter_fsm::on_vote(const reply& r, bool is_lead) noexcept {
  heard_.insert(r.to.node);
  reply_time_ = std::max(reply_time_, capped_ms(r.slowest_round_trip));
  if (is_lead) others.was_refused_by_lead = r.answer != answer::yes;
  if (r.is_reserved) others.reserved.insert(r.to.node);
}

time_point waiter_fsm::on_attempt_failed(errc why, context c) noexcept {
  if (why == errc::held_by_other) others.has_met_others = true;
  ahead_.reset();
  if (state_ == state::woken) {
    if (why == errc::held_by_other) keep_turn(c);
    return std::max(c.port.now(), std::min(earliest_attempt(c), c.retry_limit));
  }
  if (!was_woken()) {
    state_ = state::refused;  // W5
  } else if (why != errc::too_slow && ++failed_turns_ < tolerated_failures(c)) {
    state_ = state::turn_failed;  // W7
    // A release between the rollback and the join would find no trace of this waiter.
    if (has_heard_quorum(c) && was_woken_by_lead(c)) {
      send_join(*others.woken_by, queueing::first, c, true);
    }
  } else {
    pass_turn(c.port);  // W8
  }
  return join_when_due(c);
}

// Its rollback may free the lead, where newcomers must still see that it is next (W13).
void waiter_fsm::keep_turn(const context& c) noexcept {
  if (!was_woken_by_lead(c)) return;
  const node_id lead = *others.woken_by;
  if (!send_join(lead, queueing::first, c, true)) send_join(lead, queueing::first, c);
  may_have_rejoined_ = true;
}

bool waiter_fsm::was_woken_by_lead(const context& c) const noexcept {
  return c.may_queue && (state_ == state::woken || was_woken()) && others.woken_by == c.nodes.lead;
}

bool waiter_fsm::has_heard_quorum(const context& c) const noexcept {
  return heard_.size() >= c.last_votes.quorum();
}

// A client that reaches the lead but no quorum stays out, since it would be woken in vain (W5).
time_point waiter_fsm::join_when_due(const context& c) noexcept {
  if (state_ == state::woken) return c.retry_at;
  const time_point now = c.port.now();
  if (was_woken() && has_heard_quorum(c)) turn_ = turn::none;
  if (was_woken() && now >= c.port.lock().round().deadline()) pass_turn(c.port);  // W8
  if (was_woken() || !c.may_queue || awaited_join_ != 0 || now < stays_out_until_)
    return c.retry_at;
  // It may have been woken before it could hear that.
  const bool has_subscribed =
      !was_subscribed_ && !listed_.empty() && c.nodes.subscribed.contains(*c.nodes.lead);
  const bool polls_now = has_subscribed || (is_prompted_ && !is_first_);
  if (polls_now) ahead_.reset();
  const bool is_refused = state_ == state::refused;
  const bool has_failed = is_refused || state_ == state::turn_failed;
  if (!(has_failed && has_heard_quorum(c)) && !polls_now && now < poll_at_) return c.retry_at;
  // It may also have been woken during an attempt that it made as the first in the queue.
  const bool was_first = state_ == state::turn_failed || (is_refused && turn_ != turn::none);
  const time_point retry_at = join(was_first ? queueing::first : queueing::none, c);
  if (is_refused && c.port.lock().context().attempt > 1) join_elsewhere(c);
  return retry_at;
}

time_point waiter_fsm::join(queueing how, const context& c) noexcept {
  const node_id lead = *c.nodes.lead;
  state_ = state::queued;
  poll_at_ = never;
  if (has_new_lead_) {
    listed_.erase(lead);
    leave_queues(c.port);
  }
  was_subscribed_ = c.nodes.subscribed.contains(lead);
  is_prompted_ = has_new_lead_ = false;
  is_rejoining_ = listed_.contains(lead);
  send_join(lead, how, c);
  awaited_join_ = last_join_;
  // It awaits the reply, or a waiter whose round trip exceeds its pause would never stop retrying.
  const time_point now = c.port.now();
  joined_at_ = wrapped_ms(now);
  const nanoseconds patience = std::max<nanoseconds>(join_timeout, 4 * milliseconds{reply_time_});
  const time_point replied_by = c.has_limit ? now : std::min(now + patience, c.retry_limit);
  return std::clamp(std::max(c.retry_at, replied_by), now,
                    now + c.port.lock().context().config->effective_timeout());
}

// Returns false if it was to precede a rollback, and there is none. Only the first join after a
// failed turn gives the reservation back: a later one could cross the next wake-up (W7).
bool waiter_fsm::send_join(node_id n, queueing how, const context& c,
                           bool before_rollback) noexcept {
  const bool returns_turn = how == queueing::first && has_reservation_ && state_ != state::woken;
  if (!before_rollback) {
    c.port.join(n, how, last_join_ + 1, returns_turn);
  } else if (!c.port.join_before_release(n, last_join_ + 1, returns_turn)) {
    return false;
  }
  ++last_join_;
  listed_.insert(n);
  if (returns_turn) has_reservation_ = false;
  return true;
}

// W10: clients that cannot reach this lead may be served all the time. It asks the other nodes in
// turn, and joins where somebody waits.
void waiter_fsm::join_elsewhere(const context& c) noexcept {
  const node_set candidates = c.nodes.queues - listed_;
  if (candidates.empty()) return;
  do {
    surveyed_ = static_cast<node_id>((surveyed_ + 1) % nodes_max);
  } while (!candidates.contains(surveyed_));
  send_join(surveyed_, queueing::look, c);
}

time_point waiter_fsm::on_joined(const reply& r, const context& c) noexcept {
  const bool was_awaited = r.to.round == awaited_join_;
  if (was_awaited) {
    awaited_join_ = 0;
    reply_time_ = capped_ms(milliseconds{wrapped_ms(c.port.now()) - joined_at_});
    if (is_rejoining_ && !r.was_queued) may_have_rejoined_ = true;
    is_rejoining_ = false;
  }
  const bool has_no_entry = vote_of(r.answer) == vote::fault
                                ? r.answer != answer::unreachable
                                : r.to.queue == queueing::look && r.waiting == 0;
  if (has_no_entry && r.to.round == last_join_) listed_.erase(r.to.node);
  if (!c.is_pausing || !was_awaited || state_ == state::woken) return c.retry_at;
  // A refused attempt may not have reached the lead, where its own reservation then remains.
  const bool is_free =
      r.answer == answer::absent || (r.is_reserved && r.to.queue == queueing::first);
  if (is_free) return on_key_free(r, c);
  return r.answer == answer::refused ? on_key_taken(r, c) : c.retry_at;
}

// W5
time_point waiter_fsm::on_key_free(const reply& r, const context& c) noexcept {
  is_first_ = r.waiting == 0;
  if (!is_first_) others.has_met_others = true;
  others.waiters_at.erase(r.to.node);
  if (others.waiters_at.empty()) others.expects_others = false;
  const nanoseconds pause =
      quick_retries_ == 0 ? nanoseconds{0} : short_pause(quick_retries_, c.port);
  count(quick_retries_);
  return std::min(c.port.now() + pause, c.retry_limit);
}

// W6
time_point waiter_fsm::on_key_taken(const reply& r, const context& c) noexcept {
  const time_point now = c.port.now();
  others.has_met_others = true;
  const std::optional<std::uint32_t> before = std::exchange(ahead_, r.waiting);
  // Only an attempt sets or renews a flag (E3).
  const bool must_flag = r.is_shared && (before || (!c.has_flag && !has_tried_flag_));
  if (must_flag) has_tried_flag_ = true;
  const bool is_subscribed = c.nodes.subscribed.contains(r.to.node);
  const bool is_far = r.waiting > front_places && is_subscribed;
  if (!is_far && !c.last_votes.yes().empty() && quick_retries_ < quick_polls_max) {
    // Perhaps no client has a quorum, and those that split the votes are rolling back.
    poll_at_ = now + short_pause(quick_retries_++, c.port);
  } else if ((!before || r.waiting < *before) && !must_flag) {
    quick_retries_ = 0;
    poll_at_ = now + poll_after(r.waiting, is_subscribed, r.key_left, c.port.random());
    if (is_far) poll_at_ = now + far_poll_after(r, milliseconds{reply_time_}, c.port.random());
  } else {
    return now;  // the queue does not move, and the lead's key may be the only one
  }
  return c.has_limit ? c.retry_at : c.retry_limit;
}

time_point waiter_fsm::on_lead_changed(context c) noexcept {
  const bool was_queued = std::exchange(awaited_join_, 0) != 0 || !listed_.empty();
  has_new_lead_ = true;
  if (!c.is_pausing) return c.retry_at;
  ahead_.reset();
  if (!c.nodes.lead) c.retry_at = std::min(c.retry_at, c.port.now() + soon(c.port.random()));
  if (was_queued) poll_at_ = c.port.now();
  return join_when_due(c);
}

time_point waiter_fsm::on_wakeup(const wakeup& w, const context& c) noexcept {
  if (!may_have_rejoined_ && !is_rejoining_) listed_.erase(w.from);
  state_ = state::woken;
  others.woken_by = w.from;
  others.has_met_others = true;
  others.handed_since = c.port.now() - w.handed_for;
  quick_retries_ = 0;
  count(wakeups_);
  is_other_mode_next_ = w.is_other_mode_next;
  const nanoseconds pause = gives_way(w, c.port) ? short_pause(0, c.port) : nanoseconds{0};
  if (!c.is_pausing) return c.retry_at;
  return std::min(std::max(c.port.now() + pause, earliest_attempt(c)), c.retry_limit);
}

// W14. At most half a reservation, so that a real wake-up among many idle ones is still in time.
time_point waiter_fsm::earliest_attempt(const context& c) const noexcept {
  if (wakeups_ <= failed_turns_max) return {};
  const milliseconds gap{1 << std::min(wakeups_ - failed_turns_max, 10)};
  return c.port.lock().round().start() + std::min(gap, reserved_for / 2);
}

// W9. A permit that was woken again during its winning attempt passes that further slot on.
void waiter_fsm::on_finished(request_port& port, bool was_granted) noexcept {
  leave_queues(port, was_granted);
  const bool is_permit = port.lock().context().config->mode == lock_mode::permit;
  const bool is_woken = state_ == state::woken;
  if (was_granted ? is_woken && is_permit : is_woken || was_woken()) pass_turn(port);
}

void waiter_fsm::pass_turn(request_port& port) noexcept {
  state_ = state::refused;
  turn_ = turn::none;
  failed_turns_ = 0;
  const std::optional<node_id> waker = others.woken_by;
  if (!waker || !port.lock().context().nodes.reachable().contains(*waker)) return;
  if (listed_.contains(*waker)) leave_queues(port);
  port.leave(*waker, queueing::handed, false);
  stays_out_until_ = port.now() + milliseconds{50} * (1 << std::min<int>(passed_turns_, 6));
  count(passed_turns_);
}

void waiter_fsm::leave_queues(request_port& port, bool was_granted) noexcept {
  for (const node_id n : listed_& port.lock().context().nodes.reachable()) {
    listed_.erase(n);
    port.leave(n, queueing::none, was_granted);
  }
}

time_point waiter_fsm::next_timer(bool may_queue, time_point answered_by) const noexcept {
  if (state_ == state::woken) return never;
  if (was_woken()) return answered_by;
  return may_queue && awaited_join_ == 0 ? std::max(poll_at_, stays_out_until_) : never;
}

}  // namespace redlock::core
