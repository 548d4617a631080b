// Formats text and durations for messages.

#ifndef REDLOCK_LIB_API_MESSAGES_PRINTABLE_H
#define REDLOCK_LIB_API_MESSAGES_PRINTABLE_H

#include <chrono>
#include <string>
#include <string_view>

#include "util/text.h"

namespace redlock::detail {

using util::append_printable;

// "59 s", "9.6 s", "0.2 s": rounded up, so that a wait is never understated.
[[nodiscard]] std::string in_seconds(std::chrono::nanoseconds t);

// The same, but below a second "210 ms", "0.4 ms".
[[nodiscard]] std::string in_best_unit(std::chrono::nanoseconds t);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_MESSAGES_PRINTABLE_H
