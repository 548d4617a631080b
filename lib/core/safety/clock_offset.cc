#include "core/safety/clock_offset.h"

#include <algorithm>

namespace redlock::core {

void clock_offset::on_sample(const clock_sample& s) noexcept {
  const offset_bounds seen{.least = s.shown - s.received.time_since_epoch(),
                           .most = s.shown - s.sent.time_since_epoch()};
  if (received_ != never) {
    const offset_bounds known = after(s.received - received_);
    const bool agrees = seen.least <= known.most && known.least <= seen.most;
    if (agrees && seen.most - seen.least > known.most - known.least) return;
  }
  kept_ = seen;
  received_ = s.received;
}

// The drift between two regular samples is left out. It is far too small to matter for a fence, and
// would make idle and busy clients disagree about which of their waiters came first.
std::optional<offset_bounds> clock_offset::at(time_point now) const noexcept {
  if (received_ == never) return {};
  const nanoseconds age = now - received_ - sample_every;
  return age > nanoseconds{0} ? after(age) : kept_;
}

offset_bounds clock_offset::after(nanoseconds age) const noexcept {
  const nanoseconds drift{
      static_cast<std::int64_t>(static_cast<double>(age.count()) * drift_factor_)};
  return {kept_.least - drift, kept_.most + drift};
}

// A delay loosens a bound, but never makes it wrong. So the highest lower bound is the best
// estimate, and the median of the upper bounds only keeps a fast clock from raising it.
nanoseconds servers_offset(std::span<offset_bounds> servers, nanoseconds wall) noexcept {
  if (servers.empty()) return wall;
  std::ranges::sort(servers, {}, &offset_bounds::most);
  const nanoseconds lower = servers[(servers.size() - 1) / 2].most;
  const nanoseconds upper = servers[servers.size() / 2].most;
  const nanoseconds median = wall > lower + (upper - lower) / 2 ? upper : lower;
  return std::min(std::ranges::max(servers, {}, &offset_bounds::least).least, median);
}

}  // namespace redlock::core
