// lock_context: the state that the parts of a lock_fsm share.

#ifndef REDLOCK_LIB_CORE_SAFETY_LOCK_CONTEXT_H
#define REDLOCK_LIB_CORE_SAFETY_LOCK_CONTEXT_H

#include "core/safety/lease_config.h"
#include "core/safety/release_tracker.h"
#include "core/safety/types.h"

namespace redlock::core {

// In the order of an operation's life, which comparisons rely on. lock_fsm.h shows the transitions.
enum class lock_state : std::uint8_t {
  idle,       // before and between attempts
  acquiring,  // an attempt is under way
  adopting,   // a renewal under a token from another lease is under way (T3)
  held,
  expiring,  // held, but the stop signal has fired, so nothing extends the lease (N5)
  lost,      // the release waits for the stop signal (N5)
  releasing,
  ended,     // only owed releases are left
  detached,  // the keys stay, and may be another lease's, so none is released
};

struct lock_context {
  const lease_config* config;
  operation_id id;
  jitter random;
  release_tracker releases;
  node_availability nodes;
  attempt_id attempt = 0;  // the latest
  permit_id permit = 0;    // of that attempt
  lock_state state = lock_state::idle;
  errc error = errc::not_held;  // the reason for the latest failure

  [[nodiscard]] bool is_held() const noexcept {
    return state == lock_state::held || state == lock_state::expiring;
  }
  // Whether so many nodes are in the set that the others cannot form a quorum.
  [[nodiscard]] bool blocks_quorum(node_set some) const noexcept {
    return some.size() > config->nodes - config->quorum;
  }
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_LOCK_CONTEXT_H
