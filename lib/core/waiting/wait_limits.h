// wait_limits: the times that follow from an acquire's wait (G4).

#ifndef REDLOCK_LIB_CORE_WAITING_WAIT_LIMITS_H
#define REDLOCK_LIB_CORE_WAITING_WAIT_LIMITS_H

#include "core/safety/types.h"

namespace redlock::core {

struct wait_limits {
  time_point start;
  nanoseconds wait;     // 0 for a single try
  time_point end;       // when it gives up; `never` for a single try
  nanoseconds timeout;  // of one attempt

  // The last ordinary attempt needs enough time that a busy machine does not make a held lock look
  // like nodes that do not reply.
  [[nodiscard]] time_point last_start() const noexcept {
    return end == never ? never
                        : end - std::min<nanoseconds>({timeout, milliseconds{10}, wait / 10});
  }

  // The latest end of a pause that includes `now`. Two more attempts start just before the end of
  // the wait, for a lock that is freed late.
  [[nodiscard]] time_point pause_until(time_point now) const noexcept {
    for (const time_point at : {last_start(), end - milliseconds{3}, end - milliseconds{1}}) {
      if (now < at) return at;
    }
    return end;
  }

  // How long it waits for connections. Before the first attempt, that is at least a timeout.
  [[nodiscard]] time_point contact_until(bool is_first) const noexcept {
    return is_first ? std::max(end, start + timeout) : end;
  }
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_WAIT_LIMITS_H
