// Short guards for tests that cannot wait for a minute. Link the CMake target short_guards.

#ifndef REDLOCK_TESTS_SHORT_GUARDS_SHORT_GUARDS_H
#define REDLOCK_TESTS_SHORT_GUARDS_SHORT_GUARDS_H

#include <chrono>

#include "api/config/ttl_limit.h"

namespace redlock::detail {

// Sets ttl_limit() for every lock_manager of this process, and with it the default of
// options::max_ttl. All other clients of the same nodes must use the same limit, or two may hold
// one lock.
void shorten_ttl_limit(std::chrono::milliseconds to) noexcept;

}  // namespace redlock::detail

#endif  // REDLOCK_TESTS_SHORT_GUARDS_SHORT_GUARDS_H
