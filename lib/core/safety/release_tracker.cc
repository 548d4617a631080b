#include "core/safety/release_tracker.h"

namespace redlock::core {
namespace {

// The pause between resends stops doubling here. The key's expiry usually ends the resending much
// earlier.
constexpr std::uint8_t resend_doublings_max = 12;

}  // namespace

void pending_release::on_key_set(attempt_id k, time_point until, time_point now) noexcept {
  if (is_finished() && k <= last_ && now >= keys_expire_at_) {
    stage_ = awaits_reply() ? stage::sent : stage::waiting;
    resend_at_ = awaits_reply() ? never : now;
    tries_ = 0;
  }
  extend_key_expiry(until);
}

void pending_release::request(attempt_id k, bool up) noexcept {
  check(k > last_);
  last_ = k;
  tries_ = 0;
  resend_at_ = never;
  stage_ = up ? stage::sent : stage::waiting;
}

void pending_release::on_answer(attempt_id k, answer a, bool up, nanoseconds first_pause,
                                time_point now) noexcept {
  if (stage_ == stage::silent && k == last_) finish();
  if (!is_pending(k)) return;
  const bool gone = a == answer::yes || a == answer::absent || a == answer::foreign;
  if (gone && now >= lost_keys_expire_at_) {
    finish();
    return;
  }
  if (!up) {
    stage_ = stage::waiting;
    resend_at_ = never;
  }
  if (stage_ != stage::sent) return;
  stage_ = stage::waiting;
  resend_at_ = now + first_pause * (1 << tries_);
  tries_ = std::min<std::uint8_t>(static_cast<std::uint8_t>(tries_ + 1), resend_doublings_max);
}

void pending_release::on_up() noexcept {
  if (stage_ == stage::waiting && resend_at_ == never) resend_at_ = time_point{};
}

bool pending_release::on_timer(bool up, time_point now) noexcept {
  if (is_finished()) return false;
  if (now >= keys_expire_at_) {
    const bool is_silent = awaits_reply();
    finish();
    if (is_silent) stage_ = stage::silent;
    return false;
  }
  if (stage_ != stage::waiting || now < resend_at_) return false;
  resend_at_ = never;
  if (up) stage_ = stage::sent;
  return up;
}

time_point pending_release::next_timer() const noexcept {
  return is_finished() ? never : std::min(resend_at_, keys_expire_at_);
}

void pending_release::finish() noexcept {
  stage_ = stage::finished;
  resend_at_ = never;
}

// A renewal cannot create a key, so it does not by itself make a release necessary.
void release_tracker::on_written(const command& c, time_point expired_by) noexcept {
  if (c.what != verb::renew) possible_keys_.insert(c.node);
  extend_key_expiry(c.node, expired_by);
}

void release_tracker::on_answered(node_id n) noexcept {
  check(at_[n].unanswered > 0);
  --at_[n].unanswered;
}

void release_tracker::on_key_set(const command& c, time_point expired_by, time_point now) noexcept {
  at_[c.node].release.on_key_set(c.attempt, expired_by, now);
  update_unconfirmed(c.node);
}

bool release_tracker::is_busy(node_id n, verb what) const noexcept {
  return at_[n].unanswered > 0 || (what == verb::acquire && at_[n].release.awaits_reply());
}

node_set release_tracker::unanswered() const noexcept {
  node_set nodes;
  for (node_id n = 0; n < at_.size(); ++n) {
    if (at_[n].unanswered > 0) nodes.insert(n);
  }
  return nodes;
}

void release_tracker::request(node_id n, attempt_id k, bool up) noexcept {
  at_[n].release.request(k, up);
  unconfirmed_.insert(n);
}

void release_tracker::on_released(const reply& r, bool up, nanoseconds first_pause,
                                  time_point now) noexcept {
  at_[r.to.node].release.on_answer(r.to.attempt, r.answer, up, first_pause, now);
  update_unconfirmed(r.to.node);
}

void release_tracker::on_up(node_set nodes) noexcept {
  for (const node_id n : unconfirmed_& nodes) at_[n].release.on_up();
}

node_set release_tracker::take_due(node_set up, time_point now) noexcept {
  node_set due;
  for (const node_id n : unconfirmed_) {
    if (at_[n].release.on_timer(up.contains(n), now)) due.insert(n);
    update_unconfirmed(n);
  }
  return due;
}

void release_tracker::forget(node_set nodes) noexcept {
  for (const node_id n : unconfirmed_& nodes) at_[n].release.finish();
  unconfirmed_ = unconfirmed_ - nodes;
}

time_point release_tracker::next_timer() const noexcept {
  time_point at = never;
  for (const node_id n : unconfirmed_) at = std::min(at, at_[n].release.next_timer());
  return at;
}

}  // namespace redlock::core
