#include "api/messages/printable.h"

namespace redlock::detail {
namespace {

// Formats tenths of a unit, with one decimal below 10 units.
std::string rounded(std::int64_t tenths, const char* unit) {
  if (tenths >= 100) return std::to_string((tenths + 9) / 10) + unit;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + unit;
}

}  // namespace

std::string in_seconds(std::chrono::nanoseconds t) {
  using tenths = std::chrono::duration<std::int64_t, std::deci>;
  return rounded(std::chrono::ceil<tenths>(t).count(), " s");
}

std::string in_best_unit(std::chrono::nanoseconds t) {
  using tenths = std::chrono::duration<std::int64_t, std::ratio<1, 10'000>>;
  const std::int64_t n = std::chrono::ceil<tenths>(t).count();
  return n < 10'000 ? rounded(n, " ms") : in_seconds(t);
}

}  // namespace redlock::detail
