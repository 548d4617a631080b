/// @file
/// Exports metrics through prometheus-cpp. Link `redlock::prometheus`.

#ifndef REDLOCK_PROMETHEUS_H
#define REDLOCK_PROMETHEUS_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include <prometheus/collectable.h>
#include <prometheus/metric_family.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <string_view>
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
  explicit prometheus_collector(const lock_manager& locks,
                                std::vector<prometheus::ClientMetric::Label> labels = {})
      : sources_{source{locks, std::move(labels)}} {}

  /// Creates a collector for several managers.
  ///
  ///     std::vector<redlock::prometheus_collector::source> sources{{eu, {{"region", "eu"}}},
  ///                                                                {us, {{"region", "us"}}}};
  ///     const auto collector = std::make_shared<redlock::prometheus_collector>(sources);
  ///
  /// Throws: lock_error with `invalid_argument` if two managers have the same labels, or if a label
  /// name is invalid, repeated, or one of `result`, `reason`, `node`, `code` and `le`.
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
      auto own = detail::prometheus_families(one.labels).of(locks.metrics(), locks.elections());
      if (all.empty()) {
        all = std::move(own);
        continue;
      }
      for (std::size_t i = 0; i < own.size(); ++i) {
        std::ranges::move(own[i].metric, std::back_inserter(all[i].metric));
      }
    }
    return all;
  }

 private:
  using label_set = std::map<std::string, std::string>;

  [[noreturn]] static void refuse(const std::string& why) {
    detail::throw_lock_error(failure(errc::invalid_argument, "prometheus_collector: " + why));
  }

  static bool is_usable(std::string_view name) {
    constexpr std::string_view allowed =
        "0123456789_abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    for (const std::string_view ours : {"result", "reason", "node", "code", "le"}) {
      if (name == ours) return false;
    }
    return !name.empty() && name.front() > '9' && !name.starts_with("__") &&
           name.find_first_not_of(allowed) == std::string_view::npos;
  }

  static label_set checked_labels(const source& of) {
    label_set labels;
    for (const prometheus::ClientMetric::Label& label : of.labels) {
      if (!is_usable(label.name) || !labels.emplace(label.name, label.value).second) {
        refuse("the label name '" + label.name +
               "' must be unique, consist of letters, digits and '_', start with neither a digit "
               "nor __, and differ from result, reason, node, code and le");
      }
    }
    // To Prometheus, an empty label is the same as none.
    std::erase_if(labels, [](const auto& label) { return label.second.empty(); });
    return labels;
  }

  const std::vector<source> sources_;
};

}  // namespace redlock

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_PROMETHEUS_H
