#include "core/safety/key_tracker.h"

namespace redlock::core {

void key_tracker::confirm(node_id n, time_point until) noexcept {
  confirmed_[n] = std::max(confirmed_[n], until);
}

void key_tracker::doubt(node_id n) noexcept {
  confirmed_[n] = {};
  kept.erase(n);
}

node_set key_tracker::confirmed_until(time_point t) const noexcept {
  node_set nodes;
  for (node_id n = 0; n < confirmed_.size(); ++n) {
    if (confirmed_[n] >= t) nodes.insert(n);
  }
  return nodes;
}

void key_tracker::on_success(node_set missed) noexcept {
  refill_due = missed;
  missing = {};
  extra_refills_at_ = {};
  doublings_ = 0;
}

// The pause counts from the reply, so that refills are at least a round trip apart. Nodes that fail
// during a pause share it.
void key_tracker::on_refill_failed(node_id n, time_point now) noexcept {
  constexpr std::uint8_t doublings_max = 20;
  missing.insert(n);
  if (extra_refills_at_ > now) return;
  extra_refills_at_ = now + milliseconds{50} * (1 << doublings_);
  if (doublings_ < doublings_max) ++doublings_;
}

void key_tracker::on_reconnected(node_id n) noexcept {
  missing.insert(n);
  extra_refills_at_ = {};
  doublings_ = 0;
}

}  // namespace redlock::core
