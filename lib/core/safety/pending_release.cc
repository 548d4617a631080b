#include "core/safety/pending_release.h"

namespace redlock::core {
namespace {

// Resending ends when the key expires. The pause stops growing at 2^12 node timeouts.
constexpr std::uint8_t doublings_max = 12;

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

void pending_release::on_answer(attempt_id k, answer a, bool up, nanoseconds node_timeout,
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
  again_ = now + node_timeout * (1 << tries_);
  tries_ = std::min<std::uint8_t>(static_cast<std::uint8_t>(tries_ + 1), doublings_max);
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

}  // namespace redlock::core
