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
  if (in_front_ >= p.width_ || first_ != nullptr) {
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

void local_queue::on_served(place& p) noexcept {
  if (waiter_ == &p) waiter_ = nullptr;
  if (p.spot_ != place::spot::in_front) return;
  p.spot_ = place::spot::holding;
  ++holding_;
}

void local_queue::leave(place& p, bool held, time_point now) noexcept {
  if (p.spot_ == place::spot::behind) unlink(p);
  if (p.spot_ == place::spot::holding) --holding_;
  if (p.spot_ >= place::spot::in_front) {
    --in_front_;
    if (waiter_ == &p) waiter_ = nullptr;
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
  const turn its{.of = &p, .late = late_};
  late_ = false;
  return its;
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

local_queues::sharing& local_queues::sharing_queues() {
  if (shared_ == nullptr) shared_ = std::make_unique<sharing>();
  return *shared_;
}

bool local_queues::enter(place& p, lock_mode mode, bool waits) {
  if (is_writer(mode)) return alone_.enter(p, waits);
  check(waits);
  local_queue& its = sharing_queues().of(mode);
  if (!alone_.is_held()) return its.enter(p, waits);
  its.enter_behind(p);
  return false;
}

void local_queues::on_served(place& p, lock_mode mode) noexcept {
  if (is_writer(mode)) {
    alone_.on_served(p);
  } else if (shared_ != nullptr) {
    shared_->of(mode).on_served(p);
  }
}

void local_queues::leave(place& p, lock_mode mode, bool held, time_point now) noexcept {
  if (is_writer(mode)) {
    alone_.leave(p, held, now);
  } else if (shared_ != nullptr) {
    shared_->of(mode).leave(p, held, now);
  }
}

local_queue::turn local_queues::next() noexcept {
  if (alone_.is_due()) return alone_.next();
  if (shared_ == nullptr || alone_.is_held()) return {};
  return shared_->readers.is_due() ? shared_->readers.next() : shared_->permits.next();
}

bool local_queues::is_due() const noexcept {
  const bool sharing_is_due =
      shared_ != nullptr && (shared_->readers.is_due() || shared_->permits.is_due());
  return alone_.is_due() || (sharing_is_due && !alone_.is_held());
}

bool local_queues::is_empty() const noexcept {
  return alone_.is_empty() &&
         (shared_ == nullptr ||
          (shared_->readers.is_empty() && shared_->permits.is_empty() && shared_->slots == 0));
}

std::array<local_queue::place*, 2> local_queues::waiters() const noexcept {
  if (shared_ == nullptr) return {alone_.waiter()};
  return {alone_.waiter(), shared_->readers.waiter()};
}

}  // namespace redlock::core
