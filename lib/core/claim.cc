// The claim: its inputs, what follows from time passing, and its ends. Rounds are in
// claim_round.cc, replies in claim_reply.cc, changes of the nodes in claim_nodes.cc, tokens that
// change hands in claim_handover.cc.

#include "core/claim.h"

#include <algorithm>

namespace redlock::core {
namespace {

// How much of a wait its last attempt gets, at most.
constexpr nanoseconds last_attempt_max = milliseconds{10};

}  // namespace

nanoseconds terms::effective_timeout() const noexcept {
  return std::min<nanoseconds>(node_timeout, nanoseconds{ttl} / 2);
}

claim::claim(const terms& t, const base& who, const reach& nodes)
    : terms_(&t),
      base_(who),
      reach_(nodes),
      random_(who[0] ^ std::rotl(who[1], 32)),
      others_(who),
      round_{.votes = ballot(t.nodes, t.quorum)},
      earlier_(round_.votes),
      keys_(t.nodes),
      fence_(t.fenced ? std::make_unique<fencing>(t.nodes) : nullptr),
      slots_(t.mode == lock_mode::permit ? std::make_unique<slots>(t.nodes, t.permits, random_())
                                         : nullptr) {
  check(t.ttl > milliseconds{0} && t.node_timeout > nanoseconds{0});
  check(t.stop_margin >= nanoseconds{0} && t.stop_margin < t.ttl);
}

void claim::acquire(time_point now, outbox& out) noexcept {
  check(state_ == state::idle);
  started_ = now;
  contact(now, out);
}

void claim::queue(time_point now, outbox& out) noexcept {
  check(state_ == state::idle);
  state_ = state::queued;
  started_ = now;
  why_ = errc::held_by_other;
  retry_at_ = never;
  skip_attempt(now, out);
}

// Behind others it asks nobody. What limits its attempts is used up all the same, as fast as it
// would have asked: who is to give up in the end must not wait for ever.
void claim::skip_attempt(time_point now, outbox& out) noexcept {
  if (is_limited()) ++tries_;
  if (is_limited() || patience() == nanoseconds{0}) pause(now, out);
}

bool claim::is_limited() const noexcept {
  return terms_->max_attempts != 0 || terms_->retry.policy == retry_policy::spin;
}

void claim::admit(time_point not_before, time_point now, outbox& out) noexcept {
  check(state_ == state::queued);
  retry_at_ = std::min(not_before, last_start());
  if (retry_at_ <= now) {
    contact(now, out);
    return;
  }
  state_ = state::pausing;
  advance(now, out);
}

void claim::contact(time_point now, outbox& out) noexcept {
  state_ = state::contacting;
  waits_until_ = now + terms_->connect_timeout;
  advance(now, out);
}

void claim::cancel(time_point now, outbox& out) noexcept {
  switch (state_) {
    case state::acquiring:
      round_.close();
      release_touched(out);
      round_.votes = votes();
      [[fallthrough]];
    case state::adopting:
    case state::idle:
    case state::queued:
    case state::contacting:
    case state::pausing:
      give_up(errc::cancelled, now, out);
      break;
    case state::held:
    case state::releasing:
    case state::lost:
    case state::ended:
      break;
  }
}

void claim::renew(time_point now, outbox& out, std::uint64_t fence) noexcept {
  check(state_ == state::held && (fence == 0 || fence_ != nullptr));
  if (fence > this->fence()) {
    fence_->raise(fence);
    raises_ = true;
    round_.close();  // it would confirm the number before
    renew_at_ = now;
  }
  advance(now, out);
  if (state_ != state::held) return;
  if (expiring_) {
    if (out.told() != news::none) return;
    why_ = errc::too_slow;
    out.tell(news::renew_failed);
  } else if (!is_round(round_kind::renew) || (told_late_ && may_renew_without_the_silent())) {
    restart_renewal(now, out);
  } else if (std::exchange(told_late_, false)) {
    round_.deadline = now + terms_->effective_timeout();  // by then whoever asks is told
  }
}

void claim::keep_under(const terms& t, time_point now) noexcept {
  check(state_ == state::held && t.ttl == terms_->ttl);
  terms_ = &t;
  hold_end_ = t.max_hold > nanoseconds{0} ? now + t.max_hold : never;
  renew_at_ = never;
  schedule_renewal();
}

void claim::release(time_point now, outbox& out) noexcept {
  check(state_ == state::held || state_ == state::lost);
  if (state_ == state::lost) {
    stop_signalled(out);
    return;
  }
  state_ = state::releasing;
  open_release(now, out);
}

void claim::owner_saw_expiry(time_point now, outbox& out) noexcept {
  if (state_ == state::held) lose(now, out);
  wake_debts(now, out);
}

void claim::stop_signalled(outbox& out) noexcept {
  if (state_ != state::lost) return;
  state_ = state::ended;
  release_touched(out);
}

void claim::on_wake(time_point now, outbox& out) noexcept {
  advance(now, out);
  wake_debts(now, out);
  refill(now, out);  // a node that see() has shown to be back
}

// What follows from the time alone, and from the votes so far.
void claim::advance(time_point now, outbox& out) noexcept {
  if (state_ == state::lost && now >= waits_until_) stop_signalled(out);
  if (state_ == state::queued && now >= give_up_at()) give_up(why_, now, out);
  if (state_ == state::queued && now >= retry_at_) skip_attempt(now, out);
  if (state_ == state::contacting && contact_is_over(now)) begin(now, out);
  if (state_ == state::contacting && now >= contact_until()) give_up(errc::no_quorum, now, out);
  if (tie_ && tie_->is_counting()) settle_tie(now, out);
  if (state_ == state::pausing && now >= give_up_at()) give_up(why_, now, out);  // woken too late
  if (state_ == state::pausing && now >= attempt_at()) open_attempt(now, out);
  if (is_between_tries()) others_.join_when_due(scene(now, out), pause_left());

  if (is_round(round_kind::acquire)) void_guarded_votes();
  pass_over_absent();
  const bool open = round_.is_open() && state_ != state::held;
  if (is_numbered()) raise_those_behind(out);
  if (open && now >= round_.deadline) close_round_at_deadline();
  const bool settled = is_settled();
  if (settled && is_round(round_kind::acquire)) settle_acquire(now, out);
  if (settled && is_round(round_kind::release)) settle_release(now, out);
  if (settled && state_ == state::adopting) settle_adoption(now, out);
  if (state_ == state::held) advance_held(now, out);
}

void claim::advance_held(time_point now, outbox& out) noexcept {
  const bool is_lost = !expiring_ && is_disowned() && out.told() == news::none;
  if (now >= valid_until_ || is_lost) {
    lose(now, out);
    return;
  }
  if (!expiring_ && now >= signal_at()) {
    expiring_ = true;
    round_.close();  // what it may still bring is too late (rule N5)
    out.tell(news::expiring);
  }
  if (expiring_) return;
  if (is_round(round_kind::renew)) {
    const bool settled = is_settled();
    if (out.told() != news::none) {
      if (settled) round_.deadline = now + nanoseconds{1};  // one input, one piece of news
    } else if (settled) {
      settle_renewal(now, out);
    } else if (now >= round_.deadline) {
      on_late_renewal(now, out);
    }
  }
  const bool idle = state_ == state::held && !round_.is_open();
  if (idle && now >= renew_at_) open_renewal(now, out);
}

void claim::begin(time_point now, outbox& out) noexcept {
  switch (entry_) {
    case entry::acquire:
      // W5: behind those who wait
      if (others_.knows_others() && may_queue() && now < last_start()) {
        state_ = state::pausing;
        why_ = errc::held_by_other;
        retry_at_ = last_start();
        others_.join(scene(now, out), pause_left());
      } else if (terms_->first_pause > nanoseconds{0}) {
        state_ = state::pausing;
        why_ = errc::held_by_other;
        retry_at_ = now + terms_->first_pause;
      } else {
        open_attempt(now, out);
      }
      break;
    case entry::adopt:
      open_adoption(now, out);
      break;
    case entry::take_back:
      state_ = state::releasing;
      open_release(now, out);
      break;
  }
}

void claim::give_up(errc why, time_point now, outbox& out) noexcept {
  state_ = state::ended;
  round_.close();
  why_ = why;
  tie_.reset();
  others_.on_given_up(scene(now, out));
  for (const node_id n : flagged_& reach_.up) send_release(n, queueing::drop, false, out);
  out.tell(news::gave_up);
}

// The releases wait for stop_signalled(), so that the owner is told before anybody gets in (N5,
// R5).
void claim::lose(time_point now, outbox& out) noexcept {
  state_ = state::lost;
  why_ = errc::lost;
  round_.close();
  waits_until_ = std::max(now, valid_until_) + terms_->ttl + terms_->drift(terms_->ttl);
  out.tell(news::lost);
}

// First contact: nobody is asked before as many nodes as make a quorum can be.
bool claim::contact_is_over(time_point now) const noexcept {
  const node_set able = entry_ == entry::acquire ? reach_.up - reach_.guarded : reach_.up;
  return able.size() >= terms_->quorum || reach_.fresh.empty() || now >= waits_until_;
}

time_point claim::give_up_at() const noexcept {
  if (breaks_tie()) return tie_->deadline();
  if (patience() == nanoseconds{0}) return never;
  return patience() < never - started_ ? started_ + patience() : never;
}

// A wait that is shorter than a node time-out counts as one: it could not have an answer (G4).
time_point claim::contact_until() const noexcept {
  const time_point end = give_up_at();
  return end == never ? never : std::max(end, started_ + terms_->effective_timeout());
}

// Rather a last try at the end of the wait than to give up early; but none so short that a busy
// machine would make a held lock look like nodes that do not answer.
time_point claim::last_start() const noexcept {
  const time_point end = give_up_at();
  if (end == never) return never;
  return end - std::min({terms_->effective_timeout(), last_attempt_max, patience() / 10});
}

// Not before a quorum has answered the releases of the last one. [Asked only then, they would
// answer too late: an attempt that fails once fails for ever, where a round trip takes half a
// time-out.]
time_point claim::attempt_at() const noexcept {
  if (tries_another_slot()) return retry_at_;
  if (tie_ && tie_->is_counting()) return tie_->counts_until();
  const node_set able = reach_.up - reach_.guarded;
  std::size_t free = 0;
  for (const node_id n : able) free += is_busy(n, verb::acquire) ? 0 : 1;
  if (free >= terms_->quorum || able.size() < terms_->quorum) return retry_at_;
  return std::max(retry_at_, std::min(releases_answered_by(), last_start()));
}

bool claim::wants(const command& c, time_point now) const noexcept {
  switch (c.what) {
    case verb::acquire:
      // In the last quarter the answer would come too late, and the release only cost the node
      // time.
      return is_round(round_kind::acquire) && c.round == round_.id &&
             now < round_.deadline - (round_.deadline - round_.start) / 4 &&
             !reach_.guarded.contains(c.node);
    case verb::raise:
      return is_numbered() && c.round == round_.id &&
             now < (state_ == state::held ? signal_at() : round_.deadline);
    case verb::renew:
      return is_round(round_kind::renew) && c.round == round_.id &&
             now < (state_ == state::adopting ? round_.deadline : signal_at());
    case verb::refill:
      if (c.again && !may_repeat_refill(c.node)) return false;
      return state_ == state::held && c.round == refill_round_ && !expiring_ && now < signal_at();
    case verb::release:
      return c.queue == queueing::drop || keys_.owed(c.node).owes(c.attempt) ||
             (owes_nothing_ && now < round_.deadline);
    case verb::join:
      return state_ == state::pausing && others_.is_listed(c.node);
    case verb::leave:
      return true;
  }
  return false;
}

time_point claim::wake() const noexcept {
  time_point at = never;
  switch (state_) {
    case state::idle:
    case state::ended:
      break;
    case state::queued:
      at = std::min(give_up_at(), retry_at_);
      break;
    case state::contacting:
      at = std::min(waits_until_, contact_until());
      break;
    case state::pausing:
      at = is_between_tries() ? others_.wake(attempt_at(), may_queue(), round_.deadline)
                              : attempt_at();
      break;
    case state::lost:
      at = waits_until_;
      break;
    case state::acquiring:
    case state::adopting:
    case state::releasing:
      at = round_.deadline;
      break;
    case state::held:
      at = expiring_ ? valid_until_ : signal_at();
      if (!expiring_) at = std::min(at, is_round(round_kind::renew) ? round_.deadline : renew_at_);
      if (!refills_to_repeat().empty()) at = std::min(at, refills_.due_at());
      if (!expiring_ && is_disowned()) at = {};  // at once: it had something else to tell
      break;
  }
  return std::min(at, keys_.wake());
}

void claim::on_written(const command& c, time_point now) noexcept {
  if (c.what == verb::release || c.what == verb::join || c.what == verb::leave) return;
  keys_.on_written(c, gone_by(now, c.ttl));
}

ballot claim::votes() const noexcept {
  // An attempt under way says less than one that was decided.
  if (state_ == state::acquiring && earlier_.result() != verdict::pending) return earlier_;
  ballot b = round_.votes;
  // Who has not answered a renewal in time is told as timed out, though it may still answer.
  if (told_late_) {
    for (const node_id n : b.pending()) b.cast(n, vote::fault, answer::timed_out);
  }
  return b;
}

std::size_t claim::nodes_held() const noexcept {
  return state_ == state::held ? keys_.confirmed_until(valid_until_) : 0;
}

void claim::on_call(const summons& c, time_point now, outbox& out) noexcept {
  if (state_ != state::acquiring && state_ != state::pausing) return;
  if (slots_) slots_->on_named(c.free_slot);
  others_.on_call(c, is_between_tries(), scene(now, out), pause_left());
  advance(now, out);
}

bool claim::may_queue() const noexcept {
  return terms_->fair && patience() > nanoseconds{0} && reach_.lead.has_value();
}

standing::scene claim::scene(time_point now, outbox& out) noexcept {
  return {.nodes = reach_,
          .quorum = terms_->quorum,
          .is_fair = terms_->fair,
          .may_queue = may_queue(),
          .mode = terms_->mode,
          .attempt = attempt_,
          .now = now,
          .random = random_,
          .out = out};
}

standing::pause claim::pause_left() noexcept {
  return {.until = retry_at_,
          .latest = last_start(),
          .node_timeout = terms_->effective_timeout(),
          .has_limit = is_limited(),
          .votes_were_split = attempt_ > 0 && !earlier_.yes().empty(),
          .answered_by = round_.deadline};
}

}  // namespace redlock::core
