#include "core/safety/held_lease.h"

#include <utility>

namespace redlock::core {

// ---- key_tracker ----

void key_tracker::confirm(node_id n, time_point until) noexcept {
  confirmed_[n] = std::max(confirmed_[n], until);
}

void key_tracker::void_confirmations(node_id n) noexcept {
  confirmed_[n] = {};
  kept.erase(n);
}

node_set key_tracker::confirmed_until(time_point t) const noexcept {
  node_set nodes;
  for (node_id n = 0; n < nodes_; ++n) {
    if (confirmed_[n] >= t) nodes.insert(n);
  }
  return nodes;
}

void key_tracker::on_yes(node_id n, bool is_trusted, time_point now, nanoseconds wait) noexcept {
  if (is_trusted) {
    waiting_.erase(n);
  } else if (!is_unbroken(n, now)) {
    waiting_.insert(n);
    wait_end_ = now + wait;
  }
  lacking_.erase(n);
}

void key_tracker::on_success(node_set missed) noexcept {
  refill_due = missed;
  missing = {};
  extra_refills_at_ = {};
  doublings_ = 0;
}

// The pause before the next refill counts from this reply, so that refills are at least a round
// trip apart. All nodes share one pause: a refill that fails during the pause does not restart it.
void key_tracker::on_refill_failed(node_id n, time_point now) noexcept {
  constexpr std::uint8_t doublings_max = 20;
  missing.insert(n);
  if (extra_refills_at_ > now) return;
  extra_refills_at_ = now + milliseconds{50} * (1 << doublings_);
  if (doublings_ < doublings_max) ++doublings_;
}

void key_tracker::on_reconnected(node_id n) noexcept {
  missing.insert(n);
  extra_refills_at_ = {};
  doublings_ = 0;
}

// ---- Validity ----

void held_lease::grant(time_point until, outbox& out) noexcept {
  context_.state = lock_state::held;
  valid_until_ = until;
  renewal_ttl_ = longest_ttl_ = config().ttl;
  if (config().max_hold > nanoseconds{0}) hold_end_ = round_.start() + config().max_hold;
  out.emit(event::acquired);
  on_success();
}

void held_lease::on_success() noexcept {
  keys_.on_success(node_set::first(config().nodes) - round_.acks());
  const time_point until = config().valid_until(round_.start(), round_.ttl());
  for (const node_id n : round_.votes().yes()) confirm(n, until);
  refill_round_ = round_.close_as_success();
  confirmed_at_ = round_.start();
  lacks_quorum_ = false;
  renew_at_ = never;
  // Schedule no further renewal if max_hold has shortened this round's TTL, since the lease must
  // then end with this validity (N7).
  if (round_.ttl() == config().ttl) schedule_renewal();
}

// A node that confirms the key needs a release later, even if no acquire was written to it. The key
// may have been set through another address of the same server (D1).
void held_lease::confirm(node_id n, time_point until) noexcept {
  keys_.confirm(n, until);
  context_.releases.add_possible_keys({n});
}

// This sends no release. The holder's work may go on until valid_until_, and the remaining keys
// must keep other clients out that long (R5).
void held_lease::lose(time_point now, outbox& out) noexcept {
  context_.state = lock_state::lost;
  context_.error = errc::lost;
  round_.close();
  release_lost_at_ = std::max(now, valid_until_) + longest_ttl_ + config().drift(longest_ttl_);
  out.emit(event::lost);
}

void held_lease::on_stop_signalled() noexcept { release_lost_at_ = valid_until_; }

void held_lease::advance(time_point now, outbox& out) noexcept {
  const bool is_lost = !is_expiring() && round_.is_key_lost() && !out.has_event();
  if (now >= valid_until_ || is_lost) return lose(now, out);
  if (!is_expiring() && now >= signal_at()) {
    context_.state = lock_state::expiring;
    round_.close();
    out.emit(event::expiring);
  }
  if (is_expiring()) return;
  if (round_.is_open()) check_renewal(now, out);
  if (!round_.is_open() && now >= renew_at_) open_renewal(now, out);
}

bool held_lease::may_extend(time_point now) const noexcept {
  return context_.state == lock_state::held && now < signal_at();
}

time_point held_lease::next_timer() const noexcept {
  if (is_expiring()) return valid_until_;
  // An input can report only one event. So the last input may have left a lost lease or a decided
  // renewal unreported. In that case, return a time in the past, so that the timer fires at once.
  if (round_.is_key_lost() || round_.is_decided()) return {};
  const time_point at = std::min(signal_at(), round_.is_open() ? never : renew_at_);
  return refills_to_repeat().empty() ? at : std::min(at, keys_.extra_refills_at());
}

// ---- Renewal ----

// Schedules the next automatic renewal. The interval counts from the start of the last successful
// round, so that delays do not add up (N6). It is shortened at random by up to a tenth, to spread
// out leases that were granted together. That includes rounding the time down to a grid, so that
// renewals that are close together share a batch.
void held_lease::schedule_renewal() noexcept {
  if (!renews()) return;
  const nanoseconds every = config().renew_every;
  const nanoseconds step = every / renewal_steps_max * (renewal_steps_max / config().renewal_steps);
  renew_at_ = confirmed_at_ + every - between(nanoseconds{0}, every / 10 - step, context_.random());
  renew_at_ -= renew_at_.time_since_epoch() % std::max(step, nanoseconds{1});
}

void held_lease::on_config_changed(time_point now) noexcept {
  hold_end_ = config().max_hold > nanoseconds{0} ? now + config().max_hold : never;
  const time_point before = std::exchange(renew_at_, never);
  schedule_renewal();
  // After a failed renewal, the retry that is already planned must not be put off (N3).
  const bool has_failed = round_.id() != success_round();
  if (has_failed && renew_at_ != never) renew_at_ = std::min(renew_at_, before);
}

void held_lease::raise_fence(std::uint64_t fence, time_point now) noexcept {
  round_.raise_fence(fence);
  renew_at_ = now;
}

// A change of the TTL closes the open round, since its votes say nothing about another TTL (N1).
void held_lease::set_renewal_ttl(milliseconds ttl) noexcept {
  if (ttl == renewal_ttl_) return;
  // The guards cover no TTL above max_ttl (D6).
  check(!renews() && ttl > milliseconds{0} && ttl <= config().max_ttl);
  round_.close();
  renewal_ttl_ = ttl;
  longest_ttl_ = std::max(longest_ttl_, renewal_ttl_);
}

void held_lease::renew(time_point now, outbox& out) noexcept {
  if (is_expiring()) {
    if (out.has_event()) return;
    context_.error = errc::too_slow;
    out.emit(event::renew_failed);
  } else if (!round_.is_open() || (round_.is_late() && may_renew_without_the_silent())) {
    restart_renewal(now, out);
  } else if (round_.is_late()) {
    // The open round has already reported its timeout. This caller gets a timeout of its own.
    round_.set_late(false);
    round_.set_deadline(now + config().effective_timeout());
  }
}

// Replaces any open round with a new renewal. Refills are sent first, so that nodes that missed the
// last successful round can vote in the new round (N2). If the old round has already waited for a
// reconnect, the new round does not wait for another. A call of renew() could otherwise go on for
// ever (A7).
void held_lease::restart_renewal(time_point now, outbox& out) noexcept {
  const bool follows_reconnect = round_.has_reconnected();
  round_.close();
  refill(now, out);
  open_renewal(now, out, follows_reconnect);
}

void held_lease::open_renewal(time_point now, outbox& out, bool follows_reconnect) noexcept {
  has_slow_reply_ = false;
  milliseconds ttl = renewal_ttl_;
  // Shorten the TTL, so that the key does not outlast max_hold (N7).
  if (hold_end_ != never) {
    ttl = std::clamp(std::chrono::floor<milliseconds>(hold_end_ - now), milliseconds{1}, ttl);
  }
  // A hung node gets the renewal only if it has confirmed this lease's key before. So its backlog
  // is limited to the leases that it had when it fell silent (D5).
  round_.open(round_kind::renew, ttl, never, now, out,
              {.hung = hung_with_key(), .awaits_reconnects = !follows_reconnect});
  // The round may have failed already, if too few nodes are up.
  check_renewal(now, out);
}

void held_lease::check_renewal(time_point now, outbox& out) noexcept {
  // An input can report only one event. If it already has one, leave the renewal's result to the
  // next input.
  if (out.has_event()) return;
  if (round_.is_decided()) return finish_renewal(now, out);
  if (round_.has_reconnected() && may_renew_without_the_silent()) return restart_renewal(now, out);
  if (!round_.has_timed_out()) return;
  // After a timeout the round stays open, since asking a silent node again would only add to its
  // backlog (N3).
  if (!round_.is_late()) {
    round_.set_late(true);
    context_.error = errc::no_quorum;
    out.emit(event::renew_failed);
  } else if (renews() && may_renew_without_the_silent() && !is_worth_waiting(now)) {
    return restart_renewal(now, out);
  }
  round_.set_deadline(retry_at(now));
}

// Sets has_slow_reply_ if the reply took longer than a new round could afford. A new round would
// start at retry_at(), and must finish before the stop signal. A broken connection or an unsent
// command is ignored, since it says nothing about the speed of a server.
void held_lease::on_vote(const reply& r, time_point now) noexcept {
  if (r.answer == answer::unreachable || r.answer == answer::unsent) return;
  if (now - round_.start() > signal_at() - retry_at(now)) has_slow_reply_ = true;
}

// True if the lease should keep waiting for a renewal that has timed out, instead of starting a new
// round. After a slow reply, a new round can win only if the nodes have become fast again, and one
// node timeout is then enough for it. So the open round keeps waiting until about one node timeout
// before the stop signal (N3).
bool held_lease::is_worth_waiting(time_point now) const noexcept {
  return has_slow_reply_ && retry_at(now) < signal_at() - config().effective_timeout();
}

void held_lease::finish_renewal(time_point now, outbox& out) noexcept {
  if (round_.has_won()) {
    // The validity never shrinks. The script never shortens a TTL either, so renewals may run in
    // any order (N1).
    valid_until_ = std::max(valid_until_, config().valid_until(round_.start(), round_.ttl()));
    out.emit(event::renewed);
    on_success();
  } else {
    round_.close();
    context_.error = round_.renewal_error();
    renew_at_ = renews() ? retry_at(now) : never;
    lacks_quorum_ = context_.nodes.up.size() < config().quorum;
    if (!round_.is_late()) out.emit(event::renew_failed);
  }
  refill(now, out);
}

// True if a new round could win without the nodes that still owe a reply. A node that lacks the key
// counts only if it will be refilled first.
bool held_lease::may_renew_without_the_silent() const noexcept {
  const node_set lacking = round_.without_key() - keys_.refill_due;
  const node_set connected = context_.nodes.up | hung_with_key();
  return (connected - context_.releases.unanswered() - lacking).size() >= config().quorum;
}

// Returns the hung nodes that have confirmed the key at some time, even if that confirmation has
// expired. Such a node may still have the key. A slow node can be more than a round behind: it
// still extends the key, but its replies are too old to count as confirmations.
node_set held_lease::hung_with_key() const noexcept {
  if (context_.nodes.hung.empty()) return {};
  return context_.nodes.hung & keys_.confirmed_until(time_point{nanoseconds{1}});
}

// Retries come sooner as the stop signal gets closer, but at least 1 ms apart.
time_point held_lease::retry_at(time_point now) const noexcept {
  return now + std::max<nanoseconds>((signal_at() - now) / 4, milliseconds{1});
}

// When a quorum is back, renew soon. The delay is random, so that not all leases renew at once.
void held_lease::on_nodes_changed(time_point now) noexcept {
  const bool lacked = std::exchange(lacks_quorum_, context_.nodes.up.size() < config().quorum);
  if (!lacked || lacks_quorum_ || !renews() || is_expiring()) return;
  const nanoseconds span = std::max<nanoseconds>((signal_at() - now) / 8, milliseconds{1});
  const time_point at = now + between(nanoseconds{0}, span, context_.random());
  if (!round_.is_open()) renew_at_ = std::min(renew_at_, at);
  if (round_.is_late()) round_.set_deadline(std::min(round_.deadline(), at));
}

bool held_lease::lacks_nodes() const noexcept {
  return lacks_quorum_ || !keys_.missing.empty() || !(keys_.refill_due - context_.nodes.up).empty();
}

// A node that has lost keys may have voted for a rival's attempt and forgotten that vote. So its
// yes counts only if the command was sent after the rival's attempt can no longer be granted (N9,
// G8), or if the node has kept this lease's key and so has given no such vote.
std::optional<bool> held_lease::trusts(const reply& yes, time_point now) const noexcept {
  const std::optional<time_point> start = start_of(yes.to);
  if (!start) return {};
  const node_id n = yes.to.node;
  if (!yes.may_have_forgotten && *start >= yes.guard.until) return true;
  return *start >= (keys_.kept.contains(n) ? yes.guard.until_if_kept : yes.guard.until) &&
         keys_.has_kept(n, *start, now);
}

// Returns a lower bound on the time at which the command was sent, or nothing if the command is
// older than the last successful round.
std::optional<time_point> held_lease::start_of(const command& c) const noexcept {
  if (c.round == round_.id()) return round_.start();
  if (c.round >= success_round()) return confirmed_at_;
  return {};
}

// ---- Refills ----

// Each node that missed a successful round gets one refill (N2). Refills are sent only between
// rounds, so that a failed renewal has nothing to roll back.
void held_lease::refill(time_point now, outbox& out) noexcept {
  if (!may_extend(now) || round_.is_open()) return;
  for (const node_id n : keys_.refill_due& context_.nodes.up) {
    if (context_.releases.is_busy(n, verb::refill)) continue;
    keys_.refill_due.erase(n);
    round_.on_refilled({n});
    command c = round_.command_for(n, verb::refill);
    // The refill has the TTL of the last round, which may be shorter than that of an earlier round.
    // Lengthen the TTL if the key would expire before the lease does.
    if (config().valid_until(confirmed_at_, c.ttl) < valid_until_)
      c.ttl = ttl_to_last(confirmed_at_);
    // If an unverified node has had the key without a break, the refill only extends the key. A
    // refill that could set the key anew would hide a restart, so the node's votes on renewals
    // might then not count for 5 s (N9).
    c.options.extends_only = (context_.nodes.unverified & keys_.kept).contains(n);
    send_refill(c, out);
  }
  if (now < keys_.extra_refills_at()) return;
  for (const node_id n : refills_to_repeat()) {
    command c = round_.command_for(n, verb::refill);
    c.is_extra_refill = true;
    c.ttl = ttl_to_last(now);
    send_refill(c, out);
  }
}

// Returns the TTL for a key that is set at `from`. The key covers the rest of the lease's validity,
// but does not outlast the keys on the other nodes (N8).
milliseconds held_lease::ttl_to_last(time_point from) const noexcept {
  const nanoseconds left = valid_until_ - from;
  const auto at_most = std::chrono::ceil<milliseconds>(left + config().drift(longest_ttl_));
  return std::chrono::ceil<milliseconds>(left + config().drift(at_most));
}

void held_lease::send_refill(command c, outbox& out) noexcept {
  c.round = refill_round_;
  out.send(c);
  context_.releases.on_sent(c.node);
}

bool held_lease::wants_refill(const command& c) const noexcept {
  return c.round == refill_round_ && (!c.is_extra_refill || may_repeat_refill(c.node));
}

// True if node n may get an extra refill now. The latest round must have succeeded, and the node
// must be up and unguarded (N8).
bool held_lease::may_repeat_refill(node_id n) const noexcept {
  const node_availability& nodes = context_.nodes;
  if (round_.id() != success_round() || !(nodes.up - nodes.guarded).contains(n)) return false;
  // A node that has not confirmed the key up to valid_until_ may always be refilled. Any other node
  // may have lost the key since it confirmed it. Such a node is refilled only while a quorum is
  // still known to have the key. Without that quorum the lease may already be lost, and refills
  // would hide the loss from the next renewal.
  const node_set confirmed = keys_.confirmed_until(valid_until_);
  const node_set unbroken = (confirmed & nodes.up) - keys_.missing;
  return !confirmed.contains(n) || unbroken.size() >= config().quorum;
}

node_set held_lease::refills_to_repeat() const noexcept {
  node_set nodes;
  for (const node_id n : keys_.missing) {
    if (may_repeat_refill(n) && !context_.releases.is_busy(n, verb::refill)) nodes.insert(n);
  }
  return nodes;
}

// A reply outside the open round never extends the lease (N1). A yes only shows that the node has
// the key.
void held_lease::on_late_reply(const reply& r, time_point now) noexcept {
  const node_id n = r.to.node;
  if (r.answer != answer::yes) {
    if (r.to.round == refill_round_) keys_.on_refill_failed(n, now);
    if (r.to.options.extends_only && vote_of(r.answer) == vote::no) {
      keys_.kept.erase(n);
      keys_.refill_due.insert(n);
    }
    return;
  }
  const std::optional<time_point> start = start_of(r.to);
  if (!start || (r.to.what == verb::acquire && context_.nodes.guarded.contains(n))) return;
  // A node with a lower fence still needs the refill, which raises its counter (F2).
  if (r.fence >= round_.fence()) keys_.refill_due.erase(n);
  keys_.missing.erase(n);
  confirm(n, r.to.is_extra_refill ? valid_until_ : config().valid_until(*start, r.to.ttl));
}

}  // namespace redlock::core
