#include "core/waiting/attempt_log.h"

namespace redlock::core {

void attempt_log::on_refusal(const reply& r) noexcept {
  if (r.would_deadlock) would_deadlock_ = true;
  if (r.key_left > milliseconds{0} && (key_left_ == nanoseconds{0} || r.key_left < key_left_)) {
    key_left_ = r.key_left;
  }
}

void attempt_log::on_failed(errc why, const quorum_round& round, bool is_conclusive) noexcept {
  if (is_conclusive) {
    error_ = why;
    evidence_ = evidence::votes;
    votes_ = round.votes();
    round_ = round.id();
  }
  if (would_deadlock_ && error_ == errc::held_by_other) error_ = errc::would_deadlock;
}

errc attempt_log::end_by_outage() noexcept {
  evidence_ = evidence::outage;
  return errc::no_quorum;
}

// Reports held_by_other only if there is evidence of a holder (W15). An application that gets this
// error assumes that the holder does the work, and skips it.
std::optional<errc> attempt_log::end_wait() noexcept {
  if (!presumes_holder() || blocker_ == blocker::holder) return error_;
  if (blocker_ == blocker::outage) return end_by_outage();
  return {};
}

}  // namespace redlock::core
