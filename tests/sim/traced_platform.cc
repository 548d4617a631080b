// Passes each input of an operation to the checkers, the coverage counts and the history.

#include "sim/traced_platform.h"

#include <algorithm>
#include <bit>

#include "core/words.h"
#include "protocol/stored_format.h"
#include "sim/broken_clients.h"

namespace redlock::sim {
namespace {

std::string describe_command(const core::command& c) {
  return std::string(core::word(c.what)) + ' ' + std::to_string(c.attempt) + " at node " +
         std::to_string(c.node);
}

std::string describe_step(const traced_operation& c, const client::operation_input& input,
                          const core::outbox& out) {
  constexpr std::array names{"acquire",       "queue",       "early attempt",  "admit",
                             "adopt",         "take_back",   "detach",         "cancel",
                             "renew",         "renew for",   "set_config",     "release",
                             "release after", "saw expiry",  "stop signalled", "nodes changed",
                             "clock step",    "reconnected", "wake-up",        "prompt",
                             "reply to ",     "timer",       "admitted",       "forget releases"};
  std::string line = c.name() + ": " + names.at(static_cast<std::size_t>(input.what));
  if (input.reply != nullptr)
    line += describe_command(input.reply->to) + ": " + std::string(word(input.reply->answer));
  if (c.op.where() != c.was) line.append(" -> ").append(word(c.op.where()));
  if (out.emitted() != core::event::none) line.append("; tells ").append(word(out.emitted()));
  for (const core::command& one : out.commands()) line.append("; ").append(describe_command(one));
  return line;
}

// Adds a command to the history's hash. Some pairs of fields are hashed as their sum, since no
// command uses both fields of a pair.
void record(history& log, const core::command& c) {
  using core::queueing;
  const queueing queue = c.queue == queueing::join_if_waiters ? queueing::count_waiters : c.queue;
  core::command_options options = c.options;
  options.has_turn = options.has_turn || options.passes_no_turn;
  options.passes_no_turn = false;
  for (const std::uint64_t field : std::initializer_list<std::uint64_t>{
           c.node, static_cast<std::uint64_t>(c.what), static_cast<std::uint64_t>(queue), c.attempt,
           c.round + c.join_id, c.is_resent || c.is_extra_refill,
           std::bit_cast<std::uint16_t>(options), c.permit,
           static_cast<std::uint64_t>(c.ttl.count()) + c.streak_ms, c.fence}) {
    log.mix(field);
  }
}

void record(history& log, const core::lock_operation& c, const core::outbox& out) {
  for (const core::command& one : out.commands()) record(log, one);
  log.mix(static_cast<std::uint64_t>(c.where()));
  log.mix(static_cast<std::uint64_t>(out.emitted()));
  log.mix(static_cast<std::uint64_t>(c.next_timer().time_since_epoch().count()));
  log.mix(static_cast<std::uint64_t>(c.valid_until().time_since_epoch().count()));
  if (out.emitted() == core::event::gave_up || out.emitted() == core::event::renew_failed) {
    log.mix(static_cast<std::uint64_t>(c.error()));
    log.mix(c.votes().no().size());
  }
}

}  // namespace

client::internal_limits traced_platform::limits() const noexcept {
  const fault_profile& p = run_.profile;
  const bool ignores_limit = p.broken_client != 0 && p.only_check == knob_for(check::attempt_limit);
  return {.attempt = core::milliseconds{p.attempt_limit_ms * (ignores_limit ? 2 : 1)},
          .witness_window = core::milliseconds{p.witness_window_ms},
          .work_limit = static_cast<std::size_t>(p.watchers),
          .window = static_cast<std::size_t>(p.window),
          .batch_items = static_cast<std::size_t>(p.batch_items),
          .adaptive_timeout = p.suspicion_ms != 0 ? core::nanoseconds{0} : core::nanoseconds::max(),
          .suspicion_min = core::milliseconds{std::min(p.suspicion_ms, p.node_timeout_ms)}};
}

traced_operation& traced_platform::find(const core::lock_operation& c) noexcept {
  return *std::ranges::find_if(checkers_.operations,
                               [&c](const traced_operation& one) { return &one.op == &c; });
}

void traced_platform::on_open(const core::lock_operation& c, std::string_view key,
                              std::string_view owner, std::string_view token) noexcept {
  const core::lock_config& config = c.config();
  checkers_.operations.push_back({.run = run_,
                                  .op = c,
                                  .host = host_,
                                  .nodes = nodes_,
                                  .key = index_of_key(key),
                                  .kind = {config.mode, config.permits, std::string(owner)},
                                  .base = token.empty()
                                              ? protocol::hexadecimal(c.id())
                                              : std::string(token.substr(0, protocol::base_digits)),
                                  .asked = run_.now(),
                                  .guarded_ttl = guarded_ttl_});
  checkers_.safety.on_open(checkers_.operations.back());
  if (token.empty()) return;
  checkers_.safety.allow_leftovers(checkers_.operations.back(), exemption::handed_token);
  for (traced_operation& earlier : checkers_.operations) {
    if (&earlier.op != &c && token.starts_with(earlier.base)) earlier.is_passed_on = true;
  }
}

void traced_platform::on_input(const core::lock_operation& c, const client::operation_input& input,
                               const core::outbox& out, core::time_point /*now*/) noexcept {
  if (++run_.inputs_in_event > 100'000) run_.abandon("an operation spins");
  if (run_.is_over) return;
  traced_operation& traced = find(c);
  run_.note([&] { return describe_step(traced, input, out); });
  record(run_.log, c, out);
  check_safety(traced, input, out);
  traced.corners.on_input(c, input, out);
  check_timing(traced, input, out);
  note_input(traced, input);
  // The remaining checks skip these inputs, which change no state and act on no deadline.
  using enum client::operation_input::kind;
  const bool is_ignored = input.what == cancel && c.where() == traced.was && !traced.is_waiting();
  if (is_ignored || input.what == set_config || input.what == on_reconnected ||
      input.what == forget_releases)
    return;
  note_holder(traced, input);
  if (out.emitted() == core::event::acquired && traced.kind.mode == core::lock_mode::exclusive)
    host_.last_exclusive_base.at(traced.key) = traced.base;
  note_unwritten_renewal(traced);
  for (const core::command& sent : out.commands()) {
    if (sent.what == core::verb::join) checkers_.liveness.on_join(traced, sent);
  }
  checkers_.liveness.on_input(traced, out.emitted());
  checkers_.contention.on_input(traced, out);
  if (run_.profile.burst != 0) check_burst(c, out.emitted());
  run_.seen.saw(out.emitted());
  if (c.lock().exceeded_attempt_limit()) run_.seen.saw(watched::overdue);
  run_.seen.saw(std::exchange(traced.was, c.where()), c.where());
  count_nodes(c.scheduler().nodes());
}

void traced_platform::check_safety(traced_operation& c, const client::operation_input& input,
                                   const core::outbox& out) {
  const fault_profile& p = run_.profile;
  operation_output claimed{.told = out.emitted(),
                           .commands = {out.commands().begin(), out.commands().end()},
                           .is_held = c.op.where() == traced_operation::state::held,
                           .valid_until = local(c.op.valid_until()),
                           .fence = c.op.fence(),
                           .round_start = local(c.op.attempt_start())};
  if (p.broken_client != 0) {
    break_output(p, claimed);
    // Plants the bug for check::lease: the operation counts as detached, but its lease stays held.
    if (p.only_check == knob_for(check::lease) && out.emitted() == core::event::renewed)
      c.is_passed_on = true;
  }
  if (input.what == client::operation_input::kind::set_config) c.safety.on_new_terms(c.config());
  c.safety.judge(input, claimed);
  if (input.reply != nullptr && input.reply->answer == answer::yes)
    checkers_.safety.on_vote(c, *input.reply);
  if (out.emitted() == core::event::acquired || out.emitted() == core::event::renewed)
    checkers_.safety.on_success(c, out.emitted());
}

void traced_platform::note_unwritten_renewal(const traced_operation& c) {
  const core::quorum_round& round = c.op.lock().round();
  std::vector<const path*>& unwritten_on = host_.renewal_delays[c.base].unwritten_on;
  unwritten_on.clear();
  if (!round.is_open() || round.is_late() ||
      (round.kind() != core::round_kind::renew && round.kind() != core::round_kind::last_extension))
    return;
  for (const core::node_id n : round.votes().pending()) {
    if (c.renewal_written.at(n) == round.id()) continue;
    // During a failover, the client may still use any earlier master. So all paths count until the
    // node's owner is settled.
    const bool is_settled = checkers_.nodes.is_settled(nodes_[n]);
    const core::node_id master = checkers_.nodes.master_of(c.key, nodes_[n]);
    for (const path& p : host_.paths) {
      if (!is_settled || p.to.id == master) unwritten_on.push_back(&p);
    }
  }
}

void traced_platform::note_holder(const traced_operation& c, const client::operation_input& input) {
  real& until = host_.saw_holder_until.at(c.key);
  if (c.is_held()) until = std::max(until, host_.clock.when(local(c.op.valid_until())));
  const core::reply* const r = input.reply;
  if (r != nullptr && (r->answer == answer::refused || r->answer == answer::foreign)) {
    until = std::max(until, run_.now() + 1);
    if (r->to.options.reenters_only) {
      host_.reentry_refused_at.at(c.key).at(nodes_[r->to.node]) = run_.now();
    }
  }
}

// Checks that a burst of calls causes no timeout or loss. The nodes of such a world answer at once,
// so any failure comes from the client's own overload (A1).
void traced_platform::check_burst(const core::lock_operation& c, core::event told) {
  if (run_.skips(check::burst, exemption::paused_client, run_.profile.pause != 0)) return;
  // A short wait may end before the manager's first connection is ready. That failure is not caused
  // by overload (G4).
  const bool was_connected =
      c.attempt() > 0 || c.scheduler().log().basis() == core::attempt_log::evidence::outage;
  const bool has_failed =
      (told == core::event::gave_up && c.error() == errc::no_quorum && was_connected) ||
      told == core::event::renew_failed || told == core::event::unconfirmed;
  // A first attempt must always be sent. Only a retry may stay unsent, if the wait ends first.
  const bool was_unsent = c.attempt() == 1 && c.scheduler().is_reopening();
  run_.expect(check::burst, !has_failed && !was_unsent, "A1", "the client times itself out");
  run_.expect(check::burst, told != core::event::lost, "A5", "a lease is lost in a burst");
}

void traced_platform::check_timing(traced_operation& c, const client::operation_input& input,
                                   const core::outbox& out) {
  const operation_step step{.input = input,
                            .nodes = c.op.lock().context().nodes,
                            .commands = out.commands(),
                            .told = out.emitted(),
                            .error = c.op.error(),
                            .valid_until = local(c.op.valid_until()),
                            .fence = c.op.fence()};
  if (input.what == input_kind::set_config) c.timing.on_new_config(c.config());
  c.timing.judge(step);
  c.excuses.on_step(step);
}

void traced_platform::note_input(traced_operation& c, const client::operation_input& input) {
  switch (input.what) {
    case input_kind::detach:
      return checkers_.safety.allow_leftovers(c, exemption::handed_token);
    case input_kind::release_after:
      return checkers_.safety.allow_last_extension(c);
    case input_kind::on_clock_step:
      return run_.seen.saw(watched::stepped);
    case input_kind::on_wakeup:
      c.dozes_until = 0;
      return run_.seen.saw(queueing_event::told);
    case input_kind::on_reply:
      if (!input.is_discounted) return on_reply(c, *input.reply);
      run_.seen.saw(watched::discounted);
      return on_reply(c, {.to = input.reply->to, .answer = answer::guarded});
    case input_kind::forget_releases: {
      const auto ended = std::ranges::count_if(checkers_.operations, [this](const auto& one) {
        return &one.nodes == &nodes_ && one.op.where() > traced_operation::state::held;
      });
      return c.excuses.on_releases_forgotten(static_cast<std::size_t>(ended), max_locks_);
    }
    default:
      return;
  }
}

void traced_platform::on_reply(traced_operation& c, const core::reply& r) {
  const core::node_set guarded = c.op.scheduler().nodes().guarded;
  run_.seen.saw(r.to.what, r.answer);
  if (r.to.what == core::verb::join) checkers_.liveness.on_join_reply(c, r);
  if (r.would_deadlock) run_.seen.saw(sharing::deadlock);
  if (r.answer == answer::guarded) run_.seen.saw(watched::voided);
  if (r.answer != answer::yes) return;
  if (r.to.options.extends_only) run_.seen.saw(watched::extended);
  if (r.to.what != core::verb::acquire) return;
  if (guarded.contains(r.to.node)) run_.seen.saw(watched::vote_refused);
  if (r.to.queue == core::queueing::take_over) run_.seen.saw(queueing_event::took_over);
}

void traced_platform::count_nodes(const core::node_view& known) {
  const core::node_set before = std::exchange(guarded_, known.guarded);
  if (!((before & known.up) - known.guarded).empty()) run_.seen.saw(watched::waited_out);
  if (!known.duplicate.empty()) run_.seen.saw(watched::duplicate);
  if (!(known.up - known.queues).empty()) run_.seen.saw(queueing_event::silent);
}

void traced_platform::on_write(const core::lock_operation& c, const core::command& command,
                               core::time_point now) noexcept {
  traced_operation& traced = find(c);
  if (command.what == core::verb::renew) {
    if (now > c.attempt_start()) host_.renewal_delays[traced.base].written_late_at = run_.now();
    traced.renewal_written.at(command.node) = command.round;
    note_unwritten_renewal(traced);
  }
  if (command.what == core::verb::release && !command.is_resent &&
      std::exchange(traced.release_written.at(command.node), command.attempt) == command.attempt) {
    host_.release_rewritten_at[traced.base] = run_.now();
  }
  traced.safety.judge_write(command);
  traced.corners.on_write(command);
  traced.timing.judge_write(command);
  traced.excuses.on_write(command);
}

void traced_platform::on_close(const core::lock_operation& c) noexcept {
  if (closing_since_ != no_time) find(c).excuses.on_manager_closed(closing_since_);
  checkers_.safety.on_finished(find(c));
  host_.renewal_delays[find(c).base].unwritten_on.clear();
  checkers_.operations.remove_if([&c](const traced_operation& one) { return &one.op == &c; });
}

}  // namespace redlock::sim
