// The enum `corner` in coverage.h describes the cases.

#include "sim/corner_finder.h"

#include <algorithm>

namespace redlock::sim {

void corner_finder::on_input(const core::lock_operation& c, const client::operation_input& input,
                             const core::outbox& out) {
  if (input.reply != nullptr) on_reply(c, *input.reply);
  const std::size_t quorum = c.config().quorum;
  const bool wait_is_over = host_.local_time() - c.scheduler().started() >= c.config().wait;
  if (awaited_admission_ && wait_is_over && host_.slow_reply_at == run_.now()) {
    run_.seen.saw(corner::outage_ends_before_admission);
  }
  if (out.emitted() == core::event::gave_up && c.error() == errc::held_by_other &&
      c.scheduler().log().presumes_holder() && c.votes().yes().size() >= quorum) {
    run_.seen.saw(corner::holder_presumed_after_slow_win);
  }
  const core::quorum_round& round = c.lock().round();
  if (follows_late_yes_ != 0 && follows_late_yes_ == c.attempt() && !round.is_open()) {
    follows_late_yes_ = 0;
    if (round.votes().yes().empty() && round.votes().no().size() >= quorum) {
      run_.seen.saw(corner::late_yes_to_reopened_attempt);
    }
  }
  if (out.emitted() == core::event::gave_up) on_failure(c);
  if (out.emitted() == core::event::gave_up && had_open_attempt_ && wait_is_over &&
      c.config().wait.count() > 0 && reopened_ > 0 &&
      c.attempt() > std::max(reopened_, last_sent_)) {
    run_.seen.saw(corner::wait_ends_unsent_reopened_attempt);
  }
  if (!round.is_open()) unsent_while_fresh_ = {};
  for (const core::command& cmd : out.commands()) {
    if (cmd.what == core::verb::acquire) last_sent_ = cmd.attempt;
    if (cmd.what == core::verb::release) release_issued_.at(cmd.node) = run_.now();
  }
  if (c.scheduler().is_reopening()) reopened_ = c.attempt();
  awaited_admission_ = c.scheduler().awaits_admission();
  had_open_attempt_ = c.has_open_attempt();
  up_ = c.scheduler().nodes().up;
  unconfirmed_ = c.lock().context().releases.unconfirmed();
}

void corner_finder::on_reply(const core::lock_operation& c, const core::reply& r) {
  const core::node_id n = r.to.node;
  if (r.to.what == core::verb::join && r.answer == answer::refused && c.scheduler().is_ending() &&
      c.where() == core::lock_operation::state::pausing) {
    run_.seen.saw(corner::join_reply_after_the_wait);
  }
  if (r.to.what == core::verb::release && r.answer == answer::unreachable && up_.contains(n) &&
      c.scheduler().nodes().up.contains(n)) {
    run_.seen.saw(corner::release_lost_while_vote_is_up);
  }
  const bool is_from_server = r.answer != answer::unsent && r.answer != answer::unreachable;
  if (is_from_server &&
      nanoseconds{run_.now() - written_.at(n)} > c.config().node_timeout * 3 / 2) {
    host_.slow_reply_at = run_.now();
  }
  if (r.to.what != core::verb::acquire) return;
  const core::quorum_round& round = c.lock().round();
  if (r.answer == answer::unsent && !run_.profile.is_standalone() &&
      host_.resumes_at() == run_.now() && c.scheduler().nodes().connecting.contains(n) &&
      round.id() == r.to.round) {
    unsent_while_fresh_.insert(n);
  }
  if (r.answer != answer::yes) return;
  if (r.to.attempt == reopened_ && c.attempt() == reopened_ + 1 && round.votes().no().empty()) {
    follows_late_yes_ = c.attempt();
  }
  const bool was_given_up =
      release_issued_.at(n) >= acquire_written_.at(n) && !unconfirmed_.contains(n);
  if (was_given_up && c.lock().context().releases.unconfirmed().contains(n) &&
      nanoseconds{run_.now() - acquire_written_.at(n)} > r.to.ttl) {
    run_.seen.saw(corner::yes_released_a_ttl_late);
  }
}

void corner_finder::on_failure(const core::lock_operation& c) {
  if (c.error() != errc::no_quorum) return;
  const core::ballot votes = c.votes();
  for (const core::node_id n : unsent_while_fresh_& votes.faults()) {
    // If a connection to the node has closed, `unreachable` would be a true answer too. Such a run
    // does not count as the wanted case.
    const bool was_disconnected = std::ranges::any_of(host_.paths, [n](const path& p) {
      return p.to.first_vote() == n && !std::ranges::all_of(p.links, &link::is_open);
    });
    if (votes.said(n) == answer::unsent && !was_disconnected) {
      run_.seen.saw(corner::acquire_unsent_on_fresh_node);
    }
  }
}

void corner_finder::on_write(const core::command& cmd) {
  written_.at(cmd.node) = run_.now();
  if (cmd.what == core::verb::acquire) acquire_written_.at(cmd.node) = run_.now();
  const fault_profile& p = run_.profile;
  if (cmd.what == core::verb::release && p.pause + p.suspend == 0 &&
      run_.now() > release_issued_.at(cmd.node)) {
    run_.seen.saw(corner::release_waits_for_window);
  }
}

}  // namespace redlock::sim
