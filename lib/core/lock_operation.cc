// The transitions of the state machine in lock_operation.h.

#include "core/lock_operation.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/safety/outcome.h"

namespace redlock::core {

// ---- Inputs, and the passing of time ----

namespace {

// How much of a wait its last ordinary attempt gets, at most.
constexpr nanoseconds last_attempt_max = milliseconds{10};
// Further attempts start this long before the end of a wait, for a lock that is freed late.
constexpr std::array closing_attempts{milliseconds{3}, milliseconds{1}};

}  // namespace

nanoseconds lock_config::effective_timeout() const noexcept {
  return std::min<nanoseconds>(node_timeout, nanoseconds{ttl} / 2);
}

lock_operation::lock_operation(const lock_config& t, const operation_id& who,
                               const node_view& nodes)
    : config_(&t),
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

void lock_operation::acquire(time_point now, outbox& out) noexcept {
  check(state_ == state::idle);
  started_ = now;
  contact(now, out);
}

void lock_operation::queue(time_point now, outbox& out) noexcept {
  check(state_ == state::idle);
  state_ = state::queued;
  started_ = now;
  why_ = errc::held_by_other;
  retry_at_ = never;
  is_behind_ = true;
  skip_attempt(now, out);
}

void lock_operation::attempt_early(early_attempt how, time_point now, outbox& out) noexcept {
  check((state_ == state::idle || state_ == state::queued) && patience() > nanoseconds{0});
  if (state_ == state::idle) started_ = now;
  if (now >= give_up_at()) return give_up(why_, now, out);
  is_behind_ = true;
  early_ = how;
  contact(now, out);
}

// If it was admitted meanwhile, its ordinary attempt follows at once.
void lock_operation::end_early_attempt(time_point now, outbox& out) noexcept {
  early_ = early_attempt::none;
  if (!is_behind_ && has_attempts_left() && now < give_up_at()) {
    retry_at_ = now + nanoseconds{1};  // one input opens one round at most
    return;
  }
  state_ = state::queued;
  retry_at_ = never;
  if (!is_behind_ || now >= give_up_at()) return give_up(why_, now, out);
  if (is_limited()) pause(now, out);
}

// Behind others it asks nobody. What limits its attempts is used up all the same, as fast as it
// would have asked: who is to give up in the end must not wait for ever.
void lock_operation::skip_attempt(time_point now, outbox& out) noexcept {
  if (is_limited()) ++tries_;
  if (is_limited() || patience() == nanoseconds{0}) pause(now, out);
}

bool lock_operation::is_limited() const noexcept {
  return config_->max_attempts != 0 || config_->retry.policy == retry_policy::spin;
}

void lock_operation::admit(time_point not_before, time_point now, outbox& out) noexcept {
  check(is_behind_);
  is_behind_ = false;
  if (state_ == state::contacting) early_ = early_attempt::none;
  if (state_ != state::queued) return advance(now, out);
  if (attempt_ > 0 && now >= give_up_at()) return give_up(why_, now, out);
  retry_at_ = std::min(not_before, last_start());
  if (retry_at_ <= now) {
    contact(now, out);
    return;
  }
  state_ = state::pausing;
  advance(now, out);
}

void lock_operation::contact(time_point now, outbox& out) noexcept {
  state_ = state::contacting;
  waits_until_ = now + config_->connect_timeout;
  advance(now, out);
}

void lock_operation::cancel(time_point now, outbox& out) noexcept {
  switch (state_) {
    case state::acquiring:
      round_.close();
      release_touched(out, !others_.is_called());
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

void lock_operation::renew(time_point now, outbox& out, std::uint64_t fence) noexcept {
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
    if (out.told() != event::none) return;
    why_ = errc::too_slow;
    out.tell(event::renew_failed);
  } else if (!is_round(round_kind::renew) || (told_late_ && may_renew_without_the_silent())) {
    restart_renewal(now, out);
  } else if (std::exchange(told_late_, false)) {
    round_.deadline = now + config_->effective_timeout();  // by then whoever asks is told
  }
}

void lock_operation::set_config(const lock_config& t, time_point now) noexcept {
  check(state_ == state::held && t.ttl == config_->ttl);
  config_ = &t;
  hold_end_ = t.max_hold > nanoseconds{0} ? now + t.max_hold : never;
  const time_point retry_at = std::exchange(renew_at_, never);
  schedule_renewal();
  const bool has_failed = round_.id != success_round();  // N3
  if (has_failed && renew_at_ != never) renew_at_ = std::min(renew_at_, retry_at);
}

void lock_operation::release(time_point now, outbox& out) noexcept {
  check(state_ == state::held || state_ == state::lost);
  if (state_ == state::lost) {
    stop_signalled(out);
    return;
  }
  state_ = state::releasing;
  open_release(now, out);
}

void lock_operation::holder_saw_expiry(time_point now, outbox& out) noexcept {
  if (state_ == state::held) lose(now, out);
  resend_releases(now, out);
}

void lock_operation::stop_signalled(outbox& out) noexcept {
  if (state_ != state::lost) return;
  state_ = state::ended;
  release_touched(out);
}

void lock_operation::on_timer(time_point now, outbox& out) noexcept {
  advance(now, out);
  resend_releases(now, out);
  refill(now, out);  // a node that see() has shown to be back
}

// What follows from the time alone, and from the votes so far.
void lock_operation::advance(time_point now, outbox& out) noexcept {
  if (state_ == state::ended) return;
  if (state_ == state::lost && now >= waits_until_) stop_signalled(out);
  if (state_ == state::queued && now >= give_up_at()) give_up(why_, now, out);
  if (state_ == state::queued && now >= retry_at_) skip_attempt(now, out);
  if (state_ == state::contacting && attempt_ > 0 && now >= give_up_at()) give_up(why_, now, out);
  if (state_ == state::contacting && contact_is_over(now)) begin(now, out);
  if (state_ == state::contacting && now >= contact_until()) give_up(errc::no_quorum, now, out);
  if (tie_ && tie_->is_counting()) settle_tie(now, out);
  if (state_ == state::pausing && now >= give_up_at()) give_up(why_, now, out);  // woken too late
  if (state_ == state::pausing && now >= attempt_at()) open_attempt(now, out);
  if (is_between_tries()) others_.join_when_due(scene(now, out), pause_left(now));

  if (is_round(round_kind::acquire) || state_ == state::adopting) void_guarded_votes();
  pass_over_absent();
  const bool open = round_.is_open() && state_ != state::held;
  if (is_numbered()) raise_those_behind(out);
  if (open && now >= round_.deadline) close_round_at_deadline();
  const bool settled = is_settled(now);
  if (settled && is_round(round_kind::acquire)) settle_acquire(now, out);
  if (settled && is_round(round_kind::release)) settle_release(now, out);
  if (settled && state_ == state::adopting) settle_adoption(now, out);
  if (state_ == state::held) advance_held(now, out);
  if (lead_changed_) {
    lead_changed_ = false;
    others_.on_lead_changed(is_between_tries(), scene(now, out), pause_left(now));
  }
}

void lock_operation::advance_held(time_point now, outbox& out) noexcept {
  const bool is_lost = !expiring_ && is_disowned() && out.told() == event::none;
  if (now >= valid_until_ || is_lost) {
    lose(now, out);
    return;
  }
  if (!expiring_ && now >= signal_at()) {
    expiring_ = true;
    round_.close();  // what it may still bring is too late (rule N5)
    out.tell(event::expiring);
  }
  if (expiring_) return;
  if (is_round(round_kind::renew)) {
    const bool settled = is_settled(now);
    if (out.told() != event::none) {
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

void lock_operation::begin(time_point now, outbox& out) noexcept {
  switch (entry_) {
    case entry::acquire:
      // W5: behind those who wait
      if (!is_early() && others_.knows_others() && may_queue() && now < last_start()) {
        state_ = state::pausing;
        why_ = errc::held_by_other;
        retry_at_ = last_start();
        others_.join(scene(now, out), pause_left(now));
      } else if (config_->first_pause > nanoseconds{0}) {
        state_ = state::pausing;
        why_ = errc::held_by_other;
        retry_at_ = now + config_->first_pause;
      } else {
        open_attempt(now, out);
      }
      break;
    case entry::adopt:
      open_adoption(now, out);
      break;
    case entry::release_by_token:
      state_ = state::releasing;
      open_release(now, out);
      break;
  }
}

void lock_operation::give_up(errc why, time_point now, outbox& out) noexcept {
  state_ = state::ended;
  round_.close();
  why_ = why;
  tie_.reset();
  // The flags go first, so that leaving wakes those that they kept out.
  for (const node_id n : flagged_& reach_.up) send_release(n, queueing::drop, false, out);
  others_.on_given_up(scene(now, out));
  out.tell(event::gave_up);
}

// The releases wait for stop_signalled(), so that the owner is told before anybody gets in (N5,
// R5).
void lock_operation::lose(time_point now, outbox& out) noexcept {
  state_ = state::lost;
  why_ = errc::lost;
  round_.close();
  waits_until_ = std::max(now, valid_until_) + config_->ttl + config_->drift(config_->ttl);
  out.tell(event::lost);
}

// First contact: nobody is asked before as many nodes as make a quorum can be.
bool lock_operation::contact_is_over(time_point now) const noexcept {
  const node_set able = entry_ == entry::release_by_token ? reach_.up : reach_.up - voteless();
  return able.size() >= config_->quorum || reach_.fresh.empty() || now >= waits_until_;
}

time_point lock_operation::give_up_at() const noexcept {
  if (breaks_tie()) return tie_->deadline();
  if (patience() == nanoseconds{0} || patience() >= never - started_) return never;
  const time_point end = started_ + patience();
  // A first attempt may overrun the wait (G4), and so may its repetition (G8).
  return repeats_attempt_ ? std::max(end, round_.deadline) : end;
}

// Before the first attempt, a wait that is shorter than a node time-out counts as one: it could not
// have an answer (G4).
time_point lock_operation::contact_until() const noexcept {
  const time_point end = give_up_at();
  return end == never || attempt_ > 0 ? end
                                      : std::max(end, started_ + config_->effective_timeout());
}

// Rather a last try at the end of the wait than to give up early; but none so short that a busy
// machine would make a held lock look like nodes that do not answer.
time_point lock_operation::last_start() const noexcept {
  const time_point end = give_up_at();
  if (end == never) return never;
  return end - std::min({config_->effective_timeout(), last_attempt_max, patience() / 10});
}

// When a pause that includes `now` ends at the latest: for one of the last attempts, or with the
// wait.
time_point lock_operation::pause_limit(time_point now) const noexcept {
  if (const time_point last = last_start(); now < last) return last;
  const time_point end = give_up_at();
  for (const milliseconds before : closing_attempts) {
    if (now < end - before) return end - before;
  }
  return end;
}

// Not before a quorum has answered the releases of the last one. [Asked only then, they would
// answer too late: an attempt that fails once fails for ever, where a round trip takes half a
// time-out.]
time_point lock_operation::attempt_at() const noexcept {
  if (continues_try()) return retry_at_;
  if (tie_ && tie_->is_counting()) return tie_->counts_until();
  const node_set able = reach_.up - reach_.guarded;
  std::size_t free = 0;
  for (const node_id n : able) free += is_busy(n, verb::acquire) ? 0 : 1;
  if (free >= config_->quorum || able.size() < config_->quorum) return retry_at_;
  return std::max(retry_at_, std::min(releases_answered_by(), last_start()));
}

bool lock_operation::wants(const command& c, time_point now) const noexcept {
  switch (c.what) {
    case verb::acquire:
      // In the last quarter the answer would come too late, and the release only cost the node
      // time.
      return is_round(round_kind::acquire) && c.round == round_.id && now < round_.last_quarter() &&
             !voteless().contains(c.node);
    case verb::raise:
      return is_numbered() && c.round == round_.id &&
             now < (state_ == state::held ? signal_at() : round_.deadline);
    case verb::renew:
      if (!is_round(round_kind::renew) || c.round != round_.id) return false;
      if (state_ != state::adopting) return now < signal_at();
      return now < round_.deadline && !voteless().contains(c.node);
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

time_point lock_operation::wake() const noexcept {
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

void lock_operation::on_written(const command& c, time_point now) noexcept {
  if (c.what == verb::release || c.what == verb::join || c.what == verb::leave) return;
  keys_.on_written(c, gone_by(now, c.ttl));
}

ballot lock_operation::votes() const noexcept {
  // An attempt under way says less than one that was decided.
  if (state_ == state::acquiring && earlier_.result() != verdict::pending) return earlier_;
  ballot b = round_.votes;
  // Who has not answered a renewal in time is told as timed out, though it may still answer.
  if (told_late_) {
    for (const node_id n : b.pending()) b.cast(n, vote::fault, answer::timed_out);
  }
  return b;
}

std::size_t lock_operation::nodes_held() const noexcept {
  return state_ == state::held ? keys_.confirmed_until(valid_until_) : 0;
}

void lock_operation::on_wakeup(const wakeup& c, time_point now, outbox& out) noexcept {
  if (is_early() || (state_ != state::acquiring && state_ != state::pausing)) return;
  if (slots_) slots_->on_named(c.free_slot);
  others_.on_wakeup(c, is_between_tries(), scene(now, out), pause_left(now));
  advance(now, out);
}

void lock_operation::on_prompt(time_point now, outbox& out) noexcept {
  if (state_ == state::pausing) others_.on_prompt();
  on_timer(now, out);
}

bool lock_operation::may_queue() const noexcept {
  return config_->fair && patience() > nanoseconds{0} && reach_.lead.has_value();
}

queue_position::scene lock_operation::scene(time_point now, outbox& out) noexcept {
  return {.nodes = reach_,
          .quorum = config_->quorum,
          .is_fair = config_->fair,
          .may_queue = may_queue(),
          .mode = config_->mode,
          .attempt = attempt_,
          .now = now,
          .random = random_,
          .out = out};
}

queue_position::pause lock_operation::pause_left(time_point now) noexcept {
  return {.until = retry_at_,
          .latest = pause_limit(now),
          .node_timeout = config_->effective_timeout(),
          .has_limit = is_limited(),
          .votes_were_split = attempt_ > 0 && !earlier_.yes().empty(),
          .answered_by = round_.deadline,
          .attempted_at = round_.start,
          .has_flag = !flagged_.empty(),
          .was_outvoted = earlier_.no().size() > config_->nodes - config_->quorum};
}

// ---- Nodes that connect, disconnect, or step their clocks ----

void lock_operation::on_nodes_changed(const node_view& nodes, time_point now,
                                      outbox& out) noexcept {
  if (std::exchange(reach_.lead, nodes.lead) != nodes.lead) lead_changed_ = true;
  see(nodes);
  if (!may_reach_quorum()) {
    starved_ = true;
  } else if (std::exchange(starved_, false)) {
    on_nodes_back(now);
  }
  resend_releases(now, out);
  advance(now, out);
  refill(now, out);  // a node that the last success missed, for want of a connection (N2)
}

void lock_operation::see(const node_view& nodes) noexcept {
  keys_.on_up(nodes.up - reach_.up);  // who is back
  const std::optional<node_id> lead = reach_.lead;
  reach_ = nodes;
  reach_.lead = lead;
  // Among many waiters, this one may get a reply or a timer before it is told of the next lead.
  if (lead && !reachable(*lead)) {
    reach_.lead.reset();
    lead_changed_ = true;
  }
  for (const node_id n : reach_.duplicate) keys_.doubt(n);  // it counts under another (D1)
}

lock_operation::interest lock_operation::listens_for() const noexcept {
  const bool waits = state_ == state::queued || state_ == state::contacting ||
                     state_ == state::acquiring || state_ == state::adopting ||
                     state_ == state::pausing;
  if (waits) return interest::nodes_and_lead;
  // A node that is up is asked when it answers, or by the clock.
  const node_set missed =
      state_ == state::held ? keys_.owing() | keys_.refill_due() : keys_.owing();
  const bool misses_some = !(missed - reach_.up).empty();
  const bool lacks_nodes = state_ == state::held && (starved_ || !refills_.missing().empty());
  return misses_some || lacks_nodes ? interest::nodes : interest::none;
}

void lock_operation::on_reconnected(node_id n) noexcept {
  if (state_ == state::held) refills_.on_reconnected(n);
}

// Soon, whatever the pause was; but not all operations at the same moment.
void lock_operation::on_nodes_back(time_point now) noexcept {
  if (state_ == state::pausing) {
    retry_at_ = std::min(retry_at_, now + soon(random_()));
  } else if (state_ == state::held && config_->renew_every > nanoseconds{0} && !expiring_) {
    const nanoseconds span = std::max<nanoseconds>((signal_at() - now) / 8, milliseconds{1});
    const time_point at = now + between(nanoseconds{1}, span, random_());
    if (!round_.is_open()) renew_at_ = std::min(renew_at_, at);
    if (told_late_) round_.deadline = std::min(round_.deadline, at);
  }
}

void lock_operation::on_clock_step(node_id n, time_point now, outbox& out) noexcept {
  check(n < config_->nodes);
  if (state_ != state::releasing && state_ != state::ended) {  // "deleted" is final
    round_.votes.retract(n, answer::guarded);
    keys_.doubt(n);
    if (state_ == state::held && nodes_held() < config_->quorum) lose(now, out);
  }
  on_timer(now, out);
}

// The nodes that have no vote on a grant (D3, D4, T3). A new process finds every unverified node
// guarded, and could never adopt there.
node_set lock_operation::voteless() const noexcept {
  return entry_ == entry::adopt ? reach_.guarded - reach_.unverified : reach_.guarded;
}

// No vote of theirs counts, neither one already given nor one on its way.
void lock_operation::void_guarded_votes() noexcept {
  for (const node_id n : voteless()) {
    round_.votes.retract(n, answer::guarded);
    round_.votes.cast(n, vote::fault, answer::guarded);
  }
}

// Whether an attempt could be granted, or a renewal confirmed.
bool lock_operation::may_reach_quorum() const noexcept {
  const node_set able = state_ == state::held ? reach_.up : reach_.up - reach_.guarded;
  return able.size() >= config_->quorum;
}

// ---- Tokens that come from another operation, or go to one ----

void lock_operation::adopt(attempt_id k, time_point now, outbox& out) noexcept {
  enter(entry::adopt, k, now, out);
}

void lock_operation::release_by_token(attempt_id k, time_point now, outbox& out) noexcept {
  enter(entry::release_by_token, k, now, out);
}

void lock_operation::release_by_value(time_point now, outbox& out) noexcept {
  owes_nothing_ = true;
  enter(entry::release_by_token, 1, now, out);
}

void lock_operation::enter(entry how, attempt_id k, time_point now, outbox& out) noexcept {
  check(state_ == state::idle && k > 0);
  entry_ = how;
  attempt_ = k;
  if (how == entry::release_by_token) expect_keys_everywhere(now);
  started_ = now;
  contact(now, out);
}

// Nothing is sent, and nothing owed: whoever has the token now counts on the keys. Also when the
// operation has found itself lost meanwhile: it may have been adopted already.
void lock_operation::detach() noexcept {
  check(state_ == state::held || state_ == state::lost);
  state_ = state::ended;
  round_.close();
  why_ = errc::not_held;
  keys_.let_go();
}

void lock_operation::open_adoption(time_point now, outbox& out) noexcept {
  state_ = state::adopting;
  open_round(round_kind::renew, config_->ttl, now);
  ask_all(verb::renew, out);
}

void lock_operation::settle_adoption(time_point now, outbox& out) noexcept {
  if (round_.votes.result() == verdict::won && is_overdue(now)) {
    was_overdue_ = true;
    const time_point deadline = round_.deadline;
    open_adoption(now, out);
    round_.deadline = deadline;
    if (!is_settled(now)) return;
  }
  if (round_.votes.result() == verdict::lost) {
    const errc why = why_not_renewed();
    const bool ran_out = was_overdue_ && why == errc::no_quorum && now >= round_.deadline;
    give_up(ran_out ? errc::too_slow : why, now, out);
    return;
  }
  was_overdue_ = false;
  const time_point valid_until = confirmed_by(round_.start, round_.ttl);
  if (!leaves_enough(valid_until, now)) {
    give_up(errc::too_slow, now, out);
    return;
  }
  expect_keys_everywhere(now);
  hold(valid_until, now, out);
}

// The handle before may have set the key on any node, for as long as any client may.
void lock_operation::expect_keys_everywhere(time_point now) noexcept {
  keys_.expect_everywhere(gone_by(now, std::max(config_->ttl, config_->max_ttl)));
}

// ---- Rounds ----

namespace {

// A flag lasts twice as long (E3).
constexpr nanoseconds flag_renewal = milliseconds{250};

}  // namespace

void lock_operation::open_attempt(time_point now, outbox& out) noexcept {
  time_point end = give_up_at();
  // One try has one timeout (E7, G8), unless the process stood still beyond it.
  if (continues_try() && now < round_.deadline) end = std::min(end, round_.deadline);
  if (!continues_try()) ++tries_;
  if (tie_) tie_->on_attempt(tries_another_slot(), now);
  state_ = state::acquiring;
  others_.on_attempt();
  ++attempt_;  // a token of its own for every attempt (T1)
  keys_.begin();
  if (fence_) fence_->begin();
  if (slots_) slots_->begin();
  key_left_ = nanoseconds{0};
  would_deadlock_ = false;
  open_round(round_kind::acquire, config_->ttl, now);
  if (attempt_ > 1) round_.deadline = std::min(round_.deadline, end);  // G4
  ask_all(verb::acquire, out);
}

// Abandons the open round, if any. Nodes that missed the last success get the key first (N2).
void lock_operation::restart_renewal(time_point now, outbox& out) noexcept {
  round_.close();
  refill(now, out);
  open_renewal(now, out);
}

void lock_operation::open_renewal(time_point now, outbox& out) noexcept {
  milliseconds ttl = config_->ttl;
  if (hold_end_ != never) {
    const auto left = std::chrono::floor<milliseconds>(hold_end_ - now);
    ttl = std::clamp(left, milliseconds{1}, ttl);  // N7
  }
  open_round(round_kind::renew, ttl, now);
  if (raises_) fence_->ask_again();
  ask_all(verb::renew, out);
  if (!is_settled(now)) return;
  // No node to ask: failed already, to be told now or with the next input.
  if (out.told() == event::none) {
    settle_renewal(now, out);
  } else {
    round_.deadline = now + nanoseconds{1};
  }
}

// No quorum has answered in time. The round stays open: asking again would only add to the nodes'
// work. But if enough nodes owe no answer, a new round begins without the silent ones (N3).
void lock_operation::on_late_renewal(time_point now, outbox& out) noexcept {
  if (!std::exchange(told_late_, true)) {
    why_ = errc::no_quorum;
    out.tell(event::renew_failed);
  } else if (config_->renew_every > nanoseconds{0} && may_renew_without_the_silent()) {
    restart_renewal(now, out);
    return;
  }
  round_.deadline = renew_again_at(now);
}

// Whether enough nodes are up and owe no answer (N2).
bool lock_operation::may_renew_without_the_silent() const noexcept {
  return keys_.able_to_renew(reach_.up) >= config_->quorum;
}

// Within what remains: ever sooner, but never in a busy loop.
time_point lock_operation::renew_again_at(time_point now) const noexcept {
  return now + std::max<nanoseconds>((signal_at() - now) / 4, milliseconds{1});
}

void lock_operation::open_release(time_point now, outbox& out) noexcept {
  open_round(round_kind::release, milliseconds{0}, now);
  others_.on_release(entry_ != entry::release_by_token, success_start_, scene(now, out));
  for (const node_id n : node_set::first(config_->nodes)) {
    if (!reachable(n)) round_.votes.cast(n, vote::fault, absence(n));
    // Also where nothing was set, for its answer's sake.
    keys_.key_may_stand(n, round_.deadline);
    if (reachable(n) || keys_.touched().contains(n)) owe_release(n, others_.of_release(n), out);
  }
  keys_.let_go();
  if (round_.votes.result() != verdict::pending) settle_release(now, out);
}

void lock_operation::open_round(round_kind k, milliseconds ttl, time_point now) noexcept {
  round_ = {.votes = ballot(config_->nodes, config_->quorum),
            .what = k,
            .id = std::max(round_.id, refill_round_) + 1,
            .ttl = ttl,
            .start = now,
            .deadline = now + config_->effective_timeout()};
  told_late_ = false;
}

void lock_operation::ask_all(verb what, outbox& out) noexcept {
  for (const node_id n : node_set::first(config_->nodes)) {
    if (!reachable(n)) round_.votes.cast(n, vote::fault, absence(n));
  }
  if (state_ != state::held) void_guarded_votes();
  if (round_.votes.result() != verdict::pending && !may_prove_loss()) return;  // no answer matters
  command c = command_for(0, what);
  for (const node_id n : round_.votes.pending()) {
    c.node = n;
    ask(c, out);
  }
}

// A node that still owes an answer is asked once it has given it. [Else what a stopped node has to
// do would grow with every attempt.]
void lock_operation::ask(const command& c, outbox& out) noexcept {
  if (is_busy(c.node, c.what)) {
    round_.unasked.insert(c.node);
  } else {
    out.send(c);
    keys_.on_sent(c.node);
  }
}

void lock_operation::ask_when_free(node_id n, outbox& out) noexcept {
  const verb what = is_round(round_kind::acquire) ? verb::acquire : verb::renew;
  if (!round_.is_open() || !round_.unasked.contains(n) || is_busy(n, what)) return;
  round_.unasked.erase(n);
  if (round_.votes.pending().contains(n)) emit(n, what, out);  // else it has lost its vote (D3, D4)
}

// Those that are gone before they could be asked.
void lock_operation::pass_over_absent() noexcept {
  for (const node_id n : round_.unasked) {
    if (reachable(n)) continue;
    round_.unasked.erase(n);
    round_.votes.cast(n, vote::fault, absence(n));
  }
}

void lock_operation::emit(node_id n, verb what, outbox& out) noexcept {
  out.send(command_for(n, what));
  keys_.on_sent(n);
}

command lock_operation::command_for(node_id n, verb what) const noexcept {
  const round_id round = what == verb::refill ? refill_round_ : round_.id;
  const bool takes = what == verb::acquire || what == verb::refill;
  return {.node = n,
          .what = what,
          .queue = takes && others_.is_called() ? queueing::handed : queueing::none,
          .mode = config_->mode,
          .attempt = attempt_,
          .round = round,
          .fenced = config_->fenced,
          .options = takes ? options_to_take(what) : command_options{},
          .slot = slots_ ? slots_->chosen() : slot_id{0},
          .ttl = round_.ttl,
          .fence = what == verb::acquire ? 0 : fence()};
}

// E3: an operation that has its turn, or holds the lock, ignores flags. One that waits sets its
// own.
command_options lock_operation::options_to_take(verb what) const noexcept {
  const bool is_refill = what == verb::refill;
  const bool passes_flags = others_.has_turn() || early_ == early_attempt::woken_reader;
  const bool waits = !is_refill && !is_early() && patience() > nanoseconds{0};
  return {.sets_flag = waits,
          .ignores_flags = !is_writer(config_->mode) && (is_refill || passes_flags),
          .has_turn = others_.has_turn(),
          .flags_for_next = !is_refill && others_.is_other_mode_next(),
          .reenters_only = !is_refill && early_ == early_attempt::reentry,
          .is_unqueued = waits && !may_queue()};
}

// All nodes past the deadline are counted together, so that none of them decides alone why.
void lock_operation::close_round_at_deadline() noexcept {
  for (const node_id n : round_.votes.pending()) {
    // Its acquire still waits to be written, not for an answer.
    const bool waits =
        is_round(round_kind::acquire) && !(keys_.touched() | round_.unasked).contains(n);
    const bool unsent = waits || reach_.fresh.contains(n);
    round_.votes.cast(n, vote::fault, unsent ? answer::unsent : answer::timed_out);
  }
  for (const node_id n : round_.votes.yes() - acks()) {
    round_.votes.retract(n, answer::timed_out);
  }
}

// Whether the round is to give a number, or a greater one (F2, S3).
bool lock_operation::is_numbered() const noexcept {
  return fence_ && (is_round(round_kind::acquire) || (raises_ && is_round(round_kind::renew)));
}

// The nodes that said yes and, if the round assigns a fence, have accepted it.
node_set lock_operation::acks() const noexcept {
  const node_set yes = round_.votes.yes();
  return is_numbered() ? yes & fence_->agreed() : yes;
}

// A release that may have called somebody waits for the answer (W3), and a grant with a number
// until a quorum has accepted it (F2). A failed renewal waits for the replies that decide its
// reason (N3).
bool lock_operation::is_settled(time_point now) const noexcept {
  if (!round_.is_open() || round_.votes.result() == verdict::pending) return false;
  if (round_.votes.result() == verdict::lost) {
    return told_late_ || now >= round_.deadline || !may_prove_loss();
  }
  if (is_numbered()) return acks().size() >= config_->quorum;
  const std::optional<node_id> caller = others_.caller();
  return !is_round(round_kind::release) || !caller || !round_.votes.pending().contains(*caller);
}

void lock_operation::settle_acquire(time_point now, outbox& out) noexcept {
  if (round_.votes.result() != verdict::won) {
    errc why = reason(round_.votes);
    const bool cut_short = round_.deadline < round_.start + config_->effective_timeout();
    if (why == errc::no_quorum && cut_short && now >= round_.last_quarter() && attempt_ > 1) {
      // The end of the wait, or of the try, left the nodes too little time: the attempt before says
      // more.
      why = why_;
      round_.votes = earlier_;
    }
    fail_attempt(why, now, out);
    return;
  }
  const time_point valid_until = confirmed_by(round_.start, round_.ttl);
  was_overdue_ = is_overdue(now);
  if (leaves_enough(valid_until, now) && !was_overdue_) {
    hold(valid_until, now, out);
  } else {
    fail_attempt(errc::too_slow, now, out);
  }
}

// G8: a node may have forgotten its vote by now, and count for a rival's renewal.
bool lock_operation::is_overdue(time_point now) const noexcept {
  return now - round_.start > config_->attempt_limit;
}

// G3
bool lock_operation::leaves_enough(time_point until, time_point now) const noexcept {
  return until - now > config_->least_validity();
}

void lock_operation::hold(time_point until, time_point now, outbox& out) noexcept {
  state_ = state::held;
  valid_until_ = until;
  tie_.reset();
  if (config_->max_hold > nanoseconds{0}) hold_end_ = round_.start + config_->max_hold;
  others_.on_granted(scene(now, out));
  out.tell(event::acquired);
  succeed(now, out);
}

void lock_operation::settle_renewal(time_point now, outbox& out) noexcept {
  if (round_.votes.result() == verdict::won) {
    // Never sooner: the script does not shorten either, and commands may be executed out of order.
    valid_until_ = std::max(valid_until_, confirmed_by(round_.start, round_.ttl));
    out.tell(event::renewed);
    succeed(now, out);
    return;
  }
  round_.close();
  why_ = why_not_renewed();
  renew_at_ = config_->renew_every > nanoseconds{0} ? renew_again_at(now) : never;
  starved_ = !may_reach_quorum();
  if (!told_late_) out.tell(event::renew_failed);
  refill(now, out);  // whoever came up meanwhile and missed the last success
}

// So many do not have our key that no quorum can (N3).
bool lock_operation::is_disowned() const noexcept {
  return keys_.disowned_by().size() > config_->nodes - config_->quorum;
}

// Whether the replies that a renewal or adoption still lacks could show that.
bool lock_operation::may_prove_loss() const noexcept {
  const node_set may_lack_key = keys_.disowned_by() | round_.votes.pending();
  return is_round(round_kind::renew) && !is_disowned() &&
         may_lack_key.size() > config_->nodes - config_->quorum;
}

errc lock_operation::why_not_renewed() const noexcept {
  if (is_disowned()) return errc::lost;
  const errc why = reason(round_.votes);
  return why == errc::held_by_other ? errc::no_quorum : why;
}

void lock_operation::settle_release(time_point now, outbox& out) noexcept {
  round_.close();
  state_ = state::ended;
  why_ = errc::no_quorum;
  for (const node_id n :
       others_.on_release_settled(round_.votes.yes() | round_.votes.pending(), scene(now, out))) {
    send_release(n, queueing::drop, false, out);
  }
  out.tell(round_.votes.result() == verdict::won ? event::released : event::unconfirmed);
}

void lock_operation::fail_attempt(errc why, time_point now, outbox& out) noexcept {
  round_.close();
  release_touched(out,
                  is_early() || patience() == nanoseconds{0});  // at once, before any pause (R1)
  waits_until_ = now + config_->effective_timeout();            // see releases_answered_by()
  if (would_deadlock_ && why == errc::held_by_other) why = errc::would_deadlock;
  why_ = why;
  earlier_ = round_.votes;
  if (why == errc::bad_configuration || why == errc::would_deadlock) {
    give_up(why, now, out);
    return;
  }
  state_ = state::pausing;
  if (is_early()) return end_early_attempt(now, out);
  repeats_attempt_ = why == errc::too_slow && was_overdue_ && now < round_.deadline;
  const bool has_time = now < std::min(round_.deadline, give_up_at());
  if (repeats_attempt_ || (slots_ && has_time && why == errc::held_by_other &&
                           slots_->choose_another(earlier_, random_()))) {
    retry_at_ = now + nanoseconds{1};  // one input opens one round at most
    others_.keep_turn(scene(now, out));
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
bool lock_operation::may_break_tie(nanoseconds round_trip) const noexcept {
  if (!has_attempts_left() || (may_queue() && others_.knows_others())) return false;
  return needs_tie_break(patience(), round_trip, config_->effective_timeout());
}

void lock_operation::settle_tie(time_point now, outbox& out) noexcept {
  const bool expects_votes = keys_.is_any_busy() && now < tie_->counts_until();
  if (expects_votes && !tie_->is_refusal_final()) return;
  if (const std::optional<time_point> retry = tie_->decide(now)) {
    retry_at_ = *retry;
  } else {
    wait_or_give_up(now, out);
  }
}

void lock_operation::wait_or_give_up(time_point now, outbox& out) noexcept {
  tie_.reset();
  pause(now, out);
  if (state_ == state::pausing) others_.on_attempt_lost(why_, scene(now, out), pause_left(now));
}

bool lock_operation::has_attempts_left() const noexcept {
  return (config_->max_attempts == 0 || tries_ < config_->max_attempts) &&
         attempt_ < std::numeric_limits<attempt_id>::max();
}

// Until the next attempt, if there is to be one.
void lock_operation::pause(time_point now, outbox& out) noexcept {
  starved_ = !may_reach_quorum();
  std::optional<nanoseconds> span;
  if (has_attempts_left() && patience() > nanoseconds{0}) {
    span = pacing_.next(config_->retry,
                        {.attempts = tries_,
                         .waited = now - started_,
                         .key_left = key_left_,
                         .usual_hold = config_->usual_hold},
                        random_());
  }
  if (span && !flagged_.empty()) span = std::min(*span, flag_renewal);
  if (!span || now >= give_up_at()) return give_up(why_, now, out);
  retry_at_ = std::min(now + *span, pause_limit(now));
}

void lock_operation::succeed(time_point now, outbox& out) noexcept {
  const node_set missed = node_set::first(config_->nodes) - acks();
  round_.close();
  told_late_ = starved_ = raises_ = false;
  for (const node_id n : round_.votes.yes())
    keys_.confirm(n, confirmed_by(round_.start, round_.ttl));
  success_start_ = round_.start;
  refill_round_ = round_.id + 1;
  renew_at_ = never;
  if (round_.ttl == config_->ttl)
    schedule_renewal();  // else that was the last that max_hold allows
  refills_ = {};
  keys_.owe_refills(missed);
  refill(now, out);
}

// From the confirmed start, so that lateness does not add up; a little earlier, so that leases
// taken together do not renew together (N6). But those of a moment share their writes.
void lock_operation::schedule_renewal() noexcept {
  if (config_->renew_every == nanoseconds{0}) return;
  const auto spread = static_cast<std::uint64_t>(config_->renew_every.count() / 10 + 1);
  const nanoseconds early{static_cast<std::int64_t>(random_() % spread)};
  const nanoseconds moment = config_->renew_every / 1024 + nanoseconds{1};
  renew_at_ = success_start_ + config_->renew_every - early;
  renew_at_ -= renew_at_.time_since_epoch() % moment;
}

time_point lock_operation::confirmed_by(time_point start, milliseconds ttl) const noexcept {
  return start + ttl - config_->drift(ttl);
}

// When the key of a command must have expired: the node may take a time-out to execute it.
time_point lock_operation::gone_by(time_point written_by, milliseconds ttl) const noexcept {
  return written_by + config_->effective_timeout() + ttl + config_->drift(ttl);
}

// Why a node is not asked at all.
answer lock_operation::absence(node_id n) const noexcept {
  if (reach_.guarded.contains(n)) return answer::guarded;
  if (reach_.duplicate.contains(n)) return answer::duplicate;
  if (reach_.replica.contains(n)) return answer::replica;
  if (reach_.denied.contains(n)) return answer::denied;
  return reach_.up.contains(n) ? answer::unsent : answer::unreachable;  // it has too much to do
}

bool lock_operation::is_busy(node_id n, verb what) const noexcept {
  return keys_.is_busy(n) || (what == verb::acquire && keys_.owed(n).is_asked());  // R4
}

bool lock_operation::reachable(node_id n) const noexcept {
  return reach_.up.contains(n) || reach_.fresh.contains(n);
}

// ---- Replies, refills and pending releases ----

void lock_operation::on_reply(const reply& r, time_point now, outbox& out) noexcept {
  check(r.to.node < config_->nodes);
  if (r.answer != answer::yes || r.to.attempt != attempt_) return take_reply(r, now, out);
  if (discounts(r)) {
    reply discounted = r;
    discounted.answer = answer::guarded;
    return take_reply(discounted, now, out);
  }
  if (is_trusted(r)) keys_.on_trusted(r.to.node);
  take_reply(r, now, out);
}

bool lock_operation::discounts(const reply& r) const noexcept {
  return r.to.what == verb::renew && r.answer == answer::yes && state_ == state::held &&
         start_of(r.to) && !is_trusted(r);
}

// N9: whether every attempt with a vote that the node has forgotten was over when this yes was
// requested. G8 limits how long such an attempt can still be granted.
bool lock_operation::is_trusted(const reply& yes) const noexcept {
  const node_id n = yes.to.node;
  if (yes.to.what == verb::acquire || state_ == state::adopting) return !voteless().contains(n);
  if (yes.to.what == verb::raise) return false;
  return start_of(yes.to) >= (keys_.is_kept(n) ? yes.guard.until_if_kept : yes.guard.until);
}

void lock_operation::take_reply(const reply& r, time_point now, outbox& out) noexcept {
  const bool paused = state_ == state::pausing;
  const bool is_in_time = state_ != state::held || now < signal_at();
  if (r.to.what == verb::renew && r.to.attempt == attempt_ && is_in_time) on_owner(r);
  if (r.to.what == verb::acquire && (tie_ || r.answer != answer::yes)) note_for_tie_break(r, now);
  advance(now, out);  // first what has run out meanwhile (C4)
  if (r.to.what == verb::release) {
    on_released(r, now);
  } else if (r.to.what == verb::join) {
    // One input opens one round at most.
    const time_point then = paused ? now : now + nanoseconds{1};
    if (slots_ && is_between_tries()) slots_->on_offered(r.free_slots, random_());
    others_.on_joined(r, is_between_tries(), scene(then, out), pause_left(now));
  } else if (r.to.what != verb::leave) {
    const node_id n = r.to.node;
    if (r.to.options.sets_flag && vote_of(r.answer) != vote::fault) {
      r.is_shared ? flagged_.insert(n) : flagged_.erase(n);
    }
    keys_.on_answered(n);
    if (r.answer == answer::unreachable) keys_.on_unsure(n, gone_by(now, r.to.ttl));
    if (r.answer == answer::yes) {
      keys_.on_key_set(r.to, now + r.to.ttl + config_->drift(r.to.ttl), now);
    }
    if (r.to.attempt == attempt_) {
      // Perhaps a renewal of another node's key, whose server it was (D1).
      if (r.answer == answer::unreachable) keys_.touch(n);
      if (r.to.what == verb::acquire && vote_of(r.answer) != vote::fault) {
        others_.on_vote(r, n == reach_.lead);
      }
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
void lock_operation::on_owner(const reply& r) noexcept {
  const vote says_ours = vote_of(r.answer);
  keys_.on_owner(r.to.node, says_ours);
  if (says_ours == vote::no && is_round(round_kind::renew) && r.to.round == round_.id) on_vote(r);
}

void lock_operation::on_vote(const reply& r) noexcept {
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
void lock_operation::note_for_tie_break(const reply& r, time_point now) noexcept {
  if (!tie_) {
    const bool is_first = attempt_ == 1 || (repeats_attempt_ && tries_ == 1);
    if (state_ != state::acquiring || !is_first || is_early()) return;
    const nanoseconds timeout = config_->effective_timeout();
    if (vote_of(r.answer) != vote::no || !may_break_tie(timeout)) return;
    tie_ = std::make_unique<tie_break>(holder_id_of(base_, attempt_), config_->quorum, timeout,
                                       round_.start);
    if (!round_.votes.yes().empty()) tie_->on_won_vote();
  }
  if (r.answer == answer::yes) tie_->on_won_vote();
  if (r.to.attempt == attempt_) tie_->on_vote(r, now);
}

// Once a quorum has the key, sends the greatest fence to the nodes that gave a lower one (F2).
void lock_operation::raise_those_behind(outbox& out) noexcept {
  if (round_.votes.result() != verdict::won) return;
  const node_set able = round_.votes.yes() & (reach_.up | reach_.fresh);
  for (const node_id n : fence_->take_behind(able)) emit(n, verb::raise, out);
}

// A reply after its round was decided. It changes neither the outcome nor the validity (N1). A yes
// shows that the node has the key, so that it needs no refill.
void lock_operation::on_late_reply(const reply& r, time_point now) noexcept {
  if (state_ != state::held) return;
  const node_id n = r.to.node;
  const bool no_vote = r.to.what == verb::acquire && reach_.guarded.contains(n);
  const std::optional<time_point> start = start_of(r.to);
  if (r.answer != answer::yes && r.to.round == refill_round_) refills_.on_failed(n, now);
  if (r.to.options.extends_only && vote_of(r.answer) == vote::no) keys_.on_not_kept(n);
  if (r.answer != answer::yes || no_vote || !start) return;
  if (r.fence >= fence()) keys_.needs_no_refill(n);  // F2
  refills_.on_confirmed(n);
  keys_.confirm(n, r.to.again ? valid_until_ : confirmed_by(*start, r.to.ttl));
}

// From when on its key stands, at least, of a command no older than the last success.
std::optional<time_point> lock_operation::start_of(const command& c) const noexcept {
  if (c.round == round_.id) return round_.start;
  if (c.round >= success_round()) return success_start_;
  return {};
}

void lock_operation::on_released(const reply& r, time_point now) noexcept {
  const node_id n = r.to.node;
  keys_.on_released(r, reachable(n), config_->effective_timeout(), now);
  if (!r.to.options.is_rollback) others_.on_released(r);
  if (is_round(round_kind::release) && r.to.attempt == attempt_) {
    const answer a = r.answer == answer::unsent ? absence(n) : r.answer;
    round_.votes.cast(n, vote_of_release(a), a);
  }
}

// N2: a separate command, after the success and outside of rounds, to every node that is not known
// to have the key and has no command of this token pending. Once per success and node.
void lock_operation::refill(time_point now, outbox& out) noexcept {
  if (state_ != state::held || round_.is_open()) return;
  if (expiring_ || now >= signal_at()) return;
  for (const node_id n : keys_.take_refills(reach_.up)) {
    command c = command_for(n, verb::refill);
    // Setting a key that has survived a reconnection would suspend the node's renewal vote (N9).
    c.options.extends_only = reach_.unverified.contains(n) && keys_.is_kept(n);
    out.send(c);
    keys_.on_sent(n);
  }
  if (now >= refills_.due_at()) repeat_refills(now, out);
}

// N8: the key is to last as long as the lease is valid, and no longer than on the other nodes.
void lock_operation::repeat_refills(time_point now, outbox& out) noexcept {
  for (const node_id n : refills_to_repeat()) {
    const auto left =
        std::chrono::ceil<milliseconds>(valid_until_ - now + config_->drift(config_->ttl));
    command c = command_for(n, verb::refill);
    c.again = true;
    c.ttl = std::chrono::ceil<milliseconds>(valid_until_ - now + config_->drift(left));
    out.send(c);
    keys_.on_sent(n);
  }
}

bool lock_operation::may_repeat_refill(node_id n) const noexcept {
  const bool is_sound = round_.id == success_round() && !expiring_;
  if (!is_sound || !(reach_.up - reach_.guarded).contains(n)) return false;
  // If a quorum may have lost the key, a renewal must find that out: refills would hide it.
  const node_set confirmed = keys_.where_confirmed_until(valid_until_);
  const node_set unbroken = (confirmed & reach_.up) - refills_.missing();
  return !confirmed.contains(n) || unbroken.size() >= config_->quorum;
}

node_set lock_operation::refills_to_repeat() const noexcept {
  node_set some;
  for (const node_id n : refills_.missing()) {
    if (may_repeat_refill(n) && !keys_.is_busy(n)) some.insert(n);
  }
  return some;
}

// Everything that may have been set under this attempt's token is taken back (R1). `prompts`: the
// operation will not queue, and a waiter may have taken its key on the lead for a holder's (W9).
void lock_operation::release_touched(outbox& out, bool prompts) noexcept {
  for (const node_id n : keys_.let_go()) {
    if (!flagged_.empty()) flagged_.insert(n);  // unless its reply says otherwise
    owe_release(n, prompts && n == reach_.lead ? queueing::free : queueing::none, out);
  }
}

void lock_operation::owe_release(node_id n, queueing how, outbox& out) noexcept {
  const bool at_once = keys_.owe_release(n, attempt_, reachable(n));
  if (owes_nothing_) keys_.forget_release(n);
  if (at_once) send_release(n, how, false, out);
}

void lock_operation::send_release(node_id n, queueing how, bool again, outbox& out) noexcept {
  command_options options{.is_by_token = entry_ == entry::release_by_token};
  if (state_ == state::acquiring) options.keeps_flag = flagged_.contains(n);
  if (how == queueing::call || how == queueing::free) {
    options.ignores_stale_key = is_writer(config_->mode) && others_.suspects_stale_key();
    options.overtook = others_.overtook();
    options.has_turn = others_.has_turn();
    options.is_rollback = state_ != state::releasing;
  }
  out.send({.node = n,
            .what = verb::release,
            .queue = how,
            .mode = config_->mode,
            .attempt = how == queueing::drop ? attempt_ : keys_.owed(n).last(),
            .again = again,
            .options = options,
            .slot = slots_ ? slots_->chosen() : slot_id{0},
            .ttl = how == queueing::call ? others_.handed_for() : milliseconds{0}});
}

void lock_operation::forget_releases() noexcept {
  check(state_ == state::ended);
  for (const node_id n : keys_.owing() - reach_.up) keys_.forget_release(n);
}

void lock_operation::resend_releases(time_point now, outbox& out) noexcept {
  for (const node_id n : keys_.owing()) {
    if (keys_.is_release_due(n, reachable(n), now)) send_release(n, queueing::none, true, out);
  }
}

}  // namespace redlock::core
