#include "core/safety/guard.h"

#include <algorithm>
#include <utility>

namespace redlock::core {
namespace {

// A node's clock has stepped if it seems to run a tenth faster than the client's. That is far more
// than any drift. A step below 80 ms between two regular samples goes unnoticed.
constexpr int rate_bound = 10;

// A clock not sampled for so long counts as unwatched.
constexpr nanoseconds watch_gap = std::chrono::seconds{1};

// TIME truncates, so a clock is up to this much later than it shows.
constexpr nanoseconds clock_resolution = std::chrono::microseconds{1};

// By how much the line above which no sample may lie has risen since time 0.
nanoseconds rise(time_point at) noexcept { return at.time_since_epoch() / rate_bound; }

}  // namespace

void guard::on_set_up(const introduction& server, time_point now) noexcept {
  durable_ = server.durable;
  has_markers_ = server.has_markers;
  const bool was_seen = std::exchange(was_seen_, true);
  if (!server.spoke) {
    // Any new connection may lead to another process.
    contacted_ = now;
    born_by_.reset();
    return;
  }
  contacted_.reset();
  if (server.changed) changed_ = now;
  if (server.changed || !born_by_) noticed_ = now;
  // The uptime follows the server's wall clock, so the youngest age that a process has given
  // counts.
  const time_point born_by = now - server.uptime;
  born_by_ = born_by_ && !server.changed ? std::max(*born_by_, born_by) : born_by;
  // The guard outlasts the server's memory of the promotion, which ends with its backlog or a
  // restart.
  const bool is_new = !promoted_ || server.changed || server.again;
  const nanoseconds age = server.record_age.value_or(nanoseconds{0});
  if (server.promoted && is_new) {
    // D7: the record only stands in for a change that this client did not see.
    promoted_ = was_seen ? now : now - age;
    noticed_ = now;
  } else if (!server.promoted && server.record_age && age < length()) {
    // The promotion has vanished from INFO, but a client has seen it.
    promoted_ = server.changed ? now : std::max(promoted_.value_or(now - age), now - age);
    if (is_new) noticed_ = now;
  }
}

void guard::on_promoted(time_point now) noexcept {
  promoted_ = now;
  noticed_ = now;
}

clock_change guard::on_sample(const clock_sample& s) noexcept {
  ahead_at_most_ = s.shown - s.sent.time_since_epoch();
  if (!config_.clocks) return clock_change::none;
  const nanoseconds at_most = *ahead_at_most_ + clock_resolution;
  const nanoseconds at_least = s.shown - s.received.time_since_epoch();
  const bool watched = last_ && s.received - *last_ <= watch_gap;
  const nanoseconds since = last_ ? s.received - *last_ : nanoseconds{0};
  clock_change seen = clock_change::none;
  if (line_ && at_least > *line_ + rise(s.received)) {
    seen = clock_change::forward;
    note_step(stepped_, at_least - *ahead_at_least_, s.received);
    line_.reset();
  } else if (ahead_at_least_ && at_most < *ahead_at_least_ - since / rate_bound) {
    seen = clock_change::back;
    step_ = *ahead_at_most_ - *ahead_at_least_;
  }
  const nanoseconds height = at_most - rise(s.sent);
  line_ = line_ ? std::min(*line_, height) : height;
  ahead_at_least_ = at_least;
  last_ = s.received;
  if (!watched) watched_since_ = s.received;
  return seen;
}

// Whether the clock may have stepped unnoticed while a live key was set.
bool guard::is_unwatched(time_point now) const noexcept {
  if (!ahead_at_least_ || stepped_ >= watched_since_) return false;
  return now < watched_since_ + config_.max_ttl;
}

bool guard::compare(nanoseconds median, time_point now) noexcept {
  if (!is_unwatched(now)) return false;
  suspected_.reset();
  const nanoseconds ahead = *ahead_at_least_ - median;
  if (ahead <= config_.max_clock_offset) return false;
  note_step(stepped_, ahead, now);
  return true;
}

bool guard::compare_alone(nanoseconds wall, time_point now) noexcept {
  if (!is_unwatched(now) || suspected_ >= watched_since_) return false;
  const nanoseconds ahead = *ahead_at_least_ - wall;
  if (ahead <= config_.max_clock_offset) return false;
  note_step(suspected_, ahead, now);
  return true;
}

void guard::note_step(std::optional<time_point>& when, nanoseconds by, time_point now) noexcept {
  when = now;
  noticed_ = std::max(noticed_, now);
  step_ = by;
}

nanoseconds guard::length() const noexcept {
  return config_.max_ttl + drift_of(config_.max_ttl, config_.drift_factor);
}

guard::standing guard::vote() const noexcept {
  standing worst;
  const auto extend = [&worst](no_vote_reason why, time_point until) {
    if (until > worst.until) worst = {why, until};
  };
  const nanoseconds longest = length();
  const bool guards_restarts = config_.restarts && !has_markers_;
  if (guards_restarts && !durable_) {
    const auto age = std::chrono::ceil<std::chrono::seconds>(longest) + std::chrono::seconds{1};
    if (born_by_) extend(no_vote_reason::restarted, *born_by_ + age);
    if (changed_) extend(no_vote_reason::restarted, *changed_ + longest);
  }
  // Durability does not help where another server may have taken its place (D3).
  if (guards_restarts && promoted_) extend(no_vote_reason::promoted, *promoted_ + longest);
  if (stepped_) extend(no_vote_reason::clock_stepped, *stepped_ + longest);
  if (suspected_) extend(no_vote_reason::clock_stepped, *suspected_ + longest);
  const time_point verified_until = worst.until;

  // N9: by then, every attempt that has a vote from before the event is over.
  const nanoseconds pause =
      config_.attempt_limit + drift_of(config_.attempt_limit, config_.drift_factor);
  const time_point if_kept = std::min(noticed_ + pause, verified_until);
  renewal_guard renewals{.until = if_kept, .until_if_kept = if_kept};
  if (config_.restarts && contacted_) {
    extend(no_vote_reason::unverified, *contacted_ + longest);
    renewals.until = std::max(if_kept, *contacted_ + std::min(pause, longest));
  }
  worst.adoptions_until = verified_until;
  worst.renewals = renewals;
  return worst;
}

nanoseconds lower_median(std::span<nanoseconds> offsets) noexcept {
  check(!offsets.empty());
  const auto middle = offsets.begin() + static_cast<std::ptrdiff_t>((offsets.size() - 1) / 2);
  std::ranges::nth_element(offsets, middle);
  return *middle;
}

}  // namespace redlock::core
