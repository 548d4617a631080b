// What the replies mean to a claim: votes, late answers that call for a refill, confirmed releases.

#include <algorithm>

#include "core/claim.h"
#include "core/outcome.h"

namespace redlock::core {

void claim::on_reply(const reply& r, time_point now, outbox& out) noexcept {
  check(r.to.node < terms_->nodes);
  const bool paused = state_ == state::pausing;
  const bool is_in_time = state_ != state::held || now < signal_at();
  if (r.to.what == verb::renew && r.to.attempt == attempt_ && is_in_time) on_owner(r);
  if (r.to.what == verb::acquire) note_for_tie_break(r, now);
  advance(now, out);  // first what has run out meanwhile (C4)
  if (r.to.what == verb::release) {
    on_released(r, now);
  } else if (r.to.what == verb::join) {
    // One input opens one round at most.
    const time_point then = paused ? now : now + nanoseconds{1};
    others_.on_joined(r, is_between_tries(), scene(then, out), pause_left());
  } else if (r.to.what != verb::leave) {
    const node_id n = r.to.node;
    if (r.to.insists && is_writer(terms_->mode) && vote_of(r.answer) != vote::fault) {
      r.is_shared ? flagged_.insert(n) : flagged_.erase(n);
    }
    keys_.on_answered(n);
    if (r.answer == answer::unreachable) keys_.on_unsure(n, gone_by(now, r.to.ttl));
    if (r.answer == answer::yes) keys_.key_may_stand(n, now + r.to.ttl + terms_->drift(r.to.ttl));
    if (r.to.attempt == attempt_) {
      // Perhaps a renewal of another node's key, whose server it was (D1).
      if (r.answer == answer::unreachable) keys_.touch(n);
      if (r.to.what == verb::acquire && vote_of(r.answer) != vote::fault) others_.on_heard(n);
      // It was executed, and has set nothing: there is nothing to take back.
      if (r.to.what == verb::acquire && vote_of(r.answer) == vote::no) keys_.untouch(n);
      if (round_.is_open() && r.to.round == round_.id) {
        on_vote(r);
      } else {
        on_late_reply(r, now);
      }
    }
  }
  if (!is_disowned()) {
    ask_when_free(r.to.node, out);
    refill(now, out);  // a node that owed an answer
  }
  advance(now, out);
}

// Whose key it is counts in whichever renewal it was said, and before another one that is due: what
// is lost is not renewed.
void claim::on_owner(const reply& r) noexcept {
  const vote says_ours = vote_of(r.answer);
  keys_.on_owner(r.to.node, says_ours);
  if (says_ours == vote::no && is_round(round_kind::renew) && r.to.round == round_.id) on_vote(r);
}

void claim::on_vote(const reply& r) noexcept {
  const answer a = r.answer == answer::unsent ? absence(r.to.node) : r.answer;
  round_.votes.cast(r.to.node, vote_of(a), a);
  // The yes that it gave before was without the number, and is worth nothing.
  if (r.to.what == verb::raise && a != answer::yes) round_.votes.retract(r.to.node, a);
  if (is_numbered() && round_.votes.yes().contains(r.to.node)) {
    fence_->on_number(r.to.node, r.fence);
  }
  if (a == answer::yes) keys_.needs_no_refill(r.to.node);
  if (a == answer::refused && r.would_deadlock) would_deadlock_ = true;
  if (a == answer::refused && slots_) slots_->on_refused(r.to.node, r.free_slots);
  if (a == answer::refused && r.key_left > milliseconds{0}) {
    key_left_ =
        key_left_ == nanoseconds{0} ? r.key_left : std::min<nanoseconds>(key_left_, r.key_left);
  }
}

// G7. Late votes count here, too. An acquire that nobody refuses never needs a tie_break.
void claim::note_for_tie_break(const reply& r, time_point now) noexcept {
  if (!tie_) {
    if (r.answer == answer::yes || state_ != state::acquiring || attempt_ != 1) return;
    const nanoseconds timeout = terms_->effective_timeout();
    if (vote_of(r.answer) != vote::no || !may_break_tie(timeout)) return;
    tie_ = std::make_unique<tie_break>(holder_id_of(base_, attempt_), terms_->quorum, timeout,
                                       round_.start);
    if (!round_.votes.yes().empty()) tie_->on_won_vote();
  }
  if (r.answer == answer::yes) tie_->on_won_vote();
  if (r.to.attempt == attempt_) tie_->on_vote(r, now);
}

// Whoever gave a lower number than others is told the greatest (F2), once a quorum has the key.
void claim::raise_those_behind(outbox& out) noexcept {
  if (round_.votes.result() != verdict::won) return;
  const node_set able = round_.votes.yes() & (reach_.up | reach_.fresh);
  for (const node_id n : fence_->take_behind(able)) emit(n, verb::raise, out);
}

// A reply after its round was decided. It changes neither the outcome nor the validity (N1). A yes
// shows that the node has the key, so that it needs no refill.
void claim::on_late_reply(const reply& r, time_point now) noexcept {
  if (state_ != state::held) return;
  const node_id n = r.to.node;
  const bool no_vote = r.to.what == verb::acquire && reach_.guarded.contains(n);
  const std::optional<time_point> start = start_of(r.to);
  if (r.answer != answer::yes && r.to.round == refill_round_) refills_.on_failed(n, now);
  if (r.answer != answer::yes || no_vote || !start) return;
  if (r.fence >= fence()) keys_.needs_no_refill(n);  // F2
  refills_.on_confirmed(n);
  keys_.confirm(n, r.to.again ? valid_until_ : confirmed_by(*start, r.to.ttl));
}

// From when on its key stands, at least, of a command no older than the last success.
std::optional<time_point> claim::start_of(const command& c) const noexcept {
  if (c.round == round_.id) return round_.start;
  if (c.round >= success_round()) return success_start_;
  return {};
}

void claim::on_released(const reply& r, time_point now) noexcept {
  const node_id n = r.to.node;
  keys_.on_released(r, reachable(n), terms_->effective_timeout(), now);
  others_.on_released(r);
  if (is_round(round_kind::release) && r.to.attempt == attempt_) {
    const answer a = r.answer == answer::unsent ? absence(n) : r.answer;
    round_.votes.cast(n, vote_of_release(a), a);
  }
}

// N2: a separate command, after the success and outside of rounds, to every node that is not known
// to have the key and has no command of this token pending. Once per success and node.
void claim::refill(time_point now, outbox& out) noexcept {
  if (state_ != state::held || round_.is_open()) return;
  if (expiring_ || now >= signal_at()) return;
  for (const node_id n : keys_.take_refills(reach_.up)) emit(n, verb::refill, out);
  if (now >= refills_.due_at()) repeat_refills(now, out);
}

// N8: the key is to last as long as the lease is valid, and no longer than on the other nodes.
void claim::repeat_refills(time_point now, outbox& out) noexcept {
  for (const node_id n : refills_to_repeat()) {
    const auto left =
        std::chrono::ceil<milliseconds>(valid_until_ - now + terms_->drift(terms_->ttl));
    command c = command_for(n, verb::refill);
    c.again = true;
    c.ttl = std::chrono::ceil<milliseconds>(valid_until_ - now + terms_->drift(left));
    out.send(c);
    keys_.on_sent(n);
  }
}

bool claim::may_repeat_refill(node_id n) const noexcept {
  const bool is_sound = round_.id == success_round() && !expiring_;
  if (!is_sound || !(reach_.up - reach_.guarded).contains(n)) return false;
  // If a quorum may have lost the key, a renewal must find that out: refills would hide it.
  const node_set confirmed = keys_.where_confirmed_until(valid_until_);
  const node_set unbroken = (confirmed & reach_.up) - refills_.missing();
  return !confirmed.contains(n) || unbroken.size() >= terms_->quorum;
}

node_set claim::refills_to_repeat() const noexcept {
  node_set some;
  for (const node_id n : refills_.missing()) {
    if (may_repeat_refill(n) && !keys_.is_busy(n)) some.insert(n);
  }
  return some;
}

// Everything that may have been set under this attempt's token is taken back (R1).
void claim::release_touched(outbox& out) noexcept {
  for (const node_id n : keys_.let_go()) owe_release(n, queueing::none, out);
}

void claim::owe_release(node_id n, queueing how, outbox& out) noexcept {
  const bool at_once = keys_.owe_release(n, attempt_, reachable(n));
  if (owes_nothing_) keys_.forget_release(n);
  if (at_once) send_release(n, how, false, out);
}

void claim::send_release(node_id n, queueing how, bool again, outbox& out) noexcept {
  out.send({.node = n,
            .what = verb::release,
            .queue = how,
            .mode = terms_->mode,
            .attempt = how == queueing::drop ? attempt_ : keys_.owed(n).last(),
            .again = again,
            .ttl = how == queueing::call ? others_.handed_for() : milliseconds{0}});
}

void claim::forget_releases() noexcept {
  check(state_ == state::ended);
  for (const node_id n : keys_.owing() - reach_.up) keys_.forget_release(n);
}

void claim::wake_debts(time_point now, outbox& out) noexcept {
  for (const node_id n : keys_.owing()) {
    if (keys_.is_release_due(n, reachable(n), now)) send_release(n, queueing::none, true, out);
  }
}

}  // namespace redlock::core
