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
  const node_list& nodes;  // The node list. Its address also identifies the operation's manager.
  const std::size_t key;
  const lock_kind kind;
  const std::string base;  // The token's base, in hexadecimal.
  const real asked;
  // The longest TTL that the guards of the operation's manager must cover (D6, D11).
  const core::milliseconds guarded_ttl;
  safety_checker safety{run, host.clock, nodes, op.config()};
  timing_checker timing{run, host, op.config()};
  leftover_excuses excuses{run, host, op.config().ttl};
  corner_finder corners{run, host};
  state was = state::idle;

  // By node: the round of the last renewal that was written.
  std::array<core::round_id, nodes_max> renewal_written{};
  // True if it has a conflicting holder, but the unnoticed loss of keys excuses that.
  bool is_excused = false;
  // True if another operation has taken over its token. A paused client may not have told this
  // operation of the detach yet.
  bool is_passed_on = false;
  std::uint64_t fence = 0;  // The fence that was last checked.

  real joined = no_time;        // When it first joined a queue.
  real queued_since = no_time;  // When it first joined on a node that can wake it.
  real placed_since = no_time;  // Since when it has been in the lead's queue without a break.
  real dozes_until = 0;  // The end of a pause that is longer than that between ordinary polls.
  bool has_failed_join = false;  // True if that pause follows an error reply to a join.
  std::size_t overtaken = 0;     // How often it has been overtaken in its present place.
  real overtaken_at = 0;
  real joined_readers = -1;   // When a node last admitted it beside another reader.
  bool may_overtake = false;  // True if its owner has held the lock while it waited (E6).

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
