#include "core/waiting/local_queue.h"

#include <algorithm>

namespace redlock::core {
namespace {

// How long a process may hand a resource on within itself before it pauses for other processes.
constexpr nanoseconds keep_max = milliseconds{100};

}  // namespace

bool local_queue::enter(place& p, bool waits) noexcept {
  check(p.spot_ == place::spot::outside);
  if (!waits) {
    if (first_ != nullptr || waiter_ != nullptr) return false;
    enter_in_front(p);
    return true;
  }
  if (in_front_ > 0 || first_ != nullptr) {
    enter_behind(p);
    return false;
  }
  enter_in_front(p);
  waiter_ = &p;
  return true;
}

void local_queue::enter_in_front(place& p) noexcept {
  check(p.spot_ == place::spot::outside);
  p.spot_ = place::spot::in_front;
  ++in_front_;
}

void local_queue::on_served(const place& p) noexcept {
  if (waiter_ == &p) waiter_ = nullptr;
}

void local_queue::leave(place& p, bool held, time_point now) noexcept {
  if (p.spot_ == place::spot::behind) unlink(p);
  if (p.spot_ == place::spot::in_front) {
    --in_front_;
    on_served(p);
    kept_since_ = held ? std::min(kept_since_, now) : never;
    late_ = held && now - kept_since_ >= keep_max;
    if (late_) kept_since_ = never;
  }
  p.spot_ = place::spot::outside;
}

local_queue::turn local_queue::next() noexcept {
  if (!is_due()) return {};
  place& p = *first_;
  unlink(p);
  p.spot_ = place::spot::outside;
  enter_in_front(p);
  waiter_ = &p;
  return {.of = &p, .late = std::exchange(late_, false)};
}

void local_queue::enter_behind(place& p) noexcept {
  check(p.spot_ == place::spot::outside);
  p.spot_ = place::spot::behind;
  p.before_ = std::exchange(last_, &p);
  (p.before_ != nullptr ? p.before_->after_ : first_) = &p;
}

void local_queue::unlink(place& p) noexcept {
  (p.before_ != nullptr ? p.before_->after_ : first_) = p.after_;
  (p.after_ != nullptr ? p.after_->before_ : last_) = p.before_;
  p.before_ = p.after_ = nullptr;
}

}  // namespace redlock::core
