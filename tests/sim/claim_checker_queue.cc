// The places of a claim in the queues of nodes.

#include "sim/claim_checker.h"

namespace redlock::sim {

// W: who queues, and what a release may do for others.
void claim_checker::judge_queueing(const core::command& cmd, state is) {
  using queueing = core::queueing;
  if (cmd.what == core::verb::join) {
    expect(is == state::pausing && terms_.fair && terms_.wait > core::nanoseconds{0}, "W",
           "one who does not wait joins a queue");
    places_.insert(cmd.node);
  }
  const bool calls = cmd.queue == queueing::call || cmd.queue == queueing::free;
  const bool only_wakes = cmd.options.is_rollback && cmd.queue == queueing::free;
  if ((calls && !only_wakes) || cmd.queue == queueing::keep) {
    expect(cmd.what == core::verb::release && released_at_ != 0 && !was_lost_, "W",
           "a key is handed on that was not held until now");
    expect(!cmd.again, "W", "a release that is sent again calls again");
  }
}

// A place is left when its owner waits no more, unless it was called from there.
void claim_checker::judge_places(state is, const core::outbox& out, const core::reach& nodes) {
  for (const core::command& cmd : out.commands()) {
    if (cmd.what == core::verb::leave) places_.erase(cmd.node);
  }
  const bool over = is == state::held || is == state::releasing || is == state::ended;
  if (!over) return;
  expect((places_ & (nodes.up | nodes.fresh)).empty(), "W", "a place is left behind");
  places_ = {};  // the others have an end
}

}  // namespace redlock::sim
