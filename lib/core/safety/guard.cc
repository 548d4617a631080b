// What follows from a restart, a promotion, and a step of the clock.

#include "core/safety/guard.h"

#include <algorithm>
#include <utility>

namespace redlock::core {
namespace {

// How much faster than ours a node's clock may seem to run before that is a step: far more than any
// clock is off, far less than a step that matters.
constexpr int rate_bound = 10;  // one part in so many

// A clock not sampled for so long counts as unwatched.
constexpr nanoseconds watch_gap = std::chrono::seconds{1};

// TIME truncates, so a clock is up to this much later than it shows.
constexpr nanoseconds clock_resolution = std::chrono::microseconds{1};

// By how much the line above which no sample may lie has risen since time 0.
nanoseconds rise(time_point at) noexcept { return at.time_since_epoch() / rate_bound; }

}  // namespace

void guard::on_set_up(const introduction& who, time_point now) noexcept {
  durable_ = who.durable;
  const bool was_seen = std::exchange(was_seen_, true);
  if (!who.spoke) {
    // Each of its connections may be the first to another process.
    contacted_ = now;
    born_by_.reset();
    return;
  }
  contacted_.reset();
  if (who.changed) changed_ = now;
  if (who.changed || !born_by_) noticed_ = now;
  // Of one process the youngest age that it ever gave: its uptime follows its wall clock.
  const time_point born_by = now - who.uptime;
  born_by_ = born_by_ && !who.changed ? std::max(*born_by_, born_by) : born_by;
  // What we have found outlasts the server's own memory of it, which ends with its backlog or with
  // a restart.
  const bool is_new = !promoted_ || who.changed || who.again;
  const nanoseconds age = who.record_age.value_or(nanoseconds{0});
  if (who.promoted && is_new) {
    // D7: the record only stands in for a change that we did not see.
    promoted_ = was_seen ? now : now - age;
    noticed_ = now;
  } else if (!who.promoted && who.record_age && age < length()) {
    // The promotion has vanished from INFO, but a client has seen it.
    promoted_ = who.changed ? now : std::max(promoted_.value_or(now - age), now - age);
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
    note_step(at_least - *ahead_at_least_, s.received);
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

bool guard::compare(nanoseconds median, time_point now) noexcept {
  if (!ahead_at_least_) return false;
  if (stepped_ && *stepped_ >= watched_since_) return false;
  if (now >= watched_since_ + config_.max_ttl) return false;
  const nanoseconds ahead = *ahead_at_least_ - median;
  if (ahead <= config_.max_clock_offset) return false;
  note_step(ahead, now);
  return true;
}

void guard::note_step(nanoseconds by, time_point now) noexcept {
  stepped_ = now;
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
  if (config_.restarts && !durable_) {
    const auto age = std::chrono::ceil<std::chrono::seconds>(longest) + std::chrono::seconds{1};
    if (born_by_) extend(no_vote_reason::restarted, *born_by_ + age);
    if (changed_) extend(no_vote_reason::restarted, *changed_ + longest);
  }
  // Durability does not help where another server may have taken its place (D3).
  if (config_.restarts && promoted_) extend(no_vote_reason::promoted, *promoted_ + longest);
  if (stepped_) extend(no_vote_reason::clock_stepped, *stepped_ + longest);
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

std::optional<nanoseconds> median_offset::length(std::size_t nodes, nanoseconds own) noexcept {
  if (count_ == 0) return {};
  return nodes == 1 ? own : lower_median(std::span(ahead_).first(count_));
}

nanoseconds lower_median(std::span<nanoseconds> offsets) noexcept {
  check(!offsets.empty());
  const auto middle = offsets.begin() + static_cast<std::ptrdiff_t>((offsets.size() - 1) / 2);
  std::ranges::nth_element(offsets, middle);
  return *middle;
}

}  // namespace redlock::core
