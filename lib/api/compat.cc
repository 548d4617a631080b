// The functions of release bd41aff that have a newer spelling.

#include "redlock/detail/compat.h"

#include "api/messages/printable.h"
#include "redlock/lease.h"
#include "redlock/status.h"

namespace redlock {

std::string_view name(errc e) noexcept {
  return e == errc::overloaded ? "overloaded" : to_string(e);
}

std::string_view name(answer a) noexcept { return a == answer::granted ? "granted" : to_string(a); }

std::string_view name(node_state s) noexcept { return to_string(s); }

std::string_view name(node_guard g) noexcept {
  return g == node_guard::not_enrolled ? "not enrolled" : to_string(static_cast<no_vote_reason>(g));
}

std::string node_status::guarded() const {
  if (guard == node_guard::none) return {};
  if (ownership != owner_guard::none) return no_vote_text();
  const bool is_endless = no_vote_for == std::chrono::nanoseconds::max();
  const std::string how_long = is_endless ? "now" : "another " + detail::in_seconds(no_vote_for);
  return "no vote for " + how_long + ": " + std::string(name(guard));
}

std::optional<failure> lease::failure() const { return held() ? std::nullopt : why(); }

}  // namespace redlock
