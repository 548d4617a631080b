// The places of an operation in the queues of nodes.

#include "sim/place_checker.h"

namespace redlock::sim {

void place_checker::on_join_reply(const core::reply& r) noexcept {
  if (r.answer == answer::unreachable) return;
  const bool is_out = r.to.queue == core::queueing::join_if_waiters && r.waiting == 0;
  if (is_out || (r.answer != answer::yes && !is_no(r.answer))) places_.erase(r.to.node);
}

void place_checker::judge_command(const core::command& cmd, bool may_join, bool may_hand_on,
                                  findings& found) {
  using queueing = core::queueing;
  if (cmd.what == core::verb::join) {
    found.expect(may_join, "W", "one who does not wait joins a queue");
    places_.insert(cmd.node);
  }
  const bool calls = cmd.queue == queueing::wake_and_reserve || cmd.queue == queueing::wake_only;
  const bool only_wakes = cmd.options.prompts_waiter && cmd.queue == queueing::wake_only;
  if ((calls && !only_wakes) || cmd.queue == queueing::reserve) {
    found.expect(cmd.what == core::verb::release && may_hand_on, "W",
                 "a key is handed on that was not held until now");
    found.expect(!cmd.is_resent, "W", "a release that is sent again calls again");
  }
}

// A place is left when its owner waits no more, unless it was called from there.
void place_checker::judge(core::lock_operation::state is, const core::outbox& out,
                          const core::node_view& nodes, findings& found) {
  using state = core::lock_operation::state;
  for (const core::command& cmd : out.commands()) {
    if (cmd.what == core::verb::leave) places_.erase(cmd.node);
  }
  const bool over = is == state::held || is == state::releasing || is == state::ended;
  if (!over) return;
  found.expect((places_ & (nodes.up | nodes.connecting)).empty(), "W", "a place is left behind");
  places_ = {};  // the others have an end
}

}  // namespace redlock::sim
