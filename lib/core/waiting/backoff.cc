#include "core/waiting/backoff.h"

#include <algorithm>

namespace redlock::core {
namespace {

constexpr nanoseconds shortest = milliseconds{1};
constexpr nanoseconds pause_max = std::chrono::hours{1};

// Returns `middle` plus or minus up to 50 %, so that clients that failed together do not retry
// together.
nanoseconds about(nanoseconds middle, std::uint64_t random) noexcept {
  return between(std::max(shortest, middle / 2), std::max(shortest, middle / 2 * 3), random);
}

// Cuts the pause `wanted` short, so that it ends just after the holder's key expires. A few random
// milliseconds keep the waiters from all retrying at that instant.
nanoseconds no_later_than(nanoseconds key_left, nanoseconds wanted, std::uint64_t random) noexcept {
  if (key_left <= nanoseconds{0}) return wanted;
  return std::min(wanted, key_left + between(shortest, 4 * shortest, random >> 32));
}

}  // namespace

std::optional<nanoseconds> pacing::next(const backoff& how, const pause_request& at,
                                        std::uint64_t random) noexcept {
  check(at.attempts >= 1 && how.delay >= shortest && how.max >= how.delay);
  check(how.spin_interval >= shortest);
  switch (how.policy) {
    case retry_policy::fixed:
      return about(how.delay, random);
    case retry_policy::exponential:
      return exponential(how, random);
    case retry_policy::hybrid:
      return hybrid(how, at, random);
    case retry_policy::spin:
      return spin(how, at, random);
    case retry_policy::adaptive:
      if (at.usual_hold <= nanoseconds{0}) return hybrid(how, at, random);
      if (at.usual_hold < how.short_hold) return about(how.spin_interval, random);
      if (at.usual_hold <= how.long_hold) return hybrid(how, at, random);
      return no_later_than(at.key_left, exponential(how, random), random);
    case retry_policy::custom:
      check(how.own != nullptr);
      return std::clamp(how.own(at, how.context), shortest, pause_max);
  }
  return how.max;
}

// Returns a short pause that ends within the spin budget, or nothing once the budget is used up.
std::optional<nanoseconds> pacing::spin(const backoff& how, const pause_request& at,
                                        std::uint64_t random) noexcept {
  const nanoseconds left = how.spin_budget - at.waited;
  if (left < shortest || (how.spin_tries != 0 && spun_ >= how.spin_tries)) return {};
  ++spun_;
  return std::min(left, about(how.spin_interval, random));
}

// Returns a random pause between 1 ms and a ceiling that doubles each time ("full jitter").
nanoseconds pacing::exponential(const backoff& how, std::uint64_t random) noexcept {
  constexpr std::uint32_t doublings_max = 63;
  backed_off_ = std::min(backed_off_ + 1, doublings_max);
  nanoseconds ceiling = how.delay;
  for (std::uint32_t i = 1; i < backed_off_ && ceiling < how.max; ++i) ceiling *= 2;
  return between(shortest, std::max(shortest, std::min(ceiling, how.max)), random);
}

nanoseconds pacing::hybrid(const backoff& how, const pause_request& at,
                           std::uint64_t random) noexcept {
  const auto spun = spin(how, at, random);
  return no_later_than(at.key_left, spun ? *spun : exponential(how, random), random);
}

nanoseconds soon(std::uint64_t random) noexcept { return between(shortest, 20 * shortest, random); }

}  // namespace redlock::core
