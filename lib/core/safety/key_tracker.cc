// What becomes of a key on each node.

#include "core/safety/key_tracker.h"

#include <algorithm>

namespace redlock::core {

void key_tracker::begin() noexcept {
  touched_ = kept_ = {};
  for (at_node& one : at_) one.confirmed = {};
}

// A renewal sets nothing.
void key_tracker::on_written(const command& c, time_point gone) noexcept {
  if (c.what != verb::renew) touched_.insert(c.node);
  if (c.what == verb::refill && !c.options.extends_only) kept_.erase(c.node);
  at_[c.node].owed.key_may_stand(gone);
}

void key_tracker::on_answered(node_id n) noexcept {
  check(at_[n].unanswered > 0);
  --at_[n].unanswered;
}

void key_tracker::on_key_set(const command& c, time_point gone, time_point now) noexcept {
  at_[c.node].owed.on_key_set(c.attempt, gone, now);
  update_owing(c.node);
}

bool key_tracker::is_any_busy() const noexcept {
  return std::ranges::any_of(at_, [](const at_node& one) { return one.unanswered > 0; });
}

void key_tracker::expect_everywhere(time_point gone) noexcept {
  touched_ = node_set::first(at_.size());
  for (at_node& one : at_) one.owed.key_may_stand(gone);
}

// Also where this attempt set nothing: another node may have been the same server then (D1).
void key_tracker::confirm(node_id n, time_point until) noexcept {
  touched_.insert(n);
  at_[n].confirmed = std::max(at_[n].confirmed, until);
}

std::size_t key_tracker::confirmed_until(time_point t) const noexcept {
  const auto stands = [t](const at_node& one) { return one.confirmed >= t; };
  return static_cast<std::size_t>(std::ranges::count_if(at_, stands));
}

node_set key_tracker::where_confirmed_until(time_point t) const noexcept {
  node_set where;
  for (node_id n = 0; n < at_.size(); ++n) {
    if (at_[n].confirmed >= t) where.insert(n);
  }
  return where;
}

void key_tracker::on_owner(node_id n, vote says_ours) noexcept {
  if (says_ours == vote::yes) disowned_by_.erase(n);
  if (says_ours != vote::no) return;
  disowned_by_.insert(n);
  kept_.erase(n);
}

void key_tracker::on_not_kept(node_id n) noexcept {
  kept_.erase(n);
  refill_due_.insert(n);
}

node_set key_tracker::take_refills(node_set up) noexcept {
  node_set now;
  for (const node_id n : refill_due_& up) {
    if (!is_busy(n)) now.insert(n);
  }
  refill_due_ = refill_due_ - now;
  disowned_by_ = disowned_by_ - now;
  return now;
}

// A node that said it lacks the key counts only if a refill is due there.
std::size_t key_tracker::able_to_renew(node_set up) const noexcept {
  std::size_t able = 0;
  for (const node_id n : up - (disowned_by_ - refill_due_)) able += is_busy(n) ? 0 : 1;
  return able;
}

bool key_tracker::owe_release(node_id n, attempt_id k, bool up) noexcept {
  const bool at_once = at_[n].owed.owe(k, up);
  update_owing(n);
  return at_once;
}

void key_tracker::on_released(const reply& r, bool up, nanoseconds node_timeout,
                              time_point now) noexcept {
  at_[r.to.node].owed.on_answer(r.to.attempt, r.answer, up, node_timeout, now);
  update_owing(r.to.node);
}

bool key_tracker::is_release_due(node_id n, bool up, time_point now) noexcept {
  const bool due = at_[n].owed.on_timer(up, now);
  update_owing(n);
  return due;
}

void key_tracker::forget_release(node_id n) noexcept {
  at_[n].owed.settle();
  update_owing(n);
}

void key_tracker::on_up(node_set up) noexcept {
  for (const node_id n : owing_& up) at_[n].owed.on_up();
}

time_point key_tracker::wake() const noexcept {
  time_point at = never;
  for (const node_id n : owing_) at = std::min(at, at_[n].owed.wake());
  return at;
}

void key_tracker::update_owing(node_id n) noexcept {
  if (at_[n].owed.settled()) {
    owing_.erase(n);
  } else {
    owing_.insert(n);
  }
}

}  // namespace redlock::core
