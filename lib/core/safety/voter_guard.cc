#include "core/safety/voter_guard.h"

#include <algorithm>
#include <utility>

namespace redlock::core {
namespace {

// Longer than any guard, and far from an overflow.
constexpr milliseconds marker_age_max = std::chrono::hours{24 * 365 * 10};

constexpr guard::status no_vote(owner_guard why) noexcept {
  return {no_vote_reason::unverified, never, never, {never, never}, why};
}

}  // namespace

// V5. A marker other than the known one voids the votes even if it is valid, since they may have
// been given before it was written.
voter_guard::reading voter_guard::on_marker(const server_identity& server,
                                            std::optional<marker> read,
                                            const clock_sample& s) noexcept {
  const auto shown = std::chrono::floor<milliseconds>(s.shown);
  if (read && (read->written > shown || read->of.process != server.process)) read.reset();
  read_for_ = expected(server);
  read_at_ = shown;
  if (read == marker_) return {.counts = is_marked(server) && is_confirmed(server, s.received)};
  if (is_marked(server)) invalid_since_ = s.received;
  marker_ = read;
  if (read) {
    const milliseconds least_age = shown - read->written - milliseconds{1};
    marked_by_ = s.received - std::clamp(least_age, milliseconds{0}, marker_age_max);
  }
  return {.is_new = true};
}

voter_guard::marker_action voter_guard::next_action(const server_identity& server,
                                                    const marker_watch* watch,
                                                    time_point now) noexcept {
  if (server.id != owner_.of.server) return marker_action::none;
  const bool is_first = std::exchange(asked_for_, expected(server)) != expected(server);
  if (is_first) expected_since_ = next_write_ = now;
  if (is_marked(server)) {
    if (!is_confirmed(server, now)) return marker_action::none;
    valid_ = {marker_, server.master_since, owner_.confirmed_until - config_->witness_window};
    return marker_action::none;
  }
  // V6. Older polls would be safe, but another client may have written the marker for a newer term.
  const bool may_write = config_->writes_markers && owner_.named_by_others_since >= invalid_since_;
  const bool writes = may_write && read_for_ == expected(server) && now >= next_write_;
  if (!writes && !is_first && now < next_read_) return marker_action::none;
  next_read_ = now + config_->poll_every();
  if (!writes) return marker_action::read_marker;
  const marker_action next = how_to_write(server, watch, now);
  // The verification ends the watch, so it is not repeated.
  if (next != marker_action::verify_watch) next_write_ = next_read_;
  return next;
}

// V11. Had another owner been marked meanwhile, its votes could not have begun to count (V7).
voter_guard::marker_action voter_guard::how_to_write(const server_identity& server,
                                                     const marker_watch* watch,
                                                     time_point now) const noexcept {
  const time_point end = valid_.polled + std::min(config_->witness_window, config_->attempt_limit);
  const bool was_watched = marker_ && marker_ == valid_.of && now < end &&
                           server.master_since == valid_.master_since && !owner_.is_failing_over;
  if (!was_watched) return marker_action::write_marker;
  if (watch == nullptr || marker_->of.epoch == owner_.of.epoch) return marker_action::carry_over;
  // The slot may have left and returned, unless the watch spans the polls for both epochs.
  if (watch->since > valid_.polled) return marker_action::write_marker;
  if (watch->until == time_point{}) return marker_action::verify_watch;
  return watch->until >= expected_since_ ? marker_action::carry_over : marker_action::write_marker;
}

guard::status voter_guard::current(const server_identity& server, guard::status clock,
                                   time_point now) const noexcept {
  if (!is_confirmed(server, now)) return no_vote(owner_guard::unconfirmed);
  if (!is_marked(server)) return no_vote(owner_guard::unmarked);
  // V7: the previous owner may vote for one more window. A forward step makes a marker look older,
  // so the same wait follows a step.
  const milliseconds window = config_->witness_window;
  const auto with_drift = [this](milliseconds t) { return t + drift_of(t, config_->drift_factor); };
  if (clock.reason != no_vote_reason::none) {
    clock.until += with_drift(window);
    clock.renewals.until += with_drift(window);
  }
  if (config_->restarts) {
    const time_point acquires = marked_by_ + with_drift(window + config_->max_ttl);
    const time_point renewals = marked_by_ + with_drift(window + config_->attempt_limit);
    if (acquires > clock.until) {
      clock.reason = no_vote_reason::promoted;
      clock.ownership = owner_guard::new_owner;
      clock.until = acquires;
    }
    clock.renewals.until = std::max(clock.renewals.until, std::min(renewals, acquires));
  }
  clock.adoptions_until = clock.until;
  clock.renewals.until_if_kept = clock.renewals.until;
  return clock;
}

}  // namespace redlock::core
