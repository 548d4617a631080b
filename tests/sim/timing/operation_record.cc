// Finds the rounds of an operation in its commands, and counts their votes.

#include "sim/timing/operation_record.h"

#include <algorithm>
#include <utility>

namespace redlock::sim {

void operation_record::on_input(const operation_step& next, ns at) noexcept {
  step = next;
  now = at;
  const std::uint64_t number = step.input.number;
  if (input_is(input_kind::renew_for)) {
    const ns ttl = length(core::milliseconds{number});
    // The votes for one TTL do not count for another, so a new TTL closes the round (N1).
    if (std::exchange(renewal_ttl, ttl) != ttl) round.is_open = false;
  } else if (input_is(input_kind::renew) && number > fence) {
    round.is_open = false;  // A set raises its fence with a new renewal (S3).
  } else if (input_is(input_kind::detach) || input_is(input_kind::release_after)) {
    is_held = round.is_open = false;
    ended_at = std::min(ended_at, now);
  } else if (input_is(input_kind::release) || input_is(input_kind::release_by_token)) {
    is_held = false;
    attempt = std::max<core::attempt_id>(attempt, 1);
    round = {.what = core::verb::release, .id = round.id, .start = now, .is_open = true};
  } else if (input_is(input_kind::on_timer) && number != 0) {
    round.has_timed_out = true;
  } else if (input_is(input_kind::on_clock_step) && round.what != core::verb::release &&
             (is_held || valid_until == 0)) {
    // A clock step may have expired the key, so the node's votes are void (D4).
    round.yes.erase(static_cast<core::node_id>(number));
    success.yes.erase(static_cast<core::node_id>(number));
  }
  // A node that duplicates another node's server has no vote (D1).
  success.yes = success.yes - step.nodes.duplicate;
  round.saw_reconnect = round.saw_reconnect || !step.nodes.reconnecting.empty();
  // A node that becomes guarded loses its vote for the rest of the attempt (D3).
  if (is_open(core::verb::acquire)) {
    round.yes = round.yes - step.nodes.guarded;
    round.answered = round.answered | (round.asked & step.nodes.guarded);
  }
  note_hidden_round();
  if (step.input.reply != nullptr) on_reply(*step.input.reply);
}

void operation_record::on_reply(const core::reply& r) noexcept {
  const core::node_id n = r.to.node;
  const bool is_no =
      r.answer == answer::refused || r.answer == answer::absent || r.answer == answer::foreign;
  if (r.to.what < core::verb::release) owing.erase(n);
  if (r.to.what > core::verb::release || r.to.attempt != attempt) return;
  if (r.to.what == core::verb::release) {
    const bool is_gone = r.answer == answer::yes || is_no;
    if (!is_gone || round.what != core::verb::release || round.yes.contains(n)) return;
    round.yes.insert(n);
    if (r.to.is_resent) round.resent.insert(n);
    return;
  }
  if (r.to.round != round.id || round.what == core::verb::release) return;
  // A node that fails to raise its fence counter loses its vote (F2).
  if (r.to.what == core::verb::raise && r.answer != answer::yes) round.yes.erase(n);
  if (round.answered.contains(n)) return;
  round.answered.insert(n);
  if (r.answer == answer::yes) round.yes.insert(n);
  if (is_no) round.no.insert(n);
}

void operation_record::on_event() noexcept {
  using enum core::event;
  if (step.told == renew_failed) {
    round.has_failed = true;
  } else if (step.told != none || attempt_fails()) {
    round.is_open = false;
  }
  if (step.told == acquired || step.told == renewed) {
    success = round;
    may_hide_round = false;
  }
  is_held = step.told == acquired || (is_held && step.told != lost);
  valid_until = step.valid_until;
  fence = step.fence;
}

void operation_record::on_command(const core::command& cmd) noexcept {
  if (opens_round(cmd)) {
    attempt = cmd.attempt;
    const bool saw_reconnect = may_hide_round && round.saw_reconnect;
    round = {.what = cmd.what,
             .id = cmd.round,
             .start = std::min(now, ended_at),
             .ttl = length(cmd.ttl),
             .is_open = true,
             .was_hidden = std::exchange(may_hide_round, false),
             .saw_reconnect = saw_reconnect || !step.nodes.reconnecting.empty()};
  }
  if (cmd.what < core::verb::release) owing.insert(cmd.node);
  if (cmd.what == round.what && cmd.round == round.id) round.asked.insert(cmd.node);
}

void operation_record::note_hidden_round() noexcept {
  const bool may_begin = !round.is_open || round.has_failed || round.saw_reconnect;
  if (is_held && may_begin && (step.nodes.reachable() - owing).empty()) may_hide_round = true;
}

const core::reply* operation_record::reply_to(core::verb what) const noexcept {
  const core::reply* const r = step.input.reply;
  return r != nullptr && r->to.what == what ? r : nullptr;
}

bool operation_record::opens_round(const core::command& cmd) const noexcept {
  return (cmd.what == core::verb::acquire || cmd.what == core::verb::renew) && cmd.round > round.id;
}

bool operation_record::attempt_fails() const noexcept {
  if (!is_open(core::verb::acquire) || step.told == core::event::acquired) return false;
  const auto rolls_back = [this](const core::command& cmd) {
    return cmd.what == core::verb::release && cmd.attempt == attempt;
  };
  return step.told == core::event::gave_up || round.has_timed_out || blocks_quorum(round.no) ||
         blocks_quorum(round.answered - round.yes - round.no) ||
         std::ranges::any_of(step.commands, rolls_back);
}

}  // namespace redlock::sim
