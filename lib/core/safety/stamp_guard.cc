#include "core/safety/stamp_guard.h"

#include <algorithm>

namespace redlock::core {

// `since` is rounded up, so a new stamp may be a millisecond ahead of the clock.
bool is_current(const std::optional<stamp>& read, const evictions& server,
                nanoseconds shown) noexcept {
  return read && read->evicted == server.count.value_or(read->evicted) &&
         read->since <= std::chrono::floor<milliseconds>(shown) + milliseconds{1};
}

bool stamp_guard::on_read(std::optional<stamp> read, const evictions& server,
                          const clock_sample& s) noexcept {
  // A marker shows a flush (V5), so its voter needs a stamp only once the master has evicted keys.
  if (!read && has_marker_) read = stamp{};
  is_current_ = is_current(read, server, s.shown);
  if (was_read_ && read == read_ && server == server_) return false;

  const bool has_evicted = server.count.value_or(0) != server_.count.value_or(0);
  was_read_ = true;
  read_ = read;
  server_ = server;
  const bool hides_count = server.are_possible && !server.count;
  const bool was_evicted = read ? read->evicted != evicted() : has_evicted && !server.spare_stamps;
  const no_vote_reason cause = was_evicted || hides_count ? no_vote_reason::evicted
                               : read                     ? read->cause
                                                          : no_vote_reason::flushed;
  // An outdated stamp admits no vote at any time. Its guard only keeps acquires from being sent
  // until it has been replaced.
  const nanoseconds length = config_->max_ttl + drift_of(config_->max_ttl, config_->drift_factor);
  const nanoseconds age = is_current_ && read ? s.shown - read->since : nanoseconds{0};
  time_point until = s.received + length - std::max(age, nanoseconds{0});
  if (until <= s.sent) until = {};
  if (hides_count) until = never;
  const bool has_changed = until != until_ || (cause != cause_ && until != time_point{});
  until_ = until;
  cause_ = cause;
  return has_changed;
}

guard::status stamp_guard::extend(guard::status other) const noexcept {
  other.adoptions_until = std::max(other.adoptions_until, until_);
  if (until_ <= other.until) return other;
  other.reason = cause_;
  other.ownership = owner_guard::none;
  other.until = until_;
  return other;
}

}  // namespace redlock::core
