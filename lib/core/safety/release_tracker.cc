#include "core/safety/release_tracker.h"

namespace redlock::core {
namespace {

// Resending ends when the key expires. The pause stops growing after so many doublings.
constexpr std::uint8_t resend_doublings_max = 12;

}  // namespace

void pending_release::on_key_set(attempt_id k, time_point until, time_point now) noexcept {
  if (settled() && k <= last_ && now >= until_) {
    stage_ = is_asked() ? stage::asked : stage::waiting;
    again_ = is_asked() ? never : now;
    tries_ = 0;
  }
  key_may_stand(until);
}

void pending_release::owe(attempt_id k, bool up) noexcept {
  check(k > last_);
  last_ = k;
  tries_ = 0;
  again_ = never;
  stage_ = up ? stage::asked : stage::waiting;
}

void pending_release::on_answer(attempt_id k, answer a, bool up, nanoseconds first_pause,
                                time_point now) noexcept {
  if (stage_ == stage::silent && k == last_) settle();
  if (!owes(k)) return;
  const bool gone = a == answer::yes || a == answer::absent || a == answer::foreign;
  if (gone && now >= unsure_until_) {
    settle();
    return;
  }
  if (!up) {
    stage_ = stage::waiting;
    again_ = never;
  }
  if (stage_ != stage::asked) return;
  stage_ = stage::waiting;
  again_ = now + first_pause * (1 << tries_);
  tries_ = std::min<std::uint8_t>(static_cast<std::uint8_t>(tries_ + 1), resend_doublings_max);
}

void pending_release::on_up() noexcept {
  if (stage_ == stage::waiting && again_ == never) again_ = time_point{};
}

bool pending_release::on_timer(bool up, time_point now) noexcept {
  if (settled()) return false;
  if (now >= until_) {
    const bool is_silent = is_asked();
    settle();
    if (is_silent) stage_ = stage::silent;
    return false;
  }
  if (stage_ != stage::waiting || now < again_) return false;
  again_ = never;
  if (up) stage_ = stage::asked;
  return up;
}

time_point pending_release::next_timer() const noexcept {
  return settled() ? never : std::min(again_, until_);
}

void pending_release::settle() noexcept {
  stage_ = stage::settled;
  again_ = never;
}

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

void release_tracker::on_released(const reply& r, bool up, nanoseconds first_pause,
                                  time_point now) noexcept {
  at_[r.to.node].owed.on_answer(r.to.attempt, r.answer, up, first_pause, now);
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
