#include "diagnostics/clock_offset.h"

#include <algorithm>

namespace redlock::tool {

std::optional<clock_offset> clock_offset_of(const node_report& n,
                                            const std::vector<node_report>& all) {
  if (!n.clock_ahead) return {};
  std::vector<std::chrono::nanoseconds> ahead;
  for (const node_report& other : all) {
    if (other.clock_ahead) ahead.push_back(*other.clock_ahead);
  }
  std::ranges::sort(ahead);
  const std::chrono::nanoseconds median = ahead[ahead.size() / 2];
  if (ahead.size() == 1 || median - ahead[(ahead.size() - 1) / 2] > clocks_apart_max) {
    return clock_offset{.ahead = *n.clock_ahead};
  }
  return clock_offset{.ahead = *n.clock_ahead - median, .is_from_median = true};
}

}  // namespace redlock::tool
