// The rounds of a claim: how they open, and what they settle.

#include <algorithm>
#include <limits>

#include "core/claim.h"
#include "core/outcome.h"

namespace redlock::core {
namespace {

// A flag lasts twice as long (E3).
constexpr nanoseconds flag_renewal = milliseconds{250};

}  // namespace

void claim::open_attempt(time_point now, outbox& out) noexcept {
  time_point end = give_up_at();
  // Another slot gets no new time-out (E7), unless the process stood still beyond the old one.
  if (tries_another_slot() && now < round_.deadline) end = std::min(end, round_.deadline);
  if (!tries_another_slot()) ++tries_;
  if (tie_) tie_->on_attempt(tries_another_slot(), now);
  state_ = state::acquiring;
  others_.on_attempt();
  ++attempt_;  // a token of its own for every attempt (T1)
  keys_.begin();
  if (fence_) fence_->begin();
  if (slots_) slots_->begin();
  key_left_ = nanoseconds{0};
  would_deadlock_ = false;
  open_round(round_kind::acquire, terms_->ttl, now);
  if (attempt_ > 1) round_.deadline = std::min(round_.deadline, end);  // G4
  ask_all(verb::acquire, out);
}

// Abandons the open round, if any. Nodes that missed the last success get the key first (N2).
void claim::restart_renewal(time_point now, outbox& out) noexcept {
  round_.close();
  refill(now, out);
  open_renewal(now, out);
}

void claim::open_renewal(time_point now, outbox& out) noexcept {
  milliseconds ttl = terms_->ttl;
  if (hold_end_ != never) {
    const auto left = std::chrono::floor<milliseconds>(hold_end_ - now);
    ttl = std::clamp(left, milliseconds{1}, ttl);  // N7
  }
  open_round(round_kind::renew, ttl, now);
  if (raises_) fence_->ask_again();
  ask_all(verb::renew, out);
  if (round_.votes.result() == verdict::pending) return;
  // No node to ask: failed already, to be told now or with the next input.
  if (out.told() == news::none) {
    settle_renewal(now, out);
  } else {
    round_.deadline = now + nanoseconds{1};
  }
}

// No quorum has answered in time. The round stays open: asking again would only add to the nodes'
// work. But if enough nodes owe no answer, a new round begins without the silent ones (N3).
void claim::on_late_renewal(time_point now, outbox& out) noexcept {
  if (!std::exchange(told_late_, true)) {
    why_ = errc::no_quorum;
    out.tell(news::renew_failed);
  } else if (terms_->renew_every > nanoseconds{0} && may_renew_without_the_silent()) {
    restart_renewal(now, out);
    return;
  }
  round_.deadline = renew_again_at(now);
}

// Whether enough nodes are up and owe no answer (N2).
bool claim::may_renew_without_the_silent() const noexcept {
  return keys_.able_to_renew(reach_.up) >= terms_->quorum;
}

// Within what remains: ever sooner, but never in a busy loop.
time_point claim::renew_again_at(time_point now) const noexcept {
  return now + std::max<nanoseconds>((signal_at() - now) / 4, milliseconds{1});
}

void claim::open_release(time_point now, outbox& out) noexcept {
  open_round(round_kind::release, milliseconds{0}, now);
  others_.on_release(entry_ != entry::take_back, scene(now, out));
  for (const node_id n : node_set::first(terms_->nodes)) {
    if (!reachable(n)) round_.votes.cast(n, vote::fault, absence(n));
    // Also where nothing was set, for its answer's sake.
    keys_.key_may_stand(n, round_.deadline);
    if (reachable(n) || keys_.touched().contains(n)) owe_release(n, others_.of_release(n), out);
  }
  keys_.let_go();
  if (round_.votes.result() != verdict::pending) settle_release(now, out);
}

void claim::open_round(round_kind k, milliseconds ttl, time_point now) noexcept {
  round_ = {.votes = ballot(terms_->nodes, terms_->quorum),
            .what = k,
            .id = std::max(round_.id, refill_round_) + 1,
            .ttl = ttl,
            .start = now,
            .deadline = now + terms_->effective_timeout()};
  told_late_ = false;
}

void claim::ask_all(verb what, outbox& out) noexcept {
  for (const node_id n : node_set::first(terms_->nodes)) {
    if (!reachable(n)) round_.votes.cast(n, vote::fault, absence(n));
  }
  if (what == verb::acquire) void_guarded_votes();
  if (round_.votes.result() != verdict::pending) return;  // no answer could help
  for (const node_id n : round_.votes.pending()) ask(n, what, out);
}

// A node that still owes an answer is asked once it has given it. [Else what a stopped node has to
// do would grow with every attempt.]
void claim::ask(node_id n, verb what, outbox& out) noexcept {
  if (is_busy(n, what)) {
    round_.unasked.insert(n);
  } else {
    emit(n, what, out);
  }
}

void claim::ask_when_free(node_id n, outbox& out) noexcept {
  const verb what = is_round(round_kind::acquire) ? verb::acquire : verb::renew;
  if (!round_.is_open() || !round_.unasked.contains(n) || is_busy(n, what)) return;
  round_.unasked.erase(n);
  if (round_.votes.pending().contains(n)) emit(n, what, out);  // else it has lost its vote (D3, D4)
}

// Those that are gone before they could be asked.
void claim::pass_over_absent() noexcept {
  for (const node_id n : round_.unasked) {
    if (reachable(n)) continue;
    round_.unasked.erase(n);
    round_.votes.cast(n, vote::fault, absence(n));
  }
}

void claim::emit(node_id n, verb what, outbox& out) noexcept {
  out.send(command_for(n, what));
  keys_.on_sent(n);
}

command claim::command_for(node_id n, verb what) const noexcept {
  const round_id round = what == verb::refill ? refill_round_ : round_.id;
  const bool takes = what == verb::acquire || what == verb::refill;
  return {.node = n,
          .what = what,
          .queue = takes && others_.is_called() ? queueing::handed : queueing::none,
          .mode = terms_->mode,
          .attempt = attempt_,
          .round = round,
          .fenced = terms_->fenced,
          .insists = takes && insists(what),
          .slot = slots_ ? slots_->chosen() : slot_id{0},
          .ttl = round_.ttl,
          .fence = what == verb::acquire ? 0 : fence()};
}

// E3: a claim that was called, or holds the lock, ignores the flags of writers. A writer that waits
// asks each node to leave its flag if an entry refuses it.
bool claim::insists(verb what) const noexcept {
  if (!is_writer(terms_->mode)) return what == verb::refill || others_.is_called();
  return what == verb::acquire && patience() > nanoseconds{0};
}

// All nodes past the deadline are counted together, so that none of them decides alone why.
void claim::close_round_at_deadline() noexcept {
  for (const node_id n : round_.votes.pending()) {
    // Its acquire still waits to be written, not for an answer.
    const bool waits =
        is_round(round_kind::acquire) && !(keys_.touched() | round_.unasked).contains(n);
    const bool unsent = waits || reach_.fresh.contains(n);
    round_.votes.cast(n, vote::fault, unsent ? answer::unsent : answer::timed_out);
  }
  for (const node_id n : round_.votes.yes() - backers()) {
    round_.votes.retract(n, answer::timed_out);
  }
}

// Whether the round is to give a number, or a greater one (F2, S3).
bool claim::is_numbered() const noexcept {
  return fence_ && (is_round(round_kind::acquire) || (raises_ && is_round(round_kind::renew)));
}

// Who said yes, and has accepted the number if the round is to give one.
node_set claim::backers() const noexcept {
  const node_set yes = round_.votes.yes();
  return is_numbered() ? yes & fence_->agreed() : yes;
}

// A release that may have called somebody waits for the answer (W3), and a grant with a number
// until a quorum has accepted it (F2).
bool claim::is_settled() const noexcept {
  if (!round_.is_open()) return false;
  if (round_.votes.result() != verdict::won) return round_.votes.result() == verdict::lost;
  if (is_numbered()) return backers().size() >= terms_->quorum;
  const std::optional<node_id> caller = others_.caller();
  return !is_round(round_kind::release) || !caller || !round_.votes.pending().contains(*caller);
}

void claim::settle_acquire(time_point now, outbox& out) noexcept {
  if (round_.votes.result() != verdict::won) {
    errc why = reason(round_.votes);
    const bool cut_short = round_.deadline < round_.start + terms_->effective_timeout();
    if (why == errc::no_quorum && cut_short && now >= round_.deadline && attempt_ > 1) {
      // The end of the wait, or of the try, left the nodes too little time: the attempt before says
      // more.
      why = why_;
      round_.votes = earlier_;
    }
    fail_attempt(why, now, out);
    return;
  }
  const time_point valid_until = confirmed_by(round_.start, round_.ttl);
  if (leaves_enough(valid_until, now)) {
    hold(valid_until, now, out);
  } else {
    fail_attempt(errc::too_slow, now, out);
  }
}

// G3
bool claim::leaves_enough(time_point until, time_point now) const noexcept {
  return until - now > terms_->least_validity();
}

void claim::hold(time_point until, time_point now, outbox& out) noexcept {
  state_ = state::held;
  valid_until_ = until;
  tie_.reset();
  if (terms_->max_hold > nanoseconds{0}) hold_end_ = round_.start + terms_->max_hold;
  others_.on_granted(scene(now, out));
  out.tell(news::acquired);
  succeed(now, out);
}

void claim::settle_renewal(time_point now, outbox& out) noexcept {
  if (round_.votes.result() == verdict::won) {
    // Never sooner: the script does not shorten either, and commands may be executed out of order.
    valid_until_ = std::max(valid_until_, confirmed_by(round_.start, round_.ttl));
    out.tell(news::renewed);
    succeed(now, out);
    return;
  }
  round_.close();
  why_ = why_not_renewed();
  renew_at_ = terms_->renew_every > nanoseconds{0} ? renew_again_at(now) : never;
  starved_ = !may_reach_quorum();
  if (!told_late_) out.tell(news::renew_failed);
  refill(now, out);  // whoever came up meanwhile and missed the last success
}

// So many do not have our key that no quorum can (N3).
bool claim::is_disowned() const noexcept {
  return keys_.disowned() > terms_->nodes - terms_->quorum;
}

errc claim::why_not_renewed() const noexcept {
  if (is_disowned()) return errc::lost;
  const errc why = reason(round_.votes);
  return why == errc::held_by_other ? errc::no_quorum : why;
}

void claim::settle_release(time_point now, outbox& out) noexcept {
  round_.close();
  state_ = state::ended;
  why_ = errc::no_quorum;
  for (const node_id n : others_.on_release_settled(round_.votes.yes(), scene(now, out))) {
    send_release(n, queueing::drop, false, out);
  }
  out.tell(round_.votes.result() == verdict::won ? news::released : news::unconfirmed);
}

void claim::fail_attempt(errc why, time_point now, outbox& out) noexcept {
  round_.close();
  release_touched(out);                              // at once, before any pause (R1)
  waits_until_ = now + terms_->effective_timeout();  // see releases_answered_by()
  if (would_deadlock_ && why == errc::held_by_other) why = errc::would_deadlock;
  why_ = why;
  earlier_ = round_.votes;
  if (why == errc::bad_configuration || why == errc::would_deadlock) {
    give_up(why, now, out);
    return;
  }
  state_ = state::pausing;
  const bool has_time = now < std::min(round_.deadline, give_up_at());
  if (slots_ && has_time && why == errc::held_by_other &&
      slots_->choose_another(earlier_, random_())) {
    retry_at_ = now + nanoseconds{1};  // one input opens one round at most
    return;
  }
  if (tie_ && why == errc::held_by_other && may_break_tie(tie_->round_trip())) {
    tie_->on_refused(now);
    settle_tie(now, out);
  } else {
    wait_or_give_up(now, out);
  }
}

// G7. A waiter that has met the queue is served by that.
bool claim::may_break_tie(nanoseconds round_trip) const noexcept {
  if (!has_attempts_left() || (may_queue() && others_.knows_others())) return false;
  return needs_tie_break(patience(), round_trip, terms_->effective_timeout());
}

void claim::settle_tie(time_point now, outbox& out) noexcept {
  const bool expects_votes = keys_.is_any_busy() && now < tie_->counts_until();
  if (expects_votes && !tie_->is_refusal_final()) return;
  if (const std::optional<time_point> retry = tie_->decide(now)) {
    retry_at_ = *retry;
  } else {
    wait_or_give_up(now, out);
  }
}

void claim::wait_or_give_up(time_point now, outbox& out) noexcept {
  tie_.reset();
  pause(now, out);
  if (state_ == state::pausing) others_.on_attempt_lost(why_, scene(now, out), pause_left());
}

bool claim::has_attempts_left() const noexcept {
  return (terms_->max_attempts == 0 || tries_ < terms_->max_attempts) &&
         attempt_ < std::numeric_limits<attempt_id>::max();
}

// Until the next attempt, if there is to be one.
void claim::pause(time_point now, outbox& out) noexcept {
  starved_ = !may_reach_quorum();
  std::optional<nanoseconds> span;
  if (has_attempts_left() && patience() > nanoseconds{0}) {
    span = pacing_.next(terms_->retry,
                        {.attempts = tries_,
                         .waited = now - started_,
                         .key_left = key_left_,
                         .usual_hold = terms_->usual_hold},
                        random_());
  }
  if (span && !flagged_.empty()) span = std::min(*span, flag_renewal);
  if (span) retry_at_ = std::min(now + *span, last_start());
  if (!span || retry_at_ < now + milliseconds{1}) give_up(why_, now, out);
}

void claim::succeed(time_point now, outbox& out) noexcept {
  const node_set missed = node_set::first(terms_->nodes) - backers();
  round_.close();
  told_late_ = starved_ = raises_ = false;
  for (const node_id n : round_.votes.yes())
    keys_.confirm(n, confirmed_by(round_.start, round_.ttl));
  success_start_ = round_.start;
  refill_round_ = round_.id + 1;
  renew_at_ = never;
  if (round_.ttl == terms_->ttl) schedule_renewal();  // else that was the last that max_hold allows
  refills_ = {};
  keys_.owe_refills(missed);
  refill(now, out);
}

// From the confirmed start, so that lateness does not add up; a little earlier, so that leases
// taken together do not renew together (N6). But those of a moment share their writes.
void claim::schedule_renewal() noexcept {
  if (terms_->renew_every == nanoseconds{0}) return;
  const auto spread = static_cast<std::uint64_t>(terms_->renew_every.count() / 10 + 1);
  const nanoseconds early{static_cast<std::int64_t>(random_() % spread)};
  const nanoseconds moment = terms_->renew_every / 1024 + nanoseconds{1};
  renew_at_ = success_start_ + terms_->renew_every - early;
  renew_at_ -= renew_at_.time_since_epoch() % moment;
}

time_point claim::confirmed_by(time_point start, milliseconds ttl) const noexcept {
  return start + ttl - terms_->drift(ttl);
}

// When the key of a command must have expired: the node may take a time-out to execute it.
time_point claim::gone_by(time_point written_by, milliseconds ttl) const noexcept {
  return written_by + terms_->effective_timeout() + ttl + terms_->drift(ttl);
}

// Why a node is not asked at all.
answer claim::absence(node_id n) const noexcept {
  if (reach_.guarded.contains(n)) return answer::guarded;
  if (reach_.duplicate.contains(n)) return answer::duplicate;
  if (reach_.replica.contains(n)) return answer::replica;
  if (reach_.denied.contains(n)) return answer::denied;
  return reach_.up.contains(n) ? answer::unsent : answer::unreachable;  // it has too much to do
}

bool claim::is_busy(node_id n, verb what) const noexcept {
  return keys_.is_busy(n) || (what == verb::acquire && keys_.owed(n).is_asked());  // R4
}

bool claim::reachable(node_id n) const noexcept {
  return reach_.up.contains(n) || reach_.fresh.contains(n);
}

}  // namespace redlock::core
