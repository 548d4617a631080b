#include "locking/run_times.h"

#include <algorithm>

#include "api/config/listed_limits.h"

namespace redlock::tool {
namespace {

using std::chrono::nanoseconds;
using namespace std::chrono_literals;

// A lease of this length outlasts a quick restart of an only server.
constexpr nanoseconds usual_ttl = 30s;

// Keys are never shortened, and so stay for up to one TTL after the job. That must not keep the
// next scheduled run out.
nanoseconds ttl_for_period(nanoseconds period, const given_times& given) {
  constexpr nanoseconds short_ttl = 10s;
  if (period >= short_ttl) return std::clamp(period / 10, short_ttl, usual_ttl);
  // A given margin may not fit into a shorter TTL.
  if (given.stop_margin.value_or(0s) != 0s) return short_ttl;
  return std::max<nanoseconds>(period, 1s);
}

// A fifth of the TTL. With a large drift factor or a tiny TTL, that would leave a renewal no time,
// so it is at most half of the validity that remains when the renewal starts.
nanoseconds default_stop_margin(nanoseconds ttl, double drift_factor) {
  const auto drift = std::chrono::duration_cast<nanoseconds>(ttl * drift_factor) + 2ms;
  return std::max<nanoseconds>(std::min(ttl / 5, (ttl - ttl / 3 - drift) / 2), 0s);
}

}  // namespace

void choose_times(lock_options& lock, const given_times& given, const options& o,
                  nanoseconds once_per) {
  const nanoseconds wanted = once_per != 0s ? ttl_for_period(once_per, given) : usual_ttl;
  lock.ttl = given.ttl.value_or(std::min(wanted, detail::longest_ttl(o)));
  lock.stop_margin = given.stop_margin.value_or(default_stop_margin(lock.ttl, o.drift_factor));
}

}  // namespace redlock::tool
