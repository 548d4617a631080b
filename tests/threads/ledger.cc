#include "ledger.h"

#include "findings.h"

namespace redlock::threads {

void ledger::on_event(const event& e) {
  if (e.missed != 0) violated("events are missed, although their queue cannot be full");
  const quiet_lock lock(mutex_);
  ++counts_[e.kind];
  if (e.kind == event_kind::lost || e.kind == event_kind::released)
    ends_[e.resources.front()] = e.kind;
}

void ledger::on_closed(metrics last) {
  const quiet_lock lock(mutex_);
  last_ = std::move(last);
}

void ledger::expect_end(const std::string& resource, event_kind kind) {
  const quiet_lock lock(mutex_);
  expected_ends_[resource] = kind;
}

void ledger::check() {
  const quiet_lock lock(mutex_);
  const std::uint64_t grants = counts_[event_kind::granted];
  const std::uint64_t losses = counts_[event_kind::lost];
  if (grants != losses + counts_[event_kind::released])
    violated("the events of grants and of ends do not add up");
  for (const auto& [resource, kind] : expected_ends_) {
    if (const auto found = ends_.find(resource); found != ends_.end() && found->second == kind)
      continue;
    violated(kind == event_kind::lost ? "a lost lease is reported as released"
                                      : "a released lease is reported as lost");
  }
  if (!last_) return;
  if (last_->leases != 0 || last_->acquiring != 0) violated("a closed manager counts a lock");
  if (last_->grants != grants || last_->hold_time.total() != grants)
    violated("the metrics and the events count different grants");
  if (last_->ran_out + last_->disowned + last_->reached_max_hold != losses)
    violated("the metrics and the events count different losses");
}

}  // namespace redlock::threads
