// All other guards end at a time that is stored on the server, or with the reconnect itself.

#include "diagnostics/running_clients.h"

#include <fmt/format.h>

#include <algorithm>

#include "api/config/listed_limits.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

void track(std::optional<clock::time_point>& since, bool holds, clock::time_point now) {
  since = holds ? std::optional(since.value_or(now)) : std::nullopt;
}

}  // namespace

void running_clients::note(const std::vector<node_votes>& look, clock::time_point now) {
  track(all_vote_since_, std::ranges::min(votes_by_lane(look)) >= node_count(options_), now);
  for (const node_votes& n : look) {
    const endpoint& listed = options_.nodes[n.entry];
    if (listed.topology != topology::standalone) continue;
    history& h = standalone_[n.entry];
    h.name = n.node;
    track(h.up_since, n.state == node_state::up, now);
    h.was_guarded = h.was_guarded || n.no_vote == no_vote_reason::restarted;
    h.is_durable = n.is_durable;
  }
}

bool running_clients::may_be_guarded(std::size_t entry, const history& h) const {
  const bool has_guard = options_.restart_guard && options_.nodes[entry].restart_guard;
  return h.was_guarded || (is_after_restart_ && has_guard && !h.is_durable);
}

std::string running_clients::lag(clock::time_point now) const {
  clock::time_point end = now;
  std::string what;
  if (is_after_restart_) {
    end = all_vote_since_.value_or(now) + reconnect_time;
    what = "still be reconnecting";
  }
  for (const auto& [entry, h] : standalone_) {
    if (!may_be_guarded(entry, h)) continue;
    // The guard includes the drift, and this clock may be faster than the client's by as much.
    const double rate = 1 + options_.drift_factor;
    const auto guard = std::chrono::round<std::chrono::milliseconds>(
        detail::guarded_ttl(options_, options_.nodes[entry]) * rate * rate);
    const auto guard_end = h.up_since.value_or(now) + reconnect_time + guard;
    if (guard_end <= end) continue;
    end = guard_end;
    what = "guard " + printable(h.name);
  }
  if (end <= now) return {};
  return fmt::format("running clients may {} for another {} s: allow a longer --wait", what,
                     std::chrono::ceil<std::chrono::seconds>(end - now).count());
}

}  // namespace redlock::tool
