#include "core/waiting/local_queues.h"

namespace redlock::core {

bool local_queues::enter(place& p, lock_mode mode, bool waits) {
  if (is_writer(mode)) return alone_.enter(p, waits);
  check(waits);
  if (shared_ == nullptr) shared_ = std::make_unique<sharing>();
  local_queue& its = shared_->of(mode);
  if (!alone_.is_held()) return its.enter(p, waits);
  its.enter_behind(p);
  return false;
}

void local_queues::on_served(const place& p, lock_mode mode) noexcept {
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
         (shared_ == nullptr || (shared_->readers.is_empty() && shared_->permits.is_empty()));
}

std::array<local_queue::place*, 3> local_queues::waiters() const noexcept {
  if (shared_ == nullptr) return {alone_.waiter()};
  return {alone_.waiter(), shared_->readers.waiter(), shared_->permits.waiter()};
}

}  // namespace redlock::core
