// traced_operation: what the checkers know about one operation of a real client.

#ifndef REDLOCK_TESTS_SIM_TRACED_OPERATION_H
#define REDLOCK_TESTS_SIM_TRACED_OPERATION_H

#include <array>
#include <list>
#include <string>
#include <vector>

#include "sim/corner_finder.h"
#include "sim/leftover_excuses.h"
#include "sim/machine.h"
#include "sim/safety_checker.h"
#include "sim/timing_checker.h"

namespace redlock::sim {

// The properties of an acquire that decide whether it may share a lock with another.
struct lock_kind {
  core::lock_mode mode = core::lock_mode::exclusive;
  core::permit_count permits = 0;
  std::string owner = {};

  [[nodiscard]] bool may_share_with(const lock_kind& o) const noexcept {
    if (!owner.empty() && owner == o.owner) return true;
    return !core::is_writer(mode) && mode == o.mode && permits == o.permits;
  }
};

struct traced_operation {
  using state = core::lock_operation::state;

  run_state& run;
  const core::lock_operation& op;
  machine& host;
  // The manager's node list. The address of this list also identifies the manager.
  const node_list& nodes;
  const std::size_t key;
  const lock_kind kind;
  const std::string base;  // The token's base, in hexadecimal.
  const real asked;
  // The longest TTL that the guards of the operation's manager must cover (D6, D11).
  const core::milliseconds guarded_ttl;
  safety_checker safety{run, host.clock, nodes, op.config()};
  timing_checker timing{run, host, op.config()};
  leftover_excuses excuses{run, host, nodes, op.config()};
  corner_finder corners{run, host};
  state was = state::idle;

  // By node: the round of the last renewal that was written.
  std::array<core::round_id, nodes_max> renewal_written{};
  // By node: the attempt of the last release that was written, apart from resent ones.
  std::array<core::attempt_id, nodes_max> release_written{};
  // True if this operation has held the lock together with a conflicting holder, and the check
  // excused that conflict because nodes had lost keys unnoticed.
  bool is_excused = false;
  // True if another operation has taken over this operation's token. This operation then counts as
  // no holder, even if its client is paused and has not processed the detach yet.
  bool is_passed_on = false;
  std::uint64_t fence = 0;  // The fence that was last checked.

  real joined = no_time;  // When the operation first joined a queue.
  // When the operation first joined the queue of a node on which its client was subscribed to
  // wake-ups.
  real queued_since = no_time;
  // Since when the operation has been in the lead's queue without a break.
  real placed_since = no_time;
  // Until this time the waiter need not take a free lock, because it may pause for longer than
  // usual between polls (W6).
  real dozes_until = 0;
  bool has_failed_join = false;  // True if that longer pause follows an error reply to a join.
  core::command poll = {};       // The waiter's last join on its lead.
  real polled_at = no_time;      // When that join was sent, or no_time once it is answered.
  // How often the waiter has been overtaken in its present place in the queue.
  std::size_t overtaken = 0;
  real overtaken_at = 0;
  real joined_readers = -1;  // When a node last admitted this reader beside another reader.
  // True if the operation's owner has held the lock while the operation waited. The operation may
  // then re-enter ahead of other waiters (E6).
  bool may_overtake = false;

  [[nodiscard]] const core::lock_config& config() const noexcept { return op.config(); }
  [[nodiscard]] bool is_waiting() const noexcept { return op.where() < state::held; }
  [[nodiscard]] bool is_held() const noexcept {
    return op.where() == state::held && !is_passed_on && host.is_alive() &&
           host.local_time() < op.valid_until();
  }
  [[nodiscard]] std::string token_start() const {
    return base + '.' + std::to_string(op.attempt()) + '@';
  }
  [[nodiscard]] std::string name() const { return host.name + " operation " + base.substr(0, 6); }
};

using operation_list = std::list<traced_operation>;

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_TRACED_OPERATION_H
