#include "core/safety/lock_fsm.h"

#include <limits>
#include <string>

namespace redlock::core {

lock_fsm::lock_fsm(const lease_config& config, const operation_id& id,
                   const node_availability& nodes)
    : context_{.config = &config,
               .id = id,
               .random = jitter(id[0] ^ std::rotl(id[1], 32)),
               .releases = release_tracker(config.nodes),
               .nodes = nodes} {
  check(config.ttl > milliseconds{0} && config.node_timeout > nanoseconds{0});
  check(config.stop_margin >= nanoseconds{0} && config.stop_margin < config.ttl);
}

// ---- Grants ----

void lock_fsm::use_token(lock_purpose purpose, attempt_id k, time_point now) noexcept {
  check(context_.attempt == 0 && k > 0 && purpose != lock_purpose::acquire);
  purpose_ = purpose;
  context_.attempt = k;
  if (only_releases()) expect_keys_everywhere(now);
}

// The token's earlier holder may have set the key on any node, with any allowed TTL. So every node
// needs a release, for as long as such a key could last.
void lock_fsm::expect_keys_everywhere(time_point now) noexcept {
  const node_set all = node_set::first(config().nodes);
  const time_point until = config().expired_by(now, std::max(config().ttl, config().max_ttl));
  context_.releases.add_possible_keys(all);
  for (const node_id n : all) context_.releases.extend_key_expiry(n, until);
}

void lock_fsm::start_attempt(const attempt_request& request, time_point now, outbox& out) noexcept {
  if (state() != lock_state::idle || only_releases() || out.defers_attempt()) return;
  if (purpose_ == lock_purpose::adopt) {
    context_.state = lock_state::adopting;
    return round_.open(round_kind::adopt, config().ttl, request.deadline, now, out,
                       {.awaits_reconnects = true});
  }
  check(context_.attempt < std::numeric_limits<attempt_id>::max());
  check(config().mode != lock_mode::permit ||
        (request.permit >= 1 && request.permit <= config().permits));
  context_.state = lock_state::acquiring;
  // Each attempt has a token of its own, so that a late rollback cannot delete a later key (T1).
  ++context_.attempt;
  context_.permit = request.permit;
  context_.releases.take_possible_keys();
  lease_.keys().kept = {};
  round_.open(round_kind::acquire, config().ttl, request.deadline, now, out);
}

lock_fsm::outcome lock_fsm::advance(time_point now, outbox& out) noexcept {
  if (state() == lock_state::lost && now >= lease_.release_lost_at()) release_lost(out);
  round_.advance(out);
  if (is_held()) {
    lease_.advance(now, out);
    return outcome::none;
  }
  if (state() == lock_state::adopting) repeat_adoption_if_reconnected(now, out);
  if (!round_.is_decided()) return outcome::none;
  if (state() == lock_state::acquiring) return finish_attempt(now, out);
  if (state() == lock_state::adopting) return finish_adoption(now, out);
  return finish_release(out);
}

// Returns the end of the validity for a round that has won. Returns nothing if too little validity
// is left (G3), or if the round has taken longer than attempt_limit, which is 5 s (G8).
//
// attempt_limit exists because a node can vote, restart and forget its vote. Other clients count
// that node's votes on renewals again after 5 s (N9), so this client must not use the forgotten
// vote any later.
std::optional<time_point> lock_fsm::validity_to_grant(time_point now) noexcept {
  const time_point until = config().valid_until(round_.start(), round_.ttl());
  exceeded_attempt_limit_ = now - round_.start() > config().attempt_limit;
  if (exceeded_attempt_limit_ || until - now <= config().least_validity()) return {};
  return until;
}

lock_fsm::outcome lock_fsm::finish_attempt(time_point now, outbox& out) noexcept {
  if (!round_.has_won()) {
    context_.error = error_of(round_.votes());
  } else if (const std::optional<time_point> until = validity_to_grant(now)) {
    lease_.grant(*until, out);
    return outcome::granted;
  } else {
    context_.error = errc::too_slow;
  }
  round_.close();
  context_.state = lock_state::idle;
  // Roll back before any pause, so that the keys do not block other clients (R1).
  roll_back(out);
  out.defer_attempt();
  return outcome::attempt_failed;
}

// Opens a second round once a quorum can be asked again after a reconnect (A7).
void lock_fsm::repeat_adoption_if_reconnected(time_point now, outbox& out) noexcept {
  if (!round_.has_reconnected() || round_.is_decided()) return;
  const node_set ready =
      context_.nodes.up - round_.guarded_nodes(round_kind::adopt) - context_.releases.unanswered();
  if (ready.size() >= config().quorum)
    round_.open(round_kind::adopt, config().ttl, never, now, out);
}

lock_fsm::outcome lock_fsm::finish_adoption(time_point now, outbox& out) noexcept {
  if (round_.has_won()) {
    if (const std::optional<time_point> until = validity_to_grant(now)) {
      expect_keys_everywhere(now);
      lease_.grant(*until, out);
      return outcome::granted;
    }
    if (!exceeded_attempt_limit_) {
      abandon(errc::too_slow, out);
      return outcome::none;
    }
    // The quorum came after the attempt limit, so ask again within the same deadline (G8).
    round_.open(round_kind::adopt, config().ttl, round_.deadline(), now, out);
    if (!round_.is_decided()) return outcome::none;
  }
  const errc why = round_.renewal_error();
  const bool ran_out =
      exceeded_attempt_limit_ && why == errc::no_quorum && now >= round_.deadline();
  abandon(ran_out ? errc::too_slow : why, out);
  return outcome::none;
}

// A failed adoption releases nothing, since its keys may belong to a lease that is still live (T3).
void lock_fsm::abandon(errc why, outbox& out) noexcept {
  if (!is_pending()) return;
  if (state() == lock_state::acquiring) roll_back(out);
  round_.close();
  context_.state = purpose_ == lock_purpose::adopt ? lock_state::detached : lock_state::ended;
  context_.error = why;
  out.emit(event::gave_up);
}

void lock_fsm::on_handed_over(std::string_view value, bool is_token) {
  // Only this library's tokens are known never to be used again after their release. Another
  // program may reuse its value for a new lock, which must not be taken over.
  handed_token_ = util::compact_string(std::string(is_token ? value : std::string_view()));
}

// ---- The lease ----

void lock_fsm::raise_fence(std::uint64_t fence, time_point now) noexcept {
  check(is_held() && (fence == 0 || config().fenced));
  if (fence > round_.fence()) lease_.raise_fence(fence, now);
}

void lock_fsm::set_config(const lease_config& config, time_point now) noexcept {
  check(is_held() && config.ttl == context_.config->ttl);
  context_.config = &config;
  lease_.on_config_changed(now);
}

void lock_fsm::holder_saw_expiry(time_point now, outbox& out) noexcept {
  if (is_held()) lease_.lose(now, out);
}

// This releases nothing, even if the lease is already lost: another lease may have adopted the
// token.
void lock_fsm::detach() noexcept {
  check(is_held() || state() == lock_state::lost);
  context_.state = lock_state::detached;
  context_.error = errc::not_held;
  round_.close();
}

// ---- Releases ----

void lock_fsm::release(node_set awaited, time_point now, outbox& out) noexcept {
  check(is_held() || (state() == lock_state::idle && only_releases()));
  context_.state = lock_state::releasing;
  // The release of a value that is not in this library's token format is never resent. So it does
  // not wait for a node to reconnect (R2).
  round_.open_release(awaited, now, {.awaits_reconnects = purpose_ != lock_purpose::release_value});
  // Nodes without the key get the release too, since their replies count towards the quorum.
  const node_set nodes = context_.releases.take_possible_keys() | context_.nodes.reachable() |
                         context_.nodes.reconnecting;
  for (const node_id n : node_set::first(config().nodes)) {
    context_.releases.extend_key_expiry(n, round_.deadline());
    if (nodes.contains(n)) send_release(n, out);
  }
  if (purpose_ == lock_purpose::release_value) context_.releases.forget(nodes);
}

void lock_fsm::release_after(milliseconds ttl, time_point now, outbox& out) noexcept {
  check(is_held() && config().mode == lock_mode::exclusive && ttl > milliseconds{0});
  context_.state = lock_state::releasing;
  round_.open(round_kind::last_extension, ttl, never, now, out);
}

lock_fsm::outcome lock_fsm::finish_release(outbox& out) noexcept {
  const bool keeps_keys = round_.kind() == round_kind::last_extension;
  round_.close();
  context_.state = keeps_keys ? lock_state::detached : lock_state::ended;
  const bool is_lost = keeps_keys ? round_.is_key_lost() : !round_.lost_before_release().empty();
  context_.error = is_lost ? errc::lost : errc::no_quorum;
  out.emit(round_.has_won() ? event::released : event::unconfirmed);
  return keeps_keys ? outcome::none : outcome::released;
}

void lock_fsm::stop_signalled(time_point now, outbox& out) noexcept {
  if (state() != lock_state::lost) return;
  lease_.on_stop_signalled();
  if (now >= lease_.release_lost_at()) release_lost(out);
}

void lock_fsm::release_lost(outbox& out) noexcept {
  check(state() == lock_state::lost);
  context_.state = lock_state::ended;
  roll_back(out);
}

// Releases the current attempt on every node where it may have set the key (R1).
void lock_fsm::roll_back(outbox& out) noexcept {
  for (const node_id n : context_.releases.take_possible_keys()) send_release(n, out);
}

void lock_fsm::send_release(node_id n, outbox& out) noexcept {
  const bool is_reachable = context_.nodes.reachable().contains(n);
  const command c = release_for(n, context_.attempt);  // The request would hide an earlier one.
  context_.releases.request(n, context_.attempt, is_reachable);
  if (is_reachable) out.send(c);
}

void lock_fsm::resend_releases(time_point now, outbox& out) noexcept {
  for (const node_id n : context_.releases.take_due(context_.nodes.reachable(), now)) {
    command c = release_for(n, context_.releases.release_on(n).last());
    c.is_resent = true;
    out.send(c);
  }
}

// Deletes what the operation has left on `nodes` for waiting: its flags and reservations. This uses
// the release script, which also deletes the key of a held lock. So it runs only after the
// operation has ended (R5).
void lock_fsm::drop(node_set nodes, outbox& out) noexcept {
  if (state() != lock_state::ended) return;
  for (const node_id n : nodes& context_.nodes.reachable()) {
    command c = release_for(n, context_.attempt);
    c.queue = queueing::drop_reservation;
    out.send(c);
  }
}

// An unfinished release, or the earlier holder of an adopted token, may have left another permit.
command lock_fsm::release_for(node_id n, attempt_id k) const noexcept {
  const bool may_have_other_permits =
      config().mode == lock_mode::permit &&
      (purpose_ != lock_purpose::acquire || context_.releases.unconfirmed().contains(n));
  return {.node = n,
          .what = verb::release,
          .mode = config().mode,
          .attempt = k,
          .permit = context_.permit,
          .options = {.is_by_token = only_releases(),
                      .may_have_other_permits = may_have_other_permits}};
}

void lock_fsm::forget_releases() noexcept {
  check(is_over());
  context_.releases.forget(context_.releases.unconfirmed() - context_.nodes.up);
}

// ---- Nodes ----

void lock_fsm::set_nodes(const node_availability& nodes) noexcept {
  const node_set came_up = nodes.up - context_.nodes.up;
  context_.nodes = nodes;
  if (!came_up.empty()) context_.releases.on_up(came_up);
  // If two nodes have turned out to be the same server, its key must not count twice (D1).
  for (const node_id n : nodes.duplicate) lease_.keys().void_confirmations(n);
}

void lock_fsm::on_nodes_changed(time_point now) noexcept {
  if (is_held()) lease_.on_nodes_changed(now);
}

void lock_fsm::on_reconnected(node_id n) noexcept {
  if (is_held()) lease_.keys().on_reconnected(n);
}

// The node's keys may have expired early, so its earlier votes are void (D4). An operation that is
// already releasing or over ignores the step, since it no longer relies on its keys.
void lock_fsm::on_clock_step(node_id n, time_point now, outbox& out) noexcept {
  check(n < config().nodes);
  if (state() >= lock_state::releasing) return;
  round_.retract(n);
  lease_.keys().void_confirmations(n);
  if (is_held() && lease_.nodes_held() < config().quorum) lease_.lose(now, out);
}

bool lock_fsm::waits_for_nodes() const noexcept {
  return !(context_.releases.unconfirmed() - context_.nodes.up).empty() ||
         !round_.cut_off().empty() || (is_held() && lease_.lacks_nodes());
}

time_point lock_fsm::next_deadline() const noexcept {
  time_point at = never;
  if (is_held()) at = lease_.next_timer();
  if (state() == lock_state::lost) at = lease_.release_lost_at();
  return std::min(at, context_.releases.next_timer());
}

// ---- Commands and replies ----

bool lock_fsm::wants(const command& c, time_point now) const noexcept {
  if (c.what == verb::release) {
    return c.queue == queueing::drop_reservation ||
           context_.releases.release_on(c.node).is_pending(c.attempt) ||
           (purpose_ == lock_purpose::release_value && now < round_.deadline());
  }
  if (round_.kind() == round_kind::last_extension) return round_.includes(c);
  if (!is_pending() && !lease_.may_extend(now)) return false;
  return c.what == verb::refill ? lease_.wants_refill(c) : round_.wants(c, now);
}

void lock_fsm::on_written(const command& c, time_point now) noexcept {
  if (round_.kind() == round_kind::release && c.what == verb::release &&
      c.attempt == context_.attempt && c.queue == queueing::wake_and_reserve) {
    context_.waker = c.node;
  }
  if (c.what >= verb::release) return;
  if (c.what == verb::refill && !c.options.extends_only) lease_.keys().kept.erase(c.node);
  context_.releases.on_written(c, config().expired_by(now, c.ttl));
}

bool lock_fsm::discounts(const reply& r, time_point now) const noexcept {
  return r.to.what == verb::renew && r.answer == answer::yes && is_held() &&
         lease_.trusts(r, now) == false;
}

void lock_fsm::filter_reply(reply& r, time_point now) noexcept {
  const node_id n = r.to.node;
  check(n < config().nodes);
  if (r.to.attempt != context_.attempt || r.to.what >= verb::raise) return;
  key_tracker& keys = lease_.keys();
  if (r.answer == answer::yes) {
    const round_kind kind = r.to.what == verb::acquire ? round_kind::acquire : round_.kind();
    if (kind == round_kind::acquire || kind == round_kind::adopt) {
      if (!round_.guarded_nodes(kind).contains(n)) keys.kept.insert(n);
    } else if (const std::optional<bool> is_trusted = lease_.trusts(r, now)) {
      if (discounts(r, now)) r.answer = answer::guarded;
      if (*is_trusted) keys.kept.insert(n);
      const milliseconds limit = config().attempt_limit;
      keys.on_yes(n, *is_trusted, now, limit + config().drift(limit));
    }
  }
  // Record the reply to a renewal before advance() runs. The reply may show that the lease is lost,
  // and advance() could otherwise start another renewal.
  if (r.to.what == verb::renew && (!is_held() || lease_.may_extend(now))) {
    round_.on_renewal_reply(r);
    if (vote_of(r.answer) == vote::no) keys.on_key_missing(n);
  }
}

void lock_fsm::on_reply(const reply& r, time_point now, outbox& out) noexcept {
  const node_id n = r.to.node;
  if (r.to.what == verb::release) {
    // If the connection broke, resend the release only once the node is up (R2). reachable() is not
    // enough here: it includes a voter whose master is still being looked up.
    const node_set connected =
        r.answer == answer::unreachable ? context_.nodes.up : context_.nodes.reachable();
    context_.releases.on_released(r, connected.contains(n),
                                  std::min(config().resend_pause, config().effective_timeout()),
                                  now);
    round_.on_release_reply(r, now < lease_.valid_until());
  } else if (r.to.what < verb::release) {
    on_key_reply(r, now);
  }
  // Send nothing more for a lease that the next advance() will declare lost.
  if (is_held() && round_.is_key_lost()) return;
  round_.ask_when_free(n, out);
  lease_.refill(now, out);
}

// Handles the reply to an acquire, renewal, refill or raise.
void lock_fsm::on_key_reply(const reply& r, time_point now) noexcept {
  const node_id n = r.to.node;
  release_tracker& releases = context_.releases;
  releases.on_answered(n);
  if (r.answer == answer::unreachable) {
    // The command was lost with its connection, but may have set the key just now. So the node
    // needs a release, even if the client has stopped resending an earlier release. That can happen
    // if the connection hung for longer than the TTL (R2).
    releases.on_key_set(r.to, config().expired_by(now, r.to.ttl), now);
    releases.on_lost(n, config().expired_by(now, r.to.ttl));
  }
  // A yes that has failed the check of the node's clock, role or marker arrives as `guarded` or
  // `error`. It is no vote, but it has set the key.
  if (r.answer == answer::yes || r.answer == answer::guarded || r.answer == answer::error) {
    releases.on_key_set(r.to, now + r.to.ttl + config().drift(r.to.ttl), now);
  }
  if (r.to.attempt != context_.attempt) return;
  // A command that was lost with its connection may have run, so the node needs a release.
  //
  // This includes renewals. If the node list has two addresses of one server, a renewal through one
  // address can extend a key that was set through the other (D1).
  if (r.answer == answer::unreachable) releases.add_possible_keys({n});
  if (r.to.what == verb::acquire && vote_of(r.answer) == vote::no) releases.remove_possible_key(n);
  if (round_.includes(r.to)) {
    round_.on_vote(r);
    if (r.to.fenced) round_.check_hint(r.servers_time, now);
    if (is_held()) lease_.on_vote(r, now);
    if (r.answer == answer::yes) lease_.keys().refill_due.erase(n);
  } else if (is_held()) {
    lease_.on_late_reply(r, now);
  }
}

}  // namespace redlock::core
