// The exported metrics as plain data, and Prometheus' text format. For prometheus.h, the C API, the
// Python package and the tool; not a part of the library's interface.

#ifndef REDLOCK_DETAIL_PROMETHEUS_FAMILIES_H
#define REDLOCK_DETAIL_PROMETHEUS_FAMILIES_H

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "redlock/detail/export.h"
#include "redlock/metrics.h"

namespace redlock::detail {

using metric_labels = std::vector<std::pair<std::string, std::string>>;  // names and values

enum class metric_type : std::uint8_t { counter, gauge, histogram };

struct metric_bucket {
  double bound = 0;         // in seconds; infinite in the last bucket
  std::uint64_t count = 0;  // including all lower buckets
};

struct metric_series {
  metric_labels labels;
  double value = 0;  // of a histogram: its sum
  std::vector<metric_bucket> buckets = {};
};

struct metric_family {
  std::string name;
  std::string help;  // one line, without a backslash
  metric_type type = metric_type::gauge;
  std::vector<metric_series> series = {};
};

// One line of the text format. Its label values are UTF-8, with \xNN for any other byte.
struct metric_sample {
  std::string name;
  metric_labels labels;
  double value = 0;
};

// Always returns the same families in the same order. Each series begins with the `common` labels.
[[nodiscard]] REDLOCK_API REDLOCK_SAME_LAYOUT std::vector<metric_family> families_of(
    const metrics& m, const std::vector<local_lock>& elections, const metric_labels& common = {});

// Returns why these cannot be the `common` labels, or an empty text if they can.
[[nodiscard]] REDLOCK_API REDLOCK_SAME_LAYOUT std::string fault_in_labels(
    const metric_labels& common);

[[nodiscard]] REDLOCK_API const char* type_name(metric_type type) noexcept;

[[nodiscard]] REDLOCK_API REDLOCK_SAME_LAYOUT std::vector<metric_sample> samples_of(
    const metric_family& family);

// Returns version 0.0.4 of the text format, which is the same in every locale.
[[nodiscard]] REDLOCK_API REDLOCK_SAME_LAYOUT std::string prometheus_text(
    const std::vector<metric_family>& families);

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_PROMETHEUS_FAMILIES_H
