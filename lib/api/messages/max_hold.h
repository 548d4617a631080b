// The explanation for a lease that max_hold has stopped or ended.

#ifndef REDLOCK_LIB_API_MESSAGES_MAX_HOLD_H
#define REDLOCK_LIB_API_MESSAGES_MAX_HOLD_H

namespace redlock::detail {

// failure::message() does not put "too slow" before this text, since nothing was slow.
inline constexpr const char* max_hold_reached =
    "the lock has been held for as long as max_hold allows";

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_MESSAGES_MAX_HOLD_H
