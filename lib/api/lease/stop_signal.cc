// The lease ends under the mutex, so a thread that sees it ended also finds the reason.

#include "api/lease/stop_signal.h"

namespace redlock::detail {

std::stop_token stop_signal::token() {
  const std::lock_guard lock(mutex_);
  if (!source_.stop_possible()) {
    source_ = std::stop_source();
    if (reason_) source_.request_stop();  // a new source has no callbacks to run under the mutex
  }
  return source_.get_token();
}

std::optional<failure> stop_signal::reason() const {
  const std::lock_guard lock(mutex_);
  return reason_;
}

bool stop_signal::has_waiting_listeners() const {
  const std::lock_guard lock(mutex_);
  return source_.stop_possible() && !source_.stop_requested();
}

std::stop_source stop_signal::warn(failure why) {
  const std::lock_guard lock(mutex_);
  if (!validity_.has_ended()) reason_ = std::move(why);
  return source_;
}

std::optional<std::stop_source> stop_signal::end(lease_validity::state how, failure why) {
  const std::lock_guard lock(mutex_);
  if (!validity_.end(how)) return {};
  reason_ = std::move(why);
  return source_;
}

}  // namespace redlock::detail
