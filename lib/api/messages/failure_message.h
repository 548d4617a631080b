// Formats a failure as one line for people.

#ifndef REDLOCK_LIB_API_MESSAGES_FAILURE_MESSAGE_H
#define REDLOCK_LIB_API_MESSAGES_FAILURE_MESSAGE_H

#include <string>
#include <string_view>

#include "redlock/failure.h"

namespace redlock::detail {

// Starts with the cause, and lists nodes that gave the same answer together. `explanation` may be
// empty. The result is printable ASCII, and contains no token.
[[nodiscard]] std::string failure_message(const failure& why, std::string_view explanation);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_MESSAGES_FAILURE_MESSAGE_H
