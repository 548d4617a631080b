// The buckets and the sum of a histogram.

#include "redlock/metrics.h"

#include <numeric>

namespace redlock {

void histogram::add(std::chrono::nanoseconds d) noexcept {
  std::size_t bucket = 0;  // one by one, since most durations are short
  while (bucket < bounds.size() && bounds[bucket] < d) ++bucket;
  ++counts_[bucket];
  if (__builtin_add_overflow(sum_, d.count(), &sum_)) wraps_ += d.count() > 0 ? 1 : -1;
}

std::chrono::duration<double> histogram::sum() const noexcept {
  const double exact = static_cast<double>(sum_) + (static_cast<double>(wraps_) * 0x1p64);
  return std::chrono::duration<double, std::nano>{exact};
}

std::uint64_t histogram::total() const noexcept {
  return std::accumulate(counts_.begin(), counts_.end(), std::uint64_t{0});
}

}  // namespace redlock
