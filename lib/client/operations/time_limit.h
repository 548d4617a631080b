// time_limit: the time that lock_options::give_up_after leaves an acquire, and what the nodes can
// still do in it (A9).

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_TIME_LIMIT_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_TIME_LIMIT_H

#include "core/safety/lease_config.h"

namespace redlock::client {

class lane_nodes;

struct time_limit {
  // An attempt that had to queue needs this many round trips. The half allows for their variation.
  static constexpr double usual_round_trips = 1.5;

  core::time_point start{};  // When the user's call began.
  core::time_point end = core::never;
  double round_trips = usual_round_trips;  // How many an attempt needs to be worth starting.
  bool has_started_late = false;  // True if the loop took the call after half of its time (A5).

  [[nodiscard]] bool is_set() const noexcept { return end != core::never; }
  [[nodiscard]] bool is_half_over(core::time_point now) const noexcept {
    return now - start > end - now;
  }

  // True if a quorum's replies would probably come too late for an attempt that starts now.
  [[nodiscard]] bool is_too_short(const lane_nodes& lane, const core::lease_config& config,
                                  core::time_point now) const noexcept;
  // Returns the nodes that have stopped answering, as far as an acquire of this length can tell.
  // The client has read all replies up to `read_until`.
  [[nodiscard]] core::node_set silent_nodes(const lane_nodes& lane,
                                            core::time_point read_until) const noexcept;
  // Returns the nodes whose latest reply took longer than the whole limit, and at least `least`.
  [[nodiscard]] core::node_set slow_nodes(const lane_nodes& lane,
                                          core::nanoseconds least) const noexcept;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_TIME_LIMIT_H
