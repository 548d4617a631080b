// meter: reads a manager's metrics, without keeping it alive or connecting it in a forked child.
// Thread safety: only with the GIL.

#ifndef REDLOCK_LIB_PYTHON_NATIVE_METER_H
#define REDLOCK_LIB_PYTHON_NATIVE_METER_H

#include "python/native/process.h"
#include "redlock/detail/prometheus_families.h"
#include "redlock/lock_manager.h"

namespace redlock::python {

class meter {
 public:
  // `locks` must live until detach(), or until the interpreter has ended.
  void attach(const lock_manager& locks) noexcept {
    locks_ = &locks;
    depth_ = fork_depth;
  }

  // Keeps the final counts.
  void detach() {
    last_ = read();
    locks_ = nullptr;
  }

  void close() noexcept { is_closed_ = true; }

  [[nodiscard]] bool is_detached() const noexcept { return locks_ == nullptr; }
  [[nodiscard]] bool is_open() const noexcept { return !is_closed_ && !is_detached(); }

  // A manager that is not meant to have connections has no gauges, which would show an outage.
  [[nodiscard]] std::vector<detail::metric_family> families(
      const detail::metric_labels& labels) const {
    if (is_open() && depth_ == fork_depth) {
      return detail::families_of(read(), locks_->elections(), labels);
    }
    std::vector<detail::metric_family> all = detail::families_of(read(), {}, labels);
    for (detail::metric_family& f : all) {
      if (f.type == detail::metric_type::gauge) f.series.clear();
    }
    return all;
  }

  [[nodiscard]] std::vector<detail::metric_family> counters() const {
    std::vector<detail::metric_family> all = detail::families_of(read(), {});
    std::erase_if(all, [](const auto& f) { return f.type != detail::metric_type::counter; });
    return all;
  }

 private:
  [[nodiscard]] metrics read() const {
    if (depth_ != fork_depth) return {};  // Those counts are the parent's.
    return is_detached() ? last_ : locks_->metrics();
  }

  const lock_manager* locks_ = nullptr;
  unsigned depth_ = 0;
  bool is_closed_ = false;
  metrics last_;
};

}  // namespace redlock::python

#endif  // REDLOCK_LIB_PYTHON_NATIVE_METER_H
