#include "core/safety/voter_guard.h"

#include <algorithm>
#include <utility>

namespace redlock::core {
namespace {

// Caps a marker's age. Ten years are longer than any guard, and far from an overflow.
constexpr milliseconds marker_age_max = std::chrono::hours{24 * 365 * 10};

constexpr guard::status no_vote(owner_guard why) noexcept {
  return {no_vote_reason::unverified, never, never, {never, never}, why};
}

}  // namespace

// If the marker has changed since the last read, the votes that preceded this read are void, even
// if the new marker is valid. They may have been given before the new marker was written (V5).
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
  // Write the marker only if enough witnesses other than the owner have named the owner (V6).
  //
  // Also require that those witnesses were polled after this client saw the marker change.
  // Otherwise the client could overwrite a marker that another client has just written for a newer
  // term. Safety does not depend on this second condition.
  const bool may_write = config_->writes_markers && owner_.named_by_others_since >= invalid_since_;
  const bool writes = may_write && read_for_ == expected(server) && now >= next_write_;
  if (!writes && !is_first && now < next_read_) return marker_action::none;
  next_read_ = now + config_->poll_every();
  if (!writes) return marker_action::read_marker;
  const marker_action next = how_to_write(server, watch, now);
  // Allow one write per poll interval. verify_watch does not count as a write, so the real write
  // can follow it at once.
  if (next != marker_action::verify_watch) next_write_ = next_read_;
  return next;
}

// Chooses between writing a new marker and carrying the old marker over. A marker that is carried
// over gets the new epoch or replication ID, but keeps its age (V11). This is allowed only shortly
// after the witnesses last confirmed the old marker's term. That time is too short for the votes of
// another owner to begin to count (V7).
voter_guard::marker_action voter_guard::how_to_write(const server_identity& server,
                                                     const marker_watch* watch,
                                                     time_point now) const noexcept {
  const time_point end = valid_.polled + std::min(config_->witness_window, config_->attempt_limit);
  const bool was_watched = marker_ && marker_ == valid_.of && now < end &&
                           server.master_since == valid_.master_since && !owner_.is_failing_over;
  if (!was_watched) return marker_action::write_marker;
  if (watch == nullptr || marker_->of.epoch == owner_.of.epoch) return marker_action::carry_over;
  // The epoch has changed, so the hash slot may have left this server and returned. Only an
  // unbroken Redis WATCH on the marker rules that out. The WATCH must span the change: it must
  // start before a poll that named the old epoch, and end after a poll that named the new epoch.
  if (watch->since > valid_.polled) return marker_action::write_marker;
  if (watch->until == time_point{}) return marker_action::verify_watch;
  return watch->until >= expected_since_ ? marker_action::carry_over : marker_action::write_marker;
}

guard::status voter_guard::current(const server_identity& server, guard::status clock,
                                   time_point now) const noexcept {
  if (!is_confirmed(server, now)) return no_vote(owner_guard::unconfirmed);
  if (!is_marked(server)) return no_vote(owner_guard::unmarked);
  // Extend the guard of a new owner by one witness window, since the previous owner's votes may
  // count for that long (V7). Extend the guard after a forward clock step too, since the step makes
  // the marker look older than it is.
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
