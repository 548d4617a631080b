#include "core/safety/quorum_round.h"

namespace redlock::core {

quorum_round::quorum_round(lock_context& context)
    : context_(context),
      fence_(context.config->fenced ? std::make_unique<fencing>(context.config->nodes) : nullptr),
      votes_(context.config->nodes, context.config->quorum) {}

void quorum_round::reset(round_kind kind, milliseconds ttl, time_point deadline, time_point now,
                         round_patience patience) noexcept {
  votes_ = ballot(context_.config->nodes, context_.config->quorum);
  kind_ = kind;
  id_ = ++last_id_;
  unasked_ = cut_off_ = {};
  is_late_ = false;
  may_await_reconnects_ = patience.awaits_reconnects;
  ttl_ = ttl;
  start_ = now;
  set_deadline(std::min(deadline, now + context_.config->effective_timeout()));
  for (const node_id n : votes_.pending() - context_.nodes.reachable() - patience.hung) {
    cast(n, answer::unsent, vote_of);
  }
  if (!cut_off_.empty()) follow_reconnects();
}

// Records the result of the request to node n, unless the round waits for that node's reconnect.
inline void quorum_round::cast(node_id n, answer a, vote (*classify)(answer) noexcept) noexcept {
  const bool is_cut_off =
      (a == answer::unreachable || a == answer::unsent) && context_.nodes.reconnecting.contains(n);
  if (is_cut_off && may_await_reconnects_ && !is_late_ && votes_.pending().contains(n)) {
    cut_off_.insert(n);
    awaited_.erase(n);
    return;
  }
  if (a == answer::unsent) a = why_not_asked(n);
  votes_.cast(n, classify(a), a);
}

// Counts each node whose reconnect has failed as a fault. If the round cannot win without the nodes
// that are still reconnecting, it gets as much time as for a first connection: connect_timeout plus
// one node timeout (A7).
void quorum_round::follow_reconnects() noexcept {
  const node_availability& nodes = context_.nodes;
  for (const node_id n : cut_off_ - nodes.up - nodes.expected()) {
    votes_.cast(n, vote::fault, why_not_asked(n));
  }
  cut_off_ = cut_off_ & votes_.pending();
  if (!may_await_reconnects_ || is_late_ || votes_.result() != verdict::pending) return;
  const node_set absent = cut_off_ | (nodes.reconnecting & votes_.pending());
  const lease_config& config = *context_.config;
  const time_point latest = start_ + config.connect_timeout + config.effective_timeout();
  if (deadline_ < latest && context_.blocks_quorum(absent | votes_.faults() | votes_.no())) {
    set_deadline(latest);
  }
}

void quorum_round::open(round_kind kind, milliseconds ttl, time_point deadline, time_point now,
                        outbox& out, round_patience patience) noexcept {
  reset(kind, ttl, deadline, now, patience);
  // A last extension is never repeated, so it waits for all nodes. If the round closed at the
  // quorum, the commands that are still unwritten for slow nodes would be dropped (R3).
  if (kind == round_kind::last_extension) awaited_ = votes_.pending();
  if (fence_ && kind == round_kind::acquire) fence_->begin();
  if (is_raising_) fence_->ask_again();
  void_guarded_votes();
  // Send nothing if too many nodes are down or guarded for any reply to matter.
  if (votes_.result() != verdict::pending && !may_prove_loss()) return;
  command c = command_for(0, request());
  for (const node_id n : votes_.pending() - cut_off_) {
    c.node = n;
    // Skip a node that still owes a reply, or a stopped node's backlog would grow with every
    // attempt (R4).
    if (context_.releases.is_busy(n, c.what)) {
      unasked_.insert(n);
    } else {
      send(c, out);
    }
  }
}

void quorum_round::open_release(node_set awaited, time_point now,
                                round_patience patience) noexcept {
  reset(round_kind::release, milliseconds{0}, never, now, patience);
  awaited_ = awaited - cut_off_;
  without_key_ = {};
}

round_id quorum_round::close_as_success() noexcept {
  close();
  cut_off_ = {};
  is_late_ = is_raising_ = false;
  return ++last_id_;
}

void quorum_round::ask_when_free(node_id n, outbox& out) noexcept {
  if (!is_open() || !unasked_.contains(n) || context_.releases.is_busy(n, request())) return;
  unasked_.erase(n);
  // Skip a node that has become guarded meanwhile, since its vote would not count (D3, D4).
  if (votes_.pending().contains(n)) send(command_for(n, request()), out);
}

void quorum_round::send(const command& c, outbox& out) noexcept {
  out.send(c);
  context_.releases.on_sent(c.node);
}

command quorum_round::command_for(node_id n, verb what) const noexcept {
  return {.node = n,
          .what = what,
          .mode = context_.config->mode,
          .attempt = context_.attempt,
          .round = id_,
          .is_adoption = kind_ == round_kind::adopt,
          .fenced = context_.config->fenced,
          .permit = context_.permit,
          .ttl = ttl_,
          .fence = what == verb::acquire ? 0 : fence()};
}

void quorum_round::apply_changes(outbox& out) noexcept {
  const node_set reachable = context_.nodes.reachable();
  void_guarded_votes();
  // A renewal still waits for a hung node, since its earlier command may yet be answered (D5).
  const node_set awaited = kind_ == round_kind::renew ? reachable | context_.nodes.hung : reachable;
  for (const node_id n : unasked_ - awaited) cast(n, answer::unsent, vote_of);
  unasked_ = unasked_ & awaited;
  if (is_open()) follow_reconnects();
  // Raise the nodes that returned a lower fence, so that a quorum accepts the highest one (F2).
  if (assigns_fence() && has_won()) {
    for (const node_id n : fence_->take_behind(votes_.yes() & reachable)) {
      send(command_for(n, verb::raise), out);
    }
  }
  if (is_open() && kind_ != round_kind::renew && has_timed_out_) time_out();
}

// Unverified nodes may vote on an adoption, even while they are guarded. A newly started client
// guards every unverified node, so it could otherwise not adopt a lease on such nodes (T3).
node_set quorum_round::guarded_nodes(round_kind kind) const noexcept {
  if (kind == round_kind::acquire) return context_.nodes.guarded;
  if (kind == round_kind::adopt) return context_.nodes.guarded - context_.nodes.unverified;
  return {};
}

// Voids a guarded node's yes, whether it has already arrived or is still on its way.
void quorum_round::void_guarded_votes() noexcept {
  for (const node_id n : guarded_nodes(kind_)) {
    votes_.retract(n, answer::guarded);
    votes_.cast(n, vote::fault, answer::guarded);
  }
}

void quorum_round::time_out() noexcept {
  const node_set written = context_.releases.possible_keys() | unasked_;
  for (const node_id n : votes_.pending()) {
    const bool unsent = (kind_ == round_kind::acquire && !written.contains(n)) ||
                        context_.nodes.connecting.contains(n);
    const answer silence = unsent ? answer::unsent : answer::timed_out;
    votes_.cast(n, vote::fault, cut_off_.contains(n) ? answer::unreachable : silence);
  }
  for (const node_id n : votes_.yes() - acks()) votes_.retract(n, answer::timed_out);
}

void quorum_round::on_vote(const reply& r) noexcept {
  const node_id n = r.to.node;
  cast(n, r.answer, vote_of);
  // A failed raise voids the node's earlier yes, which was for a lower fence.
  if (r.to.what == verb::raise && r.answer != answer::yes)
    votes_.retract(n, r.answer == answer::unsent ? why_not_asked(n) : r.answer);
  if (assigns_fence() && votes_.yes().contains(n)) fence_->on_counter(n, r.fence);
}

// A client that had only slow or old clock samples, or too few nodes, has sent a hint that is too
// low. If the nodes have lost their counters, the fence could then be below an earlier one. The
// samples behind a quorum's votes are better, since none of them took longer than the attempt.
//
// The tolerance is a fifth of attempt_limit: 1 s, by which the promise lets servers' clocks differ.
void quorum_round::check_hint(std::uint64_t servers_time, time_point now) noexcept {
  if (kind_ != round_kind::acquire || !has_won()) return;
  const auto micros = [](nanoseconds t) {
    return static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::microseconds>(t).count());
  };
  const std::uint64_t at_start = servers_time - std::min(servers_time, micros(now - start_));
  fence_->correct_hint(at_start, micros(context_.config->attempt_limit) / 5);
}

void quorum_round::on_release_reply(const reply& r, bool is_valid) noexcept {
  if (kind_ != round_kind::release || r.to.attempt != context_.attempt) return;
  const node_id n = r.to.node;
  // An earlier copy of the release may have deleted the key or woken a waiter unseen (R7).
  const bool is_first = votes_.pending().contains(n) && !r.to.is_resent && !r.to.is_retried &&
                        r.to.queue != queueing::drop_reservation;
  cast(n, r.answer, vote_of_release);
  const vote said = vote_of(r.answer);
  if (!is_first || said == vote::fault) return;
  if (context_.waker == n && (said == vote::no || r.waiting == 0)) context_.waker.reset();
  if (said == vote::no && is_valid) without_key_.insert(n);
}

// True if the release has proved a loss, or would if all of `unanswered` lacked the key too.
bool quorum_round::release_shows_loss(node_set unanswered) const noexcept {
  // No rival can have had the vote of a node that is guarded for a known cause.
  const node_set lacking = (without_key_ | unanswered) - guarded_nodes(round_kind::adopt);
  if (!context_.blocks_quorum(lacking)) return false;
  // A woken waiter can take the key over on the other nodes, before the release gets there (T2).
  return !context_.waker || unanswered.contains(*context_.waker);
}

// Returns the nodes whose replies to a release could prove a loss. A node whose connection has
// broken gets a second copy, which proves nothing.
node_set quorum_round::may_prove_release_lost() const noexcept {
  const node_set unanswered = votes_.pending() - cut_off_;
  return kind_ == round_kind::release && release_shows_loss(unanswered) ? unanswered : node_set{};
}

node_set quorum_round::lost_before_release() const noexcept {
  return release_shows_loss({}) ? without_key_ : node_set{};
}

// If a node replies that it lacks the key, record that even if the reply belongs to an earlier
// round (N3). A release takes no such evidence, since the key may have expired by then (R7).
void quorum_round::on_renewal_reply(const reply& r) noexcept {
  if (kind_ == round_kind::release) return;
  if (r.answer == answer::yes) without_key_.erase(r.to.node);
  if (vote_of(r.answer) != vote::no) return;
  without_key_.insert(r.to.node);
  if (includes(r.to)) on_vote(r);
}

void quorum_round::raise_fence(std::uint64_t fence) noexcept {
  fence_->raise(fence);
  is_raising_ = true;
  // Close the open renewal, which would only confirm the lower fence.
  close();
}

bool quorum_round::assigns_fence() const noexcept {
  return fence_ && (kind_ == round_kind::acquire || (is_raising_ && kind_ == round_kind::renew));
}

node_set quorum_round::acks() const noexcept {
  return assigns_fence() ? votes_.yes() & fence_->agreed() : votes_.yes();
}

bool quorum_round::is_decided() const noexcept {
  if (!is_open() || votes_.result() == verdict::pending) return false;
  // A round that has failed still waits for replies that could change its error code (G4, N3).
  if (!has_won()) return is_late_ || has_timed_out_ || (!may_prove_loss() && !may_prove_outage());
  if (assigns_fence()) return acks().size() >= context_.config->quorum;
  return awaited().empty();
}

bool quorum_round::is_key_lost() const noexcept { return context_.blocks_quorum(without_key_); }

// True if the missing replies to a renewal, adoption or last extension could show that the key is
// lost.
bool quorum_round::may_prove_loss() const noexcept {
  return is_open() && kind_ != round_kind::acquire && kind_ != round_kind::release &&
         !is_key_lost() && context_.blocks_quorum(without_key_ | (votes_.pending() - cut_off_));
}

// True if the error of a failed attempt still depends on the missing replies. It could become
// either held_by_other or no_quorum.
bool quorum_round::may_prove_outage() const noexcept {
  return kind_ == round_kind::acquire && !votes_.has_quorum_of_replies() &&
         !context_.blocks_quorum(votes_.no()) && !context_.blocks_quorum(votes_.faults());
}

errc quorum_round::renewal_error() const noexcept {
  if (is_key_lost()) return errc::lost;
  const errc why = error_of(votes_);
  return why == errc::held_by_other ? errc::no_quorum : why;
}

bool quorum_round::wants(const command& c, time_point now) const noexcept {
  if (!includes(c)) return false;
  if (kind_ != round_kind::acquire) return !guarded_nodes(kind_).contains(c.node);
  // An acquire that is written in the last quarter of its round would be answered too late.
  if (now >= (c.what == verb::acquire ? last_quarter() : deadline_)) return false;
  return c.what == verb::raise || !guarded_nodes(kind_).contains(c.node);
}

// Returns why a command for node n was not written. For a node that is reachable and not guarded,
// the result is answer::unsent: the node's backlog was too long, or the client was paused (A4).
answer quorum_round::why_not_asked(node_id n) const noexcept {
  const node_availability& nodes = context_.nodes;
  if (nodes.guarded.contains(n)) return answer::guarded;
  if (nodes.duplicate.contains(n)) return answer::duplicate;
  if (nodes.replica.contains(n)) return answer::replica;
  if (nodes.denied.contains(n)) return answer::denied;
  return nodes.reachable().contains(n) ? answer::unsent : answer::unreachable;
}

}  // namespace redlock::core
