// traced_operation: what the checkers know about one operation of a real client.

#ifndef REDLOCK_TESTS_SIM_TRACED_OPERATION_H
#define REDLOCK_TESTS_SIM_TRACED_OPERATION_H

#include <array>
#include <list>
#include <set>
#include <string>
#include <vector>

#include "sim/machine.h"
#include "sim/operation_checker.h"

namespace redlock::sim {

// Whether two holders may have a lock at the same time.
struct lock_kind {
  core::lock_mode mode = core::lock_mode::exclusive;
  core::slot_id permits = 0;
  std::string owner = {};

  [[nodiscard]] bool may_share_with(const lock_kind& o) const noexcept {
    if (!owner.empty() && owner == o.owner) return true;
    return !core::is_writer(mode) && mode == o.mode && permits == o.permits;
  }
};

struct traced_operation {
  using state = core::lock_operation::state;

  const core::lock_operation& op;
  const machine& host;
  const node_list& nodes;  // also identifies its lock_manager
  const std::size_t key;
  const lock_kind kind;
  const std::string base;  // in hexadecimal
  const real asked;
  operation_checker rules{op.config()};
  state was = state::idle;

  std::array<real, nodes_max> key_set{};      // by vote: when it last set or extended the key
  std::array<real, nodes_max> key_written{};  // the same, by an acquire or refill that may set it
  std::array<real, nodes_max> voted{};        // by node: the same, for the last yes received
  std::array<core::round_id, nodes_max> renewal_written{};  // by node: the round of the last one
  real confirmed_since = 0;      // the start of its last successful round
  std::size_t confirmed_on = 0;  // votes
  bool is_excused = false;       // it lost more keys than it can withstand, and has a rival holder
  bool is_passed_on =
      false;  // detached, although a paused client may not have told the operation yet
  std::uint64_t fence = 0;  // as last checked

  // By vote: the servers that have set or extended the key since its last command was written.
  std::array<std::set<core::node_id>, nodes_max> set_by{};
  // By node: the server of the last yes received. Null if a late command on another master makes
  // that ambiguous.
  std::array<const server*, nodes_max> voter{};

  real written = no_time;       // its last command, if it has had no input since
  real joined = no_time;        // a queue, for the first time
  real queued_since = no_time;  // on a node that can wake it
  real placed_since = no_time;  // in the lead's queue, without a break
  std::size_t overtaken = 0;    // since then
  real overtaken_at = 0;
  real joined_readers = -1;   // when a node last admitted it beside another reader
  bool may_overtake = false;  // its owner has held the lock while it waited (E6)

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
