// Follows the writes and replies of one operation, node by node.

#include "sim/leftover_excuses.h"

#include <algorithm>
#include <utility>

namespace redlock::sim {

void leftover_excuses::on_write(const core::command& cmd) noexcept {
  if (cmd.what > core::verb::release) return;
  written_at_.at(cmd.node) = run_.now();
  just_written_.insert(cmd.node);
  if (cmd.what == core::verb::release) return;
  key_written_at_.at(cmd.node) = run_.now();
  may_have_key_.insert(cmd.node);
}

void leftover_excuses::on_step(const operation_step& step) noexcept {
  // A client that pauses in the middle of a write sends the rest of the command after the pause. So
  // a pause that outlasts the TTL excuses a key on that node.
  for (const core::node_id n : std::exchange(just_written_, {})) {
    if (host_.resumes_at() - written_at_.at(n) > ttl_) delayed_.insert(n);
  }
  if (const core::reply* const r = step.input.reply) {
    const core::node_id n = r->to.node;
    if (r->to.what < core::verb::release && r->answer == answer::unreachable) {
      lost_command_.insert(n);
      // The knob `aimed` can delay a command for a whole TTL. If the reply is then lost, the client
      // cannot know that the key was set so late.
      if (run_.profile.aimed != 0 && run_.now() - key_written_at_.at(n) > ttl_) delayed_.insert(n);
    }
    const bool is_gone =
        r->answer == answer::yes || r->answer == answer::absent || r->answer == answer::foreign;
    if (r->to.what == core::verb::release && is_gone) {
      may_have_key_.erase(n);
      unconfirmed_.erase(n);
    }
  }
  for (const core::command& cmd : step.commands) {
    if (cmd.what == core::verb::release) unconfirmed_.insert(cmd.node);
  }
  up_ = step.nodes.up;
  unconfirmed_ = unconfirmed_ | lost_command_ | (may_have_key_ - up_);
}

void leftover_excuses::on_releases_forgotten(std::size_t ended, std::size_t max_locks) noexcept {
  if (ended > max_locks) forgotten_ = (unconfirmed_ - up_) & disturbed();
}

void leftover_excuses::on_manager_closed(real since) noexcept {
  // The 1 % less allows for a fast client clock.
  const bool has_waited = run_.now() - since >= timeout_ * 99 / 100;
  closed_ = has_waited ? unconfirmed_ : unconfirmed_ & disturbed();
}

// Returns the nodes with which the simulator has seen trouble since the key was last written there:
// an error reply, or a connection that has ended or was silent for long enough to be suspected
// (A6). With Sentinel or Cluster, the trouble may be on any server of the deployment.
core::node_set leftover_excuses::disturbed() const noexcept {
  const ns suspicion = run_.profile.suspicion_ms * ms;
  const ns silence = (suspicion != 0 ? std::min(suspicion, timeout_) : timeout_) * 99 / 100;
  core::node_set all;
  for (core::node_id n = 0; n < nodes_.size(); ++n) {
    const real since = key_written_at_.at(n);
    const auto has_failed = [&](const auto& one) {
      return one->last_silent_for(silence) >= since ||
             (!one->is_open() && one->ended_at() >= since);
    };
    for (const path& p : host_.paths) {
      if (!p.to.may_serve(nodes_[n])) continue;
      if (p.last_error >= since || std::ranges::any_of(p.links, has_failed)) all.insert(n);
    }
  }
  return all;
}

std::optional<exemption> leftover_excuses::of(core::node_id n) const noexcept {
  if (closed_.contains(n)) return exemption::closed_unfinished;
  if (forgotten_.contains(n)) return exemption::forgotten_releases;
  if (delayed_.contains(n)) return exemption::delayed_command;
  return {};
}

}  // namespace redlock::sim
