#include "core/safety/release_tracker.h"

namespace redlock::core {

// A renewal creates no key.
void release_tracker::on_written(const command& c, time_point expired_by) noexcept {
  if (c.what != verb::renew) touched_.insert(c.node);
  key_may_stand(c.node, expired_by);
}

void release_tracker::on_answered(node_id n) noexcept {
  check(at_[n].unanswered > 0);
  --at_[n].unanswered;
}

void release_tracker::on_key_set(const command& c, time_point expired_by, time_point now) noexcept {
  at_[c.node].owed.on_key_set(c.attempt, expired_by, now);
  update_owing(c.node);
}

bool release_tracker::is_busy(node_id n, verb what) const noexcept {
  return at_[n].unanswered > 0 || (what == verb::acquire && at_[n].owed.is_asked());
}

node_set release_tracker::unanswered() const noexcept {
  node_set nodes;
  for (node_id n = 0; n < at_.size(); ++n) {
    if (at_[n].unanswered > 0) nodes.insert(n);
  }
  return nodes;
}

void release_tracker::owe(node_id n, attempt_id k, bool up) noexcept {
  at_[n].owed.owe(k, up);
  owing_.insert(n);
}

void release_tracker::on_released(const reply& r, bool up, nanoseconds node_timeout,
                                  time_point now) noexcept {
  at_[r.to.node].owed.on_answer(r.to.attempt, r.answer, up, node_timeout, now);
  update_owing(r.to.node);
}

void release_tracker::on_up(node_set nodes) noexcept {
  for (const node_id n : owing_& nodes) at_[n].owed.on_up();
}

node_set release_tracker::take_due(node_set up, time_point now) noexcept {
  node_set due;
  for (const node_id n : owing_) {
    if (at_[n].owed.on_timer(up.contains(n), now)) due.insert(n);
    update_owing(n);
  }
  return due;
}

void release_tracker::forget(node_set nodes) noexcept {
  for (const node_id n : owing_& nodes) at_[n].owed.settle();
  owing_ = owing_ - nodes;
}

time_point release_tracker::next_timer() const noexcept {
  time_point at = never;
  for (const node_id n : owing_) at = std::min(at, at_[n].owed.next_timer());
  return at;
}

}  // namespace redlock::core
