// clock_offset: how far a master's clock is from the others. No I/O.

#ifndef REDLOCK_TOOLS_CLOCK_OFFSET_H
#define REDLOCK_TOOLS_CLOCK_OFFSET_H

#include <chrono>
#include <optional>
#include <vector>

#include "diagnostics/diagnosis.h"

namespace redlock::tool {

// The default of options::max_clock_offset.
inline constexpr std::chrono::nanoseconds clocks_apart_max = std::chrono::seconds{1};

struct clock_offset {
  std::chrono::nanoseconds ahead{0};  // negative if the clock is behind
  bool is_from_median = false;        // Otherwise, it is from this machine's clock.
};

// Compares the clock of `n`, which is one of `all`, with their median. This machine's clock takes
// the median's place if the masters cannot tell which is right: if there is only one, or if the two
// middle ones disagree. Empty if the master has not shown its time.
[[nodiscard]] std::optional<clock_offset> clock_offset_of(const node_report& n,
                                                          const std::vector<node_report>& all);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_CLOCK_OFFSET_H
