/// @file
/// Exports metrics through prometheus-cpp. Link `redlock::prometheus`.

#ifndef REDLOCK_PROMETHEUS_H
#define REDLOCK_PROMETHEUS_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include <prometheus/collectable.h>
#include <prometheus/metric_family.h>

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "redlock/detail/contract.h"
#include "redlock/detail/prometheus_families.h"
#include "redlock/lock_manager.h"

namespace redlock {

/// Exports the metrics of one or more lock_managers to Prometheus.
///
///     redlock::lock_manager locks({…});
///     const auto collector = std::make_shared<redlock::prometheus_collector>(locks);
///     prometheus::Exposer exposer("0.0.0.0:9464");
///     exposer.RegisterCollectable(collector);
///
/// Register only one collector for each page: prometheus-cpp does not merge the metrics of two, and
/// the page would be invalid. docs/monitoring.md lists the metrics, and has a dashboard and alert
/// rules.
///
/// Requires: the managers outlive the collector and every scrape, so create the exposer last.
///
/// Thread safety: any thread.
class prometheus_collector final : public prometheus::Collectable {
 public:
  /// A manager, and the labels that tell its metrics from those of the others.
  struct source {
    /// The manager.
    std::reference_wrapper<const lock_manager> locks;
    /// Added to each of its metrics.
    std::vector<prometheus::ClientMetric::Label> labels = {};
  };

  /// Creates a collector that adds `labels`, such as `{{"service", "billing"}}`, to every metric.
  ///
  /// Throws: lock_error with `invalid_argument` if a label name is invalid, repeated, or one of
  /// `result`, `reason`, `node`, `code` and `le`.
  explicit prometheus_collector(const lock_manager& locks,
                                std::vector<prometheus::ClientMetric::Label> labels = {})
      : prometheus_collector(std::vector<source>{source{locks, std::move(labels)}}) {}

  /// Creates a collector for several managers.
  ///
  ///     std::vector<redlock::prometheus_collector::source> sources{{eu, {{"region", "eu"}}},
  ///                                                                {us, {{"region", "us"}}}};
  ///     const auto collector = std::make_shared<redlock::prometheus_collector>(sources);
  ///
  /// Throws: lock_error with `invalid_argument` if two managers have the same labels, or for a
  /// label that the other constructor refuses.
  explicit prometheus_collector(std::vector<source> sources) : sources_(std::move(sources)) {
    std::set<label_set> seen;
    for (const source& one : sources_) {
      if (!seen.insert(checked_labels(one)).second) refuse("two managers have the same labels");
    }
  }

  /// Returns the current metrics. The exposer calls it for each scrape.
  [[nodiscard]] std::vector<prometheus::MetricFamily> Collect() const override {
    std::vector<prometheus::MetricFamily> all;
    for (const source& one : sources_) {
      const lock_manager& locks = one.locks;
      const auto own = detail::families_of(locks.metrics(), locks.elections(), labels_of(one));
      for (std::size_t i = 0; i < own.size(); ++i) {
        if (i == all.size()) all.push_back({own[i].name, own[i].help, type_of(own[i].type), {}});
        for (const detail::metric_series& series : own[i].series) {
          all[i].metric.push_back(metric_of(series, own[i].type));
        }
      }
    }
    return all;
  }

 private:
  using label_set = std::map<std::string, std::string>;

  [[noreturn]] static void refuse(const std::string& why) {
    detail::throw_lock_error(failure(errc::invalid_argument, "prometheus_collector: " + why));
  }

  static prometheus::MetricType type_of(detail::metric_type type) noexcept {
    if (type == detail::metric_type::counter) return prometheus::MetricType::Counter;
    if (type == detail::metric_type::gauge) return prometheus::MetricType::Gauge;
    return prometheus::MetricType::Histogram;
  }

  static prometheus::ClientMetric metric_of(const detail::metric_series& series,
                                            detail::metric_type type) {
    prometheus::ClientMetric m;
    for (const auto& [name, value] : series.labels) m.label.push_back({name, value});
    if (type == detail::metric_type::counter) {
      m.counter.value = series.value;
    } else if (type == detail::metric_type::gauge) {
      m.gauge.value = series.value;
    } else {
      m.histogram.sample_sum = series.value;
      m.histogram.sample_count = series.buckets.back().count;
      for (const auto& [bound, count] : series.buckets) {
        m.histogram.bucket.push_back({count, bound});
      }
    }
    return m;
  }

  static detail::metric_labels labels_of(const source& of) {
    detail::metric_labels labels;
    for (const auto& label : of.labels) labels.emplace_back(label.name, label.value);
    return labels;
  }

  static label_set checked_labels(const source& of) {
    const detail::metric_labels given = labels_of(of);
    if (const std::string fault = detail::fault_in_labels(given); !fault.empty()) refuse(fault);
    label_set labels(given.begin(), given.end());
    // To Prometheus, an empty label is the same as none.
    std::erase_if(labels, [](const auto& label) { return label.second.empty(); });
    return labels;
  }

  const std::vector<source> sources_;
};

}  // namespace redlock

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_PROMETHEUS_H
