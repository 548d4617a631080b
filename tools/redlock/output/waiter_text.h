// The clients that wait for a lock, as `status`, `list` and `top` print them.

#ifndef REDLOCK_TOOLS_WAITER_TEXT_H
#define REDLOCK_TOOLS_WAITER_TEXT_H

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "output/json_line.h"
#include "redlock/status.h"

namespace redlock::tool {

// "2 processes wait", and a line for each. Empty if none is known to wait.
[[nodiscard]] std::string waiter_lines(const lock_status& seen);

// For a cell of a table: "web-2, web-3 and 4 more", or "-" without a name. `count` includes those
// that are not in `waiters`.
[[nodiscard]] std::string waiter_names(const std::vector<lock_waiter>& waiters, std::size_t count);

// "12.3 s", or "-".
[[nodiscard]] std::string waited_text(std::optional<std::chrono::milliseconds> waited);

// Adds "waiters":[{"client","shared","permits","waited_ms"}] and "longest_wait_ms" to an object.
// Missing values are null.
void add_waiters(json& to, const std::vector<lock_waiter>& waiters,
                 std::optional<std::chrono::milliseconds> longest_wait);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_WAITER_TEXT_H
