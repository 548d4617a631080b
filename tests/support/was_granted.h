// Asks whether an acquire succeeded, for a test that has no use for the lease.

#ifndef REDLOCK_SUPPORT_WAS_GRANTED_H
#define REDLOCK_SUPPORT_WAS_GRANTED_H

#include "redlock/lease.h"

namespace redlock {

[[nodiscard]] inline bool was_granted(const result<lease>& r) { return r.has_value(); }

}  // namespace redlock

#endif  // REDLOCK_SUPPORT_WAS_GRANTED_H
