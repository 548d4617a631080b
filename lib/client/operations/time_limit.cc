#include "client/operations/time_limit.h"

#include <algorithm>

#include "client/topology/lane_nodes.h"

namespace redlock::client {

// If too few nodes can vote, the attempt needs no time: it fails at once, and tells why. Replies
// that took longer than a whole timeout come from a stall, and say nothing about the next round.
bool time_limit::is_too_short(const lane_nodes& lane, const core::lease_config& config,
                              core::time_point now) const noexcept {
  if (now >= end) return true;
  std::size_t in_time = 0;
  for (const core::node_id n : lane.eligible()) {
    const core::nanoseconds took = lane[n].commands().recent_round_trip();
    if (took * round_trips < end - now || took >= config.effective_timeout()) ++in_time;
  }
  return in_time < config.quorum && lane.eligible().size() >= config.quorum;
}

core::node_set time_limit::silent_nodes(const lane_nodes& lane,
                                        core::time_point read_until) const noexcept {
  core::node_set found;
  for (const core::node_id n : lane.eligible()) {
    const command_pipeline& commands = lane[n].commands();
    if (commands.silent_since() >= read_until) continue;
    const core::nanoseconds silence = read_until - commands.silent_since();
    const bool is_unusual = silence > commands.recent_round_trip() * usual_round_trips;
    if (silence >= commands.suspicion_time() || (is_unusual && silence >= (end - start) / 2))
      found.insert(n);
  }
  return found;
}

core::node_set time_limit::slow_nodes(const lane_nodes& lane,
                                      core::nanoseconds least) const noexcept {
  core::node_set found;
  for (const core::node_id n : lane.eligible()) {
    if (lane[n].commands().last_round_trip() >= std::max(end - start, least)) found.insert(n);
  }
  return found;
}

}  // namespace redlock::client
