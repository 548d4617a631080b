// When an operation must retry a refused attempt, and when it must not.

#include "sim/tie_checker.h"

#include <algorithm>

namespace redlock::sim {

void tie_checker::on_vote(const core::reply& r) {
  if (r.answer == answer::yes) won_.insert(r.to.node);
  const bool is_refusal = r.answer == answer::refused || r.answer == answer::foreign;
  if (is_refusal && r.to.attempt == attempt_) rivals_.push_back(r.holder);
}

const char* tie_checker::check(const core::lock_operation& c, core::event told, bool expects_votes,
                               ns now) {
  const char* wrong = nullptr;
  const bool is_acquiring = c.where() == core::lock_operation::state::acquiring;
  if (std::exchange(attempt_, c.attempt()) != c.attempt()) {
    wrong = check_attempt(now);
  } else if (told == core::event::gave_up && c.error() == errc::held_by_other && attempt_ > 0 &&
             !c.scheduler().is_ending()) {
    wrong = check_refusal(c.votes().faults(), expects_votes, now);
  } else if (was_acquiring_ && !is_acquiring && c.scheduler().breaks_tie() &&
             config_.permits == 0) {
    if (has_seen_holder()) wrong = "a holder on a quorum does not refuse at once";
  }
  was_acquiring_ = is_acquiring;
  changes_slot_ = c.scheduler().continues_try() || c.scheduler().is_reopening();
  if (changes_slot_ && !c.scheduler().tries_another_permit() && !is_acquiring) won_ = {};  // G8, A4
  is_active_ = c.scheduler().breaks_tie();
  // A first attempt that is reopened starts the clock of the tie-break again (A4).
  if (c.scheduler().is_reopening() && tries_ <= 1 && !is_active_) {
    tries_ = 0;
    changes_slot_ = false;
  }
  if (is_active_ && config_.wait.count() >= 4 * timeout())
    return "a tie-break replaces a long wait";
  return wrong;
}

const char* tie_checker::check_attempt(ns now) {
  if (tries_ == 0) first_start_ = now;
  start_ = now;
  rivals_.clear();
  if (changes_slot_) return nullptr;
  const bool is_retry = tries_ > 0 && (is_active_ || config_.wait.count() == 0);
  if (is_retry && !has_tries_left()) return "too many attempts";
  if (is_retry && won_.empty()) return "a retry without having won a vote";
  ++tries_;
  won_ = {};
  return nullptr;
}

// A vote that a guard or a failed raise has voided calls for no retry.
const char* tie_checker::check_refusal(core::node_set voided, bool expects_votes, ns now) const {
  const bool has_time = now < deadline() - timeout();
  if (config_.wait.count() != 0 || !has_time || !has_tries_left() || has_seen_holder())
    return nullptr;
  if (!(won_ - voided).empty()) return "a split vote is not retried";
  const bool is_hasty = was_acquiring_ && expects_votes && now < start_ + timeout();
  return is_hasty ? "late votes are not waited for" : nullptr;
}

bool tie_checker::has_seen_holder() const {
  return std::ranges::any_of(rivals_, [this](core::holder_id one) {
    return static_cast<std::size_t>(std::ranges::count(rivals_, one)) >= config_.quorum;
  });
}

bool tie_checker::has_tries_left() const noexcept {
  return tries_ < 5 && (config_.max_attempts == 0 || tries_ < config_.max_attempts);
}

}  // namespace redlock::sim
