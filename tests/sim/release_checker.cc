// The keys that an operation may have set, and the releases that it owes for them.

#include "sim/release_checker.h"

#include <algorithm>

namespace redlock::sim {

void release_checker::on_key_command(const core::command& cmd, ns now) noexcept {
  stands_until_[cmd.node] = std::max(stands_until_[cmd.node], now + length(cmd.ttl));
}

void release_checker::on_vote(const core::reply& r, bool is_current) noexcept {
  if (r.answer == answer::unsent) maybe_free_.insert(r.to.node);
  const bool set_nothing =
      r.answer == answer::unsent || r.answer == answer::refused || r.answer == answer::foreign;
  if (is_current && r.to.what == core::verb::acquire && set_nothing) unsure_.erase(r.to.node);
}

void release_checker::on_release_reply(const core::reply& r, bool is_current, bool was_granted,
                                       core::node_set up) noexcept {
  const core::node_id n = r.to.node;
  // Where nothing was set it only left the queue, and is not owed.
  const bool owed = was_granted || unsure_.contains(n);
  // A timer sends it again after any other fault, and if the vote is up on another server (V8).
  const bool awaits_connection = r.answer == answer::unreachable && !up.contains(n);
  if (!awaits_connection) release_lost_.erase(n);
  if (awaits_connection && is_current && owed) {
    release_lost_.insert(n);
    owed_until_[n] = stands_until_[n];
  }
  if (r.answer == answer::yes || is_no(r.answer)) maybe_free_.insert(n);
}

// R1: at once, everywhere the acquire may have gone.
void release_checker::judge_rollback(const core::outbox& out, core::attempt_id attempt,
                                     const core::node_view& before, const core::node_view& nodes,
                                     findings& found) const {
  core::node_set released;
  for (const core::command& cmd : out.commands()) {
    if (cmd.what == core::verb::release && cmd.attempt == attempt) released.insert(cmd.node);
  }
  // Where the connection is new, what is owed is asked for in order (R2).
  const core::node_set due =
      unsure_ & (nodes.up | nodes.connecting) & (before.up | before.connecting);
  found.expect((due - released).empty(), "R1", "a failed attempt is not taken back everywhere");
}

// R2: a release that was lost with its connection goes out with the next one. Only where no answer
// can have settled it, and the key that it was about may still be there.
void release_checker::judge_owed(const core::outbox& out, const load_checker& load,
                                 const core::node_view& before, const core::node_view& nodes,
                                 ns now, findings& found) const {
  core::node_set released;
  for (const core::command& cmd : out.commands()) {
    if (cmd.what == core::verb::release) released.insert(cmd.node);
  }
  for (const core::node_id n : release_lost_ - maybe_free_) {
    if (!nodes.up.contains(n) || before.up.contains(n) || now >= owed_until_[n]) continue;
    // A vote can come up again while the resent release is still on its way (A4, V8).
    found.expect(
        released.contains(n) || found.exempts(exemption::resend_under_way, load.owes_release(n)),
        "R2", "an owed release is not sent on the next connection");
  }
}

}  // namespace redlock::sim
