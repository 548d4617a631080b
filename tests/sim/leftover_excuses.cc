// Follows the writes and replies of one operation, node by node.

#include "sim/leftover_excuses.h"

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
  if (ended > max_locks) forgotten_ = unconfirmed_ - up_;
}

std::optional<exemption> leftover_excuses::of(core::node_id n) const noexcept {
  if (closed_.contains(n)) return exemption::closed_unfinished;
  if (forgotten_.contains(n)) return exemption::forgotten_releases;
  if (delayed_.contains(n)) return exemption::delayed_command;
  return {};
}

}  // namespace redlock::sim
