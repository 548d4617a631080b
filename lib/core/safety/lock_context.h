// lock_context: the state that lock_fsm shares with its quorum_round and its held_lease.

#ifndef REDLOCK_LIB_CORE_SAFETY_LOCK_CONTEXT_H
#define REDLOCK_LIB_CORE_SAFETY_LOCK_CONTEXT_H

#include <optional>

#include "core/safety/lease_config.h"
#include "core/safety/release_tracker.h"
#include "core/safety/types.h"

namespace redlock::core {

// The states are in the order of an operation's life, and code compares them with < and >.
// lock_fsm.h shows the transitions.
enum class lock_state : std::uint8_t {
  idle,       // No attempt is open.
  acquiring,  // An attempt is open.
  adopting,   // The operation is renewing a token from another lease, to take it over (T3).
  held,
  expiring,  // Still held, but the stop signal has fired, so the lease is not renewed (N5).
  lost,      // The lease has ended, but keeps its keys while its work may be stopping (R5).
  releasing,
  ended,     // The operation is over, but may still be resending releases.
  detached,  // The operation is over and releases nothing, since another lease may use its keys.
};

struct lock_context {
  const lease_config* config;
  operation_id id;
  jitter random;
  release_tracker releases;
  node_availability nodes;
  attempt_id attempt = 0;  // The number of the latest attempt.
  permit_id permit = 0;    // The permit that the latest attempt asks for; 0 for other locks.
  lock_state state = lock_state::idle;
  // The node on which the release has handed its token to a waiter, or may have (W2, R7).
  std::optional<node_id> waker = {};
  errc error = errc::not_held;  // The reason for the latest failure.

  [[nodiscard]] bool is_held() const noexcept {
    return state == lock_state::held || state == lock_state::expiring;
  }
  // True if the nodes outside `some` are too few to form a quorum.
  [[nodiscard]] bool blocks_quorum(node_set some) const noexcept {
    return some.size() > config->nodes - config->quorum;
  }
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_LOCK_CONTEXT_H
