#include "core/waiting/tie_break.h"

#include <algorithm>

#include "core/safety/ballot.h"

namespace redlock::core {

tie_break::tie_break(holder_id self, std::size_t quorum, nanoseconds timeout,
                     time_point start) noexcept
    : self_(self),
      quorum_(quorum),
      timeout_(timeout),
      deadline_(start + tie_timeouts_max * timeout),
      attempt_start_(start) {}

void tie_break::on_attempt(bool is_same_try, time_point now) noexcept {
  attempt_start_ = now;
  refused_ = {};
  has_changed_permit_ = is_same_try;
  if (!is_same_try) has_won_vote_ = false;
}

void tie_break::on_vote(const reply& r, time_point now) noexcept {
  if (vote_of(r.answer) == vote::fault) return;
  round_trip_ = now - attempt_start_;
  if (vote_of(r.answer) == vote::yes) return;
  refused_.insert(r.to.node);
  holders_[r.to.node] = r.holder;
  usual_round_trip_ = r.slowest_round_trip;
}

void tie_break::on_refused(time_point now) noexcept {
  is_active_ = true;
  const nanoseconds slowest = std::max({round_trip_, usual_round_trip_, tie_round_trip_min});
  counts_until_ = std::min({now + 3 * slowest, attempt_start_ + timeout_, deadline_});
}

bool tie_break::is_refusal_final() const noexcept {
  if (retries_ == tie_retries_max) return true;
  // A try on a semaphore can ask for several permits, one after another. refused_ describes only
  // the last of them. Even if one rival holds that permit on a quorum, the vote on an earlier
  // permit may have been split. So a retry may still succeed.
  if (has_changed_permit_) return false;
  for (const node_id n : refused_) {
    if (held_by(holders_[n]).size() >= quorum_) return true;
  }
  return false;
}

std::optional<time_point> tie_break::decide(time_point now) noexcept {
  counts_until_ = never;
  // If this client won no vote, it is not part of a split vote, and the refusal stands. The rivals
  // that won votes will break the tie among themselves.
  if (!has_won_vote_ || is_refusal_final()) return {};
  // The pause before the retry is a multiple of `unit`. The unit is normally one round trip, but at
  // least a sixteenth of the time that the attempt took. An attempt can be slow because a node is
  // silent, and the retry will then be slow too. Another split vote would cost much time, so a
  // longer pause is worthwhile.
  const nanoseconds unit = std::max({round_trip_, (now - attempt_start_) / 16, tie_round_trip_min});
  const time_point latest = deadline_ - std::min(2 * unit, timeout_);
  if (now >= latest) return {};
  // Wait one round trip for the rivals' rollbacks, and two more for each rival that goes first.
  ++retries_;
  return std::min(now + unit * (1 + 2 * rivals_ahead()) * retries_, latest);
}

node_set tie_break::held_by(holder_id rival) const noexcept {
  node_set where;
  for (const node_id n : refused_) {
    if (holders_[n] == rival) where.insert(n);
  }
  return where;
}

// Counts the distinct rivals whose token sorts before this client's.
std::uint32_t tie_break::rivals_ahead() const noexcept {
  std::uint32_t ahead = 0;
  for (const node_id n : refused_) {
    const bool is_first_mention = *held_by(holders_[n]).begin() == n;
    if (is_first_mention && holders_[n] < self_) ++ahead;
  }
  return ahead;
}

}  // namespace redlock::core
