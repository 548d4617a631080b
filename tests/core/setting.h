// What the tests of the core's parts have in common: instants, and how a node is.

#ifndef REDLOCK_TESTS_CORE_SETTING_H
#define REDLOCK_TESTS_CORE_SETTING_H

#include "core/safety/messages.h"

namespace redlock::core {

inline constexpr time_point start{std::chrono::hours{1}};
constexpr time_point at(nanoseconds since_start) { return start + since_start; }

inline constexpr bool up = true;
inline constexpr bool down = false;
inline constexpr nanoseconds node_timeout = std::chrono::milliseconds{50};

}  // namespace redlock::core

#endif  // REDLOCK_TESTS_CORE_SETTING_H
