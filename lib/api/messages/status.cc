// The names of node states and lock types, and summaries of a lock's status.

#include "redlock/status.h"

#include <algorithm>

namespace redlock {

std::string_view to_string(node_state s) noexcept {
  switch (s) {
    case node_state::connecting:
      return "connecting";
    case node_state::up:
      return "up";
    case node_state::down:
      return "down";
    case node_state::denied:
      return "denied";
    case node_state::duplicate:
      return "duplicate";
    case node_state::replica:
      return "replica";
  }
  return "unknown";
}

std::string_view to_string(no_vote_reason g) noexcept {
  switch (g) {
    case no_vote_reason::none:
      return "";
    case no_vote_reason::restarted:
      return "restarted";
    case no_vote_reason::promoted:
      return "promoted";
    case no_vote_reason::unverified:
      return "unverified";
    case no_vote_reason::clock_stepped:
      return "clock stepped";
    case no_vote_reason::flushed:
      return "flushed";
    case no_vote_reason::evicted:
      return "evicted";
  }
  return "unknown";
}

std::string_view to_string(owner_guard g) noexcept {
  switch (g) {
    case owner_guard::none:
      return "";
    case owner_guard::unconfirmed:
      return "unconfirmed";
    case owner_guard::unmarked:
      return "unmarked";
    case owner_guard::new_owner:
      return "new owner";
  }
  return "unknown";
}

std::string_view to_string(lock_type t) noexcept {
  switch (t) {
    case lock_type::exclusive:
      return "exclusive";
    case lock_type::reentrant:
      return "reentrant";
    case lock_type::shared:
      return "shared";
    case lock_type::permit:
      return "permit";
    case lock_type::election:
      return "election";
  }
  return "unknown";
}

std::string node_status::no_vote_text() const {
  if (no_vote == no_vote_reason::none) return {};
  const bool is_owner = ownership != owner_guard::none;
  const std::string why = ": " + std::string(is_owner ? to_string(ownership) : to_string(no_vote));
  const bool hides_evictions = no_vote == no_vote_reason::evicted && no_vote_for.count() == 0;
  if (hides_evictions || (is_owner && ownership != owner_guard::new_owner))
    return "no vote for now" + why;
  // Rounded up to tenths of a second, so that the text never promises a vote too early.
  const auto tenths =
      std::chrono::ceil<std::chrono::duration<std::int64_t, std::deci>>(no_vote_for).count();
  return "no vote for another " + std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) +
         " s" + why;
}

std::string_view lock_status::holder() const noexcept {
  const std::size_t at = token.find('@');
  return at == std::string::npos ? std::string_view(token) : std::string_view(token).substr(at + 1);
}

std::optional<std::chrono::milliseconds> lock_status::longest_wait() const noexcept {
  std::optional<std::chrono::milliseconds> longest;
  for (const lock_waiter& one : waiters) longest = std::max(longest, one.waited);
  return longest;
}

}  // namespace redlock
