// The checker keeps its own record of rounds, votes and key expiries, and judges each output of the
// operation against that record.

#include "sim/safety_checker.h"

#include <algorithm>
#include <cmath>

#include "sim/operation_facts.h"

namespace redlock::sim {

std::size_t safety_checker::quorum() const noexcept {
  return std::max(terms_.quorum, nodes_.size() / 2 + 1);
}

ns safety_checker::drift_of(ns ttl) const noexcept {
  return static_cast<ns>(std::ceil(static_cast<double>(ttl) * terms_.drift_factor)) + 2 * ms;
}

const cast_vote* safety_checker::vote_of(core::node_id n) const noexcept {
  const auto found = std::ranges::find(round_.votes, n, &cast_vote::node);
  return found != round_.votes.end() ? &*found : nullptr;
}

// ---- Observations ----

void safety_checker::on_key_set(const server& on, core::node_id vote, bool may_create) {
  key_set_.at(vote) = run_.now();
  if (may_create) key_created_.at(vote) = run_.now();
  for (std::size_t n = 0; n < nodes_.size(); ++n) {
    if (nodes_[n] != vote) continue;
    at_node_.at(n).set_by.insert(&on);
    at_node_.at(n).run_id = on.run_id();
  }
}

void safety_checker::on_new_terms(const core::lease_config& terms) noexcept {
  terms_ = terms;
  hold_start_ = now();
}

void safety_checker::on_input(const client::operation_input& input) {
  using kind = client::operation_input::kind;
  switch (input.what) {
    case kind::adopt:
      adopts_ = true;
      [[fallthrough]];
    case kind::release_by_token:
      attempt_ = static_cast<core::attempt_id>(input.number);
      break;
    case kind::cancel:
      has_ended_ = has_ended_ || !was_granted_;
      break;
    case kind::renew:
      requested_fence_ = std::max(requested_fence_, input.number);
      break;
    case kind::renew_for:
      longest_ttl_ = std::max(longest_ttl_, core::milliseconds{input.number});
      break;
    case kind::release_after:
      last_extension_ = core::milliseconds{input.number};
      [[fallthrough]];
    case kind::detach:
      has_ended_ = keeps_keys_ = true;
      break;
    case kind::release:
      has_ended_ = true;
      is_kept_ = false;
      [[fallthrough]];
    case kind::stop_signalled:
      unsignalled_loss_.reset();
      break;
    case kind::on_clock_step:
      return on_clock_step(static_cast<core::node_id>(input.number));
    case kind::on_reply:
      return on_reply(*input.reply);
    default:
      break;
  }
}

void safety_checker::on_reply(const core::reply& r) {
  if (r.to.what >= core::verb::release || r.to.attempt != attempt_) return;
  const core::node_id n = r.to.node;
  node_record& at = at_node_.at(n);
  const bool is_of_round = r.to.round == round_.id && r.to.what != core::verb::refill;
  // The reply to a raise replaces the node's first vote (F2).
  if (is_of_round) std::erase_if(round_.votes, [n](const cast_vote& v) { return v.node == n; });
  if (r.answer != answer::yes || at.set_by.empty()) {
    if (is_of_round && !was_granted_) at.confirmed_until = 0;
    return;
  }
  const ns ttl = length(r.to.ttl);
  if (now() >= at.confirmed_until) at.confirmed_since = key_set_.at(nodes_[n]);
  at.confirmed_until = std::max(at.confirmed_until, at.written + ttl - drift_of(ttl));
  if (!is_of_round) return;
  round_.votes.push_back({.node = n,
                          .vote = nodes_[n],
                          .by = at.set_by.size() == 1 ? *at.set_by.begin() : nullptr,
                          .run_id = at.run_id,
                          .at = key_set_.at(nodes_[n]),
                          .key_created = key_created_.at(nodes_[n]),
                          .confirmed_since = at.confirmed_since,
                          .fence = r.fence});
}

// A clock step may have expired the key, so the node's earlier replies no longer count (D4).
void safety_checker::on_clock_step(core::node_id n) {
  std::erase_if(round_.votes, [n](const cast_vote& v) { return v.node == n; });
  at_node_.at(n).confirmed_until = 0;
}

// ---- Claims ----

void safety_checker::judge(const client::operation_input& input, const operation_output& out) {
  using enum core::event;
  on_input(input);
  if (out.told == lost) unsignalled_loss_ = now(), is_kept_ = true;
  has_ended_ = has_ended_ || out.told == lost || out.told == gave_up;
  is_stopped_ = is_stopped_ || out.told == expiring;
  const bool has_succeeded = out.told == acquired || out.told == renewed;
  if (has_ended_) run_.judge(check::final_end, !out.is_held && !has_succeeded);
  if (has_succeeded) {
    judge_success(out);
  } else if (out.is_held) {
    run_.judge(check::validity, out.valid_until <= valid_until_);
  }
  if (out.is_held && input.what == client::operation_input::kind::on_clock_step) judge_step();
  for (const core::command& cmd : out.commands) {
    judge_token(cmd, out.round_start);
    judge_permission(cmd);
  }
}

void safety_checker::judge_success(const operation_output& out) {
  success_ = {.start = std::min(clock_.when(round_.start), round_.asked), .asked = round_.asked};
  for (const cast_vote& v : round_.votes) {
    // A server that is listed twice has one vote (D1).
    const auto is_same = [&v](const cast_vote& o) {
      return o.vote == v.vote && o.run_id == v.run_id;
    };
    if (std::ranges::none_of(success_.votes, is_same)) success_.votes.push_back(v);
  }
  success_.keys = static_cast<std::size_t>(
      std::ranges::count_if(key_set_, [this](real at) { return at >= round_.asked; }));

  const ns justified = round_.start + round_.ttl - drift_of(round_.ttl);
  run_.judge(check::validity, out.valid_until <= std::max(valid_until_, justified));
  if (out.told == core::event::acquired) {
    judge_quorum(check::grant_quorum, success_.votes);
    run_.judge(check::grant_in_time,
               out.valid_until - now() > std::max(terms_.min_validity, terms_.stop_margin).count());
    run_.judge(check::attempt_limit, now() - round_.start <= run_.profile.attempt_limit_ms * ms);
    hold_start_ = round_.start;
  } else {
    judge_quorum(check::renewal_quorum, success_.votes);
    run_.judge(check::renewal_in_time, may_extend());
    if (terms_.max_hold.count() > 0) {
      run_.judge(check::max_hold, justified - hold_start_ <= terms_.max_hold.count());
    }
  }
  if (terms_.fenced) judge_fence(out);
  was_granted_ = true;
  valid_until_ = out.valid_until;
}

void safety_checker::judge_quorum(check which, const std::vector<cast_vote>& votes) {
  core::node_set distinct;
  for (const cast_vote& v : votes) distinct.insert(v.vote);
  const bool holds = distinct.size() >= quorum();
  if (run_.exempts(which, exemption::restarted_twin, !holds && votes.size() >= quorum())) return;
  run_.judge(which, holds);
}

// The fence must stay the same after the grant, unless a set raises it with a renewal (S3).
void safety_checker::judge_fence(const operation_output& out) {
  const bool may_change = !was_granted_ || requested_fence_ > fence_;
  run_.judge(check::fence_kept, may_change ? out.fence > fence_ : out.fence == fence_);
  if (std::exchange(fence_, out.fence) == out.fence) return;
  std::erase_if(success_.votes, [this](const cast_vote& v) { return v.fence != fence_; });
  judge_quorum(check::fence_quorum, success_.votes);
}

// After a clock step, a held lease needs a quorum of nodes whose keys last for its whole validity.
// A node that has confirmed only a shorter renewal does not count (N2).
void safety_checker::judge_step() {
  core::node_set lasting;
  for (std::size_t n = 0; n < nodes_.size(); ++n) {
    if (at_node_.at(n).confirmed_until >= valid_until_) lasting.insert(nodes_[n]);
  }
  run_.judge(check::step_quorum, lasting.size() >= quorum());
  const bool rests_on_earlier_round =
      success_.asked == round_.asked && round_.start + round_.ttl < valid_until_;
  if (rests_on_earlier_round) run_.seen.saw(corner::step_after_shorter_renewal);
}

// ---- Commands ----

void safety_checker::judge_token(const core::command& cmd, ns round_start) {
  if (cmd.what >= core::verb::release) return;
  const bool opens_round =
      (cmd.what == core::verb::acquire || cmd.what == core::verb::renew) && cmd.round > round_.id;
  if (opens_round) {
    round_ = {.id = cmd.round,
              .start = std::min(now(), round_start),
              .ttl = length(cmd.ttl),
              .asked = run_.now()};
  }
  if (opens_round && cmd.what == core::verb::acquire) {
    run_.judge(check::token, cmd.attempt > attempt_ && !adopts_);
    attempt_ = cmd.attempt;
    for (node_record& at : at_node_) at.confirmed_until = 0;
  } else {
    run_.judge(check::token, cmd.attempt == attempt_);
  }
}

void safety_checker::judge_write(const core::command& cmd) {
  judge_permission(cmd);
  if (cmd.what >= core::verb::release) return;
  at_node_.at(cmd.node).written = now();
  at_node_.at(cmd.node).set_by.clear();
}

// A command must be allowed both when it is issued and when it is written.
void safety_checker::judge_permission(const core::command& cmd) {
  using enum core::verb;
  if (cmd.what == release && cmd.attempt >= attempt_) run_.judge(check::release, may_release());
  if (cmd.what >= release) return;
  const bool is_last_extension = cmd.what == renew && cmd.ttl == last_extension_;
  if (run_.exempts(check::ttl, exemption::last_extension, is_last_extension)) return;
  run_.judge(check::ttl, cmd.ttl.count() > 0 && cmd.ttl <= longest_ttl_);
  if (was_granted_) {
    run_.judge(check::extension, cmd.what != acquire && may_extend());
  } else if (cmd.what == renew || cmd.what == refill) {
    run_.judge(check::extension, cmd.what == renew && adopts_ && !has_ended_);
  }
}

bool safety_checker::may_extend() const noexcept {
  return !has_ended_ && !is_stopped_ && now() < valid_until_ - terms_.stop_margin.count();
}

bool safety_checker::may_release() const noexcept {
  if (!was_granted_) return !adopts_;  // A failed adoption must leave the keys alone (T3).
  if (!has_ended_ || keeps_keys_) return false;
  if (!unsignalled_loss_) return !is_kept_ || now() >= valid_until_;
  // The holder has not been told of the loss yet. The operation may then release only once the keys
  // must have expired anyway (N5).
  const ns ttl = length(longest_ttl_);
  return now() >= std::max(*unsignalled_loss_, valid_until_) + ttl + drift_of(ttl);
}

}  // namespace redlock::sim
