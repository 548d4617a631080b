// lock_config: all settings of one operation: those of the kernel, and those of the waiting logic.

#ifndef REDLOCK_LIB_CORE_WAITING_LOCK_CONFIG_H
#define REDLOCK_LIB_CORE_WAITING_LOCK_CONFIG_H

#include "core/safety/lease_config.h"
#include "core/waiting/backoff.h"

namespace redlock::core {

struct lock_config : lease_config {
  nanoseconds wait{0};             // How long the acquire may wait; wait_forever means no limit.
  std::uint32_t max_attempts = 0;  // 0 means no limit.
  // A pause before the first attempt, used by sets (S4) and by elections.
  nanoseconds first_pause{0};
  backoff retry;
  nanoseconds usual_hold{0};  // How long the resource is usually held; 0 if unknown.
  bool fair = false;          // True if the operation waits in queues.

  friend bool operator==(const lock_config&, const lock_config&) = default;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_LOCK_CONFIG_H
