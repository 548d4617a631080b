#include "core/safety/guard.h"

#include <algorithm>
#include <utility>

namespace redlock::core {
namespace {

// A server's clock counts as stepped if it gains more than `1/rate_bound` of the elapsed time on
// the client's clock. Ordinary drift is far smaller. Regular samples are 800 ms apart, so a step
// below 80 ms goes unnoticed.
constexpr int rate_bound = 10;

// A longer time than this between two clock samples counts as a gap. A large step could go
// unnoticed in a gap, because the threshold for a step grows with the time between the samples.
constexpr nanoseconds watch_gap = std::chrono::seconds{1};

// TIME rounds down to microseconds, so the true time can be this much later than the reply says.
constexpr nanoseconds clock_resolution = std::chrono::microseconds{1};

// Returns how much a clock's offset may grow from time 0 to `at` without counting as a step. Only
// differences matter: rise(b) - rise(a) is the growth allowed between a and b.
nanoseconds rise(time_point at) noexcept { return at.time_since_epoch() / rate_bound; }

}  // namespace

void guard::on_set_up(const handshake_info& server, time_point now) noexcept {
  durable_ = server.durable;
  has_markers_ = server.has_markers;
  const bool was_seen = std::exchange(was_seen_, true);
  if (server.is_new_process || !server.is_identified) accepted_lead_ = {};
  if (!server.is_identified) {
    // Without a run ID, every new connection could be hiding a restart.
    unverified_at_ = now;
    born_by_.reset();
    return;
  }
  unverified_at_.reset();
  if (server.is_new_process) replaced_at_ = now;
  if (server.is_new_process || !born_by_) noticed_at_ = now;
  // The uptime follows the server's wall clock, and can jump. To be safe, keep the latest start
  // time that this process has ever implied.
  const time_point born_by = now - server.uptime;
  born_by_ = born_by_ && !server.is_new_process ? std::max(*born_by_, born_by) : born_by;
  // INFO stops showing a promotion when the server restarts or drops its backlog. So promoted_at_
  // is never cleared, and changes only for a new promotion or a recent record.
  const bool is_new = !promoted_at_ || server.is_new_process || server.is_new_promotion;
  const nanoseconds age = server.record_age.value_or(nanoseconds{0});
  if (server.promoted && is_new) {
    // Backdate the promotion by the age of its record only on the first contact with the server. A
    // client that knew the server before counts from its own observation (D7).
    promoted_at_ = was_seen ? now : now - age;
    noticed_at_ = now;
  } else if (!server.promoted && server.record_age && age < length()) {
    // INFO no longer shows a promotion, but another client has recorded one recently.
    promoted_at_ =
        server.is_new_process ? now : std::max(promoted_at_.value_or(now - age), now - age);
    if (is_new) noticed_at_ = now;
  }
}

void guard::on_promoted(time_point now) noexcept {
  promoted_at_ = now;
  noticed_at_ = now;
}

void guard::on_record(nanoseconds age, time_point now) noexcept {
  if (age >= length()) return;
  promoted_at_ = std::max(promoted_at_.value_or(now - age), now - age);
  noticed_at_ = now;
}

bool guard::on_sample(const clock_sample& s) noexcept {
  ahead_at_most_ = s.shown - s.sent.time_since_epoch();
  if (!config_.clocks) return false;
  const nanoseconds at_most = *ahead_at_most_ + clock_resolution;
  const nanoseconds at_least = s.shown - s.received.time_since_epoch();
  const bool watched = last_sample_ && s.received - *last_sample_ <= watch_gap;
  const bool has_stepped = step_threshold_ && at_least > *step_threshold_ + rise(s.received);
  if (has_stepped) {
    note_step(stepped_at_, s.received);
    step_threshold_.reset();
  }
  const nanoseconds height = at_most - rise(s.sent);
  step_threshold_ = step_threshold_ ? std::min(*step_threshold_, height) : height;
  ahead_at_least_ = at_least;
  last_sample_ = s.received;
  if (!watched) watched_since_ = s.received;
  return has_stepped;
}

// True for max_ttl after a gap in the samples, unless a step has already been detected since the
// gap. An unnoticed step in the gap could have expired a lease's key early, and that lease could be
// held for up to max_ttl.
bool guard::is_unwatched(time_point now) const noexcept {
  if (!ahead_at_least_ || stepped_at_ >= watched_since_) return false;
  return now < watched_since_ + config_.max_ttl;
}

bool guard::compare(nanoseconds median, time_point now) noexcept {
  if (!is_unwatched(now)) return false;
  ahead_of_client_.reset();
  const nanoseconds ahead = *ahead_at_least_ - median;
  if (ahead <= config_.max_clock_offset) return false;
  note_step(stepped_at_, now);
  return true;
}

bool guard::compare_alone(nanoseconds wall, time_point now) noexcept {
  if (!is_unwatched(now) || ahead_of_client_ >= watched_since_) return false;
  const nanoseconds growth = *ahead_at_least_ - wall - accepted_lead_;
  if (growth <= config_.max_clock_offset) return false;
  note_step(ahead_of_client_, now);
  return true;
}

// The lead moves only as far as the sample's bounds force it to, so a delay changes nothing.
void guard::accept_lead(nanoseconds wall, time_point now) noexcept {
  if (!ahead_at_least_) return;
  // An imprecise sample may show only a part of a step, and the rest would then be too small.
  const bool may_hide_step =
      is_imprecise() && is_unwatched(now) && ahead_of_client_ < watched_since_;
  if (!may_hide_step) accepted_lead_ = std::max(accepted_lead_, *ahead_at_least_ - wall);
  accepted_lead_ = std::clamp(*ahead_at_most_ - wall, nanoseconds{0}, accepted_lead_);
}

void guard::note_step(std::optional<time_point>& when, time_point now) noexcept {
  when = now;
  noticed_at_ = std::max(noticed_at_, now);
}

nanoseconds guard::length() const noexcept {
  return config_.max_ttl + drift_of(config_.max_ttl, config_.drift_factor);
}

guard::status guard::current() const noexcept {
  status worst;
  const auto extend = [&worst](no_vote_reason why, time_point until) {
    if (until > worst.until) worst = {why, until};
  };
  const nanoseconds longest = length();
  const bool guards_restarts = config_.restarts && !has_markers_;
  if (guards_restarts && !durable_) {
    const auto age = std::chrono::ceil<std::chrono::seconds>(longest) + std::chrono::seconds{1};
    if (born_by_) extend(no_vote_reason::restarted, *born_by_ + age);
    if (replaced_at_) extend(no_vote_reason::restarted, *replaced_at_ + longest);
  }
  // Even a durable server is guarded after a promotion, since replication may have lagged (D3).
  if (guards_restarts && promoted_at_) extend(no_vote_reason::promoted, *promoted_at_ + longest);
  if (stepped_at_) extend(no_vote_reason::clock_stepped, *stepped_at_ + longest);
  if (ahead_of_client_) extend(no_vote_reason::clock_stepped, *ahead_of_client_ + longest);
  const time_point verified_until = worst.until;

  // The server may have voted for a rival's attempt, and then forgotten the vote. If the server
  // also voted for this client's renewal, both clients could reach a quorum. So its votes on
  // renewals count only after `pause`, when the rival's attempt must be over (N9).
  const nanoseconds pause =
      config_.attempt_limit + drift_of(config_.attempt_limit, config_.drift_factor);
  const time_point if_kept = std::min(noticed_at_ + pause, verified_until);
  renewal_guard renewals{.until = if_kept, .until_if_kept = if_kept};
  if (config_.restarts && unverified_at_) {
    extend(no_vote_reason::unverified, *unverified_at_ + longest);
    renewals.until = std::max(if_kept, *unverified_at_ + std::min(pause, longest));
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
