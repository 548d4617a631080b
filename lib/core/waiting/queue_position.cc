// How an operation waits in a queue, how it is called, and whom it calls.

#include "core/waiting/queue_position.h"

#include <algorithm>
#include <utility>

#include "core/safety/outcome.h"
#include "core/waiting/backoff.h"
#include "core/waiting/lead.h"

namespace redlock::core {
namespace {

constexpr std::uint8_t calls_in_vain_max = 3;
constexpr std::uint8_t outvoted_calls_max = 16;
constexpr std::uint8_t quick_looks = 3;
constexpr nanoseconds join_patience = 2 * kept_for;

// After so long without a break, others have a chance who do not queue (W11).
constexpr nanoseconds unbroken_max = std::chrono::seconds{1};

// Doubles each time.
nanoseconds moment(std::uint8_t times, std::uint64_t random) noexcept {
  return between(milliseconds{1}, milliseconds{5}, random) * (1 << std::min<int>(times, 6));
}

bool is_reachable(const node_view& nodes, node_id n) noexcept {
  return nodes.up.contains(n) || nodes.fresh.contains(n);
}

// W8. If it came in time and holders denied it the quorum, the next waiter would do no better.
std::uint8_t tolerated_calls(const queue_position::scene& s,
                             const queue_position::pause& p) noexcept {
  return p.was_outvoted && s.now - p.attempted_at < kept_for ? outvoted_calls_max
                                                             : calls_in_vain_max;
}

void leave(node_id n, queueing how, const queue_position::scene& s,
           bool is_granted = false) noexcept {
  s.out.send({.node = n,
              .what = verb::leave,
              .queue = how,
              .mode = s.mode,
              .attempt = s.attempt,
              .options = {.has_turn = is_granted}});
}

}  // namespace

void queue_position::on_attempt() noexcept {
  called_ = std::exchange(call_, false) || called_;
  has_reservation_ = called_;
  wish_ = wish::none;
  look_at_ = never;
  heard_ = reserved_ = {};
  was_refused_by_lead_ = false;
  has_turn_ = is_next_;
  is_next_ = is_prompted_ = false;
}

void queue_position::on_vote(const reply& r, bool is_lead) noexcept {
  heard_.insert(r.to.node);
  if (is_lead) was_refused_by_lead_ = r.answer != answer::yes;
  if (r.is_reserved) reserved_.insert(r.to.node);
}

// The policy has set when the next attempt is due.
void queue_position::on_attempt_lost(errc why, const scene& s, const pause& p) noexcept {
  others_ = others_ || why == errc::held_by_other;
  looks_ = false;
  if (call_) {
    if (why == errc::held_by_other) keep_turn(s);
    // One input opens one round at most.
    p.until = std::max(s.now + nanoseconds{1}, std::min(earliest_attempt(p), p.latest));
  } else if (!called_) {
    wish_ = wish::last;  // W5
  } else if (why != errc::too_slow && ++calls_in_vain_ < tolerated_calls(s, p)) {
    wish_ = wish::first;  // W7, if a quorum answers
    if (heard_.size() >= s.quorum) rejoin_before_rollback(s);
  } else {
    hand_on(s);  // W8
  }
  join_when_due(s, p);
}

// Its rollback may free the lead, where newcomers must still see that it is next (W13).
void queue_position::keep_turn(const scene& s) noexcept {
  if (!was_woken_by_lead(s)) return;
  if (!rejoin_before_rollback(s)) ask_to_join(*caller_, queueing::first, s);
  may_have_rejoined_ = true;
}

bool queue_position::was_woken_by_lead(const scene& s) const noexcept {
  return s.may_queue && (call_ || called_) && caller_ == s.nodes.lead;
}

// A release that ran between the rollback and the join would find no trace of this waiter (W7).
// Returns false if there is no rollback for the lead.
bool queue_position::rejoin_before_rollback(const scene& s) noexcept {
  if (!was_woken_by_lead(s)) return false;
  const command c = next_join(*caller_, queueing::first, s);
  if (!s.out.send_before_release(c)) return false;
  note_join(c);
  return true;
}

// Not before a quorum has answered: who reaches the lead and no quorum would only be called in
// vain.
void queue_position::join_when_due(const scene& s, const pause& p) noexcept {
  if (call_) return;
  const bool is_heard = heard_.size() >= s.quorum;
  if (called_ && is_heard) called_ = false;
  if (called_ && s.now >= p.answered_by) hand_on(s);  // W8
  if (called_ || !s.may_queue || asked_ != 0 || s.now < out_until_) return;
  // It may have been called before it could hear that.
  const bool hears_now = !heard_calls_ && !listed_.empty() && s.nodes.calls.contains(*s.nodes.lead);
  const bool looks_now = hears_now || (is_prompted_ && !is_next_);
  if (looks_now) looks_ = false;
  if ((wish_ != wish::none && is_heard) || looks_now || s.now >= look_at_) {
    const wish why = std::exchange(wish_, wish::none);
    // It may also have been woken during an attempt that it made as the first in the queue.
    const bool was_first = why == wish::first || (why == wish::last && has_turn_);
    join(was_first ? queueing::first : queueing::none, s, p);
    if (why == wish::last && s.attempt > 1) look_elsewhere(s);
  }
}

void queue_position::join(const scene& s, const pause& p) noexcept { join(queueing::none, s, p); }

void queue_position::join(queueing how, const scene& s, const pause& p) noexcept {
  look_at_ = never;
  if (std::exchange(lead_changed_, false)) {
    listed_.erase(*s.nodes.lead);
    leave_queues(s);
  }
  heard_calls_ = s.nodes.calls.contains(*s.nodes.lead);
  is_prompted_ = false;
  // It awaits the reply, or a waiter further away than its policy's pause would never stop
  // retrying.
  if (!p.has_limit) p.until = std::max(p.until, std::min(s.now + join_patience, p.latest));
  // Whatever becomes of it; but one input opens one round at most.
  p.until = std::clamp(p.until, s.now + nanoseconds{1}, s.now + p.node_timeout);
  is_rejoining_ = listed_.contains(*s.nodes.lead);
  asked_ = ask_to_join(*s.nodes.lead, how, s);
}

round_id queue_position::ask_to_join(node_id n, queueing how, const scene& s) noexcept {
  const command c = next_join(n, how, s);
  s.out.send(c);
  note_join(c);
  return c.round;
}

// Only the first join after a failed turn gives the reservation back. A later one could cross the
// next wake-up, and take its reservation away (W7).
command queue_position::next_join(node_id n, queueing how, const scene& s) const noexcept {
  return {.node = n,
          .what = verb::join,
          .queue = how,
          .mode = s.mode,
          .attempt = s.attempt,
          .round = last_join_ + 1,
          .options = {.returns_turn = how == queueing::first && has_reservation_ && !call_}};
}

void queue_position::note_join(const command& c) noexcept {
  listed_.insert(c.node);
  last_join_ = c.round;
  if (c.options.returns_turn) has_reservation_ = false;
}

// W10: those who cannot reach our lead may be served all the time. One node after the other is
// asked whether somebody waits there.
void queue_position::look_elsewhere(const scene& s) noexcept {
  const node_set others = s.nodes.queues - listed_;
  if (others.empty()) return;
  do {
    looked_at_ = static_cast<node_id>((looked_at_ + 1) % nodes_max);
  } while (!others.contains(looked_at_));
  ask_to_join(looked_at_, queueing::look, s);
}

// W5, W6
void queue_position::on_joined(const reply& r, bool pauses, const scene& s,
                               const pause& p) noexcept {
  const bool is_last = r.to.round == asked_;
  if (is_last) {
    asked_ = 0;
    may_have_rejoined_ = may_have_rejoined_ || (is_rejoining_ && !r.was_queued);
    is_rejoining_ = false;
  }
  const bool is_sure = vote_of(r.answer) != vote::fault;
  const bool is_out =
      is_sure ? r.to.queue == queueing::look && r.waiting == 0 : r.answer != answer::unreachable;
  if (is_out && r.to.round == last_join_) listed_.erase(r.to.node);  // else it may have asked again
  if (!pauses || !is_last || call_) return;
  // A refused attempt may not have reached the lead, where its own reservation then remains.
  if (r.answer == answer::absent || (r.is_reserved && r.to.queue == queueing::first)) {
    is_next_ = r.waiting == 0;
    others_ = others_ || !is_next_;
    others_at_.erase(r.to.node);
    expects_others_ = expects_others_ && !others_at_.empty();
    const nanoseconds span =
        tries_in_vain_ == 0 ? nanoseconds{0} : moment(tries_in_vain_, s.random());
    tries_in_vain_ = static_cast<std::uint8_t>(std::min(tries_in_vain_ + 1, 100));
    p.until = std::min(s.now + span, p.latest);
    return;
  }
  if (r.answer != answer::refused) return;  // the pause set by join() stands
  others_ = true;
  // Only an attempt sets or renews a flag (E3).
  const bool is_poll = std::exchange(looks_, true);
  const bool must_flag = r.is_shared && (is_poll || (!p.has_flag && !has_tried_flag_));
  has_tried_flag_ = has_tried_flag_ || must_flag;
  const bool moves = (!is_poll || r.waiting < ahead_) && !must_flag;
  ahead_ = r.waiting;
  if (p.votes_were_split && tries_in_vain_ < quick_looks) {
    // Perhaps nobody has a quorum: those who share the votes are taking them back.
    look_at_ = s.now + moment(tries_in_vain_++, s.random());
  } else if (moves) {
    tries_in_vain_ = 0;
    const bool hears = s.nodes.calls.contains(r.to.node);
    look_at_ = s.now + look_after(ahead_, hears, r.key_left, s.random());
  } else {
    p.until = s.now;  // the key there may be the only one
    return;
  }
  if (!p.has_limit) p.until = p.latest;
}

// The old one is silent, or gone: its queue is of no use any more.
void queue_position::on_lead_changed(bool pauses, const scene& s, const pause& p) noexcept {
  const bool queues = asked_ != 0 || !listed_.empty();
  asked_ = 0;
  lead_changed_ = true;
  if (!pauses) return;
  looks_ = false;
  if (!s.nodes.lead) p.until = std::min(p.until, s.now + soon(s.random()));
  if (queues) look_at_ = s.now;
  join_when_due(s, p);
}

void queue_position::on_wakeup(const wakeup& c, bool pauses, const scene& s,
                               const pause& p) noexcept {
  if (!may_have_rejoined_ && !is_rejoining_) listed_.erase(c.from);
  caller_ = c.from;
  call_ = others_ = true;
  tries_in_vain_ = 0;
  calls_ = static_cast<std::uint8_t>(std::min(calls_ + 1, 100));
  is_other_mode_next_ = c.is_other_mode_next;
  handed_since_ = s.now - c.handed_for;
  const nanoseconds span = gives_way(c, s) ? moment(0, s.random()) : nanoseconds{0};
  if (pauses) p.until = std::min(std::max(s.now + span, earliest_attempt(p)), p.latest);
}

// W14. Half a reservation, so that a real wake-up among many idle ones is still in time.
time_point queue_position::earliest_attempt(const pause& p) const noexcept {
  if (calls_ <= calls_in_vain_max) return {};
  const milliseconds gap{1 << std::min(calls_ - calls_in_vain_max, 10)};
  return p.attempted_at + std::min(gap, kept_for / 2);
}

// Whether to pause, so that clients that do not queue have a chance (W11). [If it always paused, a
// client that comes back right after its release would always be first.]
bool queue_position::gives_way(const wakeup& c, const scene& s) noexcept {
  if (c.is_contested && !is_writer(s.mode)) return true;  // E5
  return !c.handed && (c.handed_for >= unbroken_max || s.random() % 4 == 0);
}

// If it was called again meanwhile, one more slot is free: the next waiter is called for it.
void queue_position::on_granted(const scene& s) noexcept {
  leave_queues(s, true);
  if (call_ && s.mode == lock_mode::permit) hand_on(s);
}

// W8, W9: it was called, and cannot follow, or does not want to any more.
void queue_position::hand_on(const scene& s) noexcept {
  call_ = called_ = has_turn_ = false;
  calls_in_vain_ = 0;
  wish_ = wish::last;
  if (!caller_ || !is_reachable(s.nodes, *caller_)) return;
  if (listed_.contains(*caller_)) leave_queues(s);
  leave(*caller_, queueing::handed, s);
  out_until_ = s.now + milliseconds{50} * (1 << std::min<int>(handed_on_, 6));
  handed_on_ = static_cast<std::uint8_t>(std::min(handed_on_ + 1, 100));
}

void queue_position::on_given_up(const scene& s) noexcept {
  leave_queues(s);
  if (call_ || called_) hand_on(s);
}

void queue_position::leave_queues(const scene& s, bool is_granted) noexcept {
  for (const node_id n : listed_& s.nodes.up) {
    listed_.erase(n);
    leave(n, queueing::none, s, is_granted);
  }
}

time_point queue_position::wake(time_point attempt_at, bool may_queue,
                                time_point answered_by) const noexcept {
  if (call_) return attempt_at;
  if (called_) return std::min(attempt_at, answered_by);
  return may_queue && asked_ == 0 ? std::min(attempt_at, std::max(look_at_, out_until_))
                                  : attempt_at;
}

// W2, W10: by the queue through which it was called; or by another one, where somebody waited last
// time: each would serve itself.
void queue_position::choose_caller(const node_view& nodes) noexcept {
  if (!caller_ || !is_reachable(nodes, *caller_)) caller_ = nodes.lead;
  node_set elsewhere = others_at_ & nodes.queues;
  if (caller_) elsewhere.erase(*caller_);
  if (!elsewhere.empty()) caller_ = *elsewhere.begin();
}

void queue_position::on_release(bool holds, time_point confirmed_at, const scene& s) noexcept {
  is_fair_ = s.is_fair;
  if (holds) {
    choose_caller(s.nodes);
  } else {
    caller_ = s.nodes.lead;
  }
  if (handed_since_ != never) {
    handed_for_ms_ = static_cast<std::uint32_t>((s.now - handed_since_) / milliseconds{1});
  }
  const bool is_unbroken = handed_since_ == never || s.now - handed_since_ < unbroken_max;
  hands_on_ = holds && is_unbroken;
  if (!caller_ || !is_fair_) return;
  others_ = others_ || reserved_.contains(*caller_);
  const bool is_recent = s.now - confirmed_at < 2 * kept_for;
  overtook_ = !call_ && reserved_.contains(*caller_) && is_recent;
  // Without any such sign, another key there is the attempt of a waiter that it has overtaken.
  suspects_stale_key_ =
      !overtook_ && (knows_others() || was_refused_by_lead_ || !is_recent || !holds);
  if (others_) others_at_.insert(*caller_);  // until its reply says otherwise
}

// W2
queueing queue_position::of_release(node_id n) const noexcept {
  if (!is_fair_) return queueing::none;
  if (n == caller_) return hands_on_ ? queueing::call : queueing::free;
  if (knows_others() && hands_on_) return queueing::keep;
  // Who waits only on another node is rare, and found soon enough by some of us (W10).
  return knows_others() || looks_out_ ? queueing::look : queueing::none;
}

void queue_position::on_released(const reply& r) noexcept {
  const node_id n = r.to.node;
  if (r.waiting > 0 && n == caller_) was_followed_ = true;
  if (r.waiting > 0) {
    others_at_.insert(n);
  } else if (r.to.queue != queueing::none) {
    others_at_.erase(n);
  }
}

// W3, W10: what the nodes keep is for somebody who was called. If nobody was, those are called who
// wait elsewhere; else it is free.
node_set queue_position::on_release_settled(node_set released, const scene& s) noexcept {
  if (!knows_others() || !is_fair_ || was_followed_) return {};
  if (caller_) others_at_.erase(*caller_);
  if (const node_set elsewhere = others_at_ & s.nodes.queues; !elsewhere.empty()) {
    leave(*elsewhere.begin(), queueing::none, s);
    return {};
  }
  if (!hands_on_) return {};
  if (caller_) released.erase(*caller_);
  return released & (s.nodes.up | s.nodes.fresh);
}

}  // namespace redlock::core
