// The default TTL and stop margin of `redlock run`, which depend on its other options.

#ifndef REDLOCK_TOOLS_RUN_TIMES_H
#define REDLOCK_TOOLS_RUN_TIMES_H

#include <chrono>
#include <optional>

#include "arguments/request.h"

namespace redlock::tool {

// The values of --ttl and --stop-margin.
struct given_times {
  std::optional<std::chrono::nanoseconds> ttl;
  std::optional<std::chrono::nanoseconds> stop_margin;
};

// Sets both in `r.lock`. REQUIRES: the rest of `r` is complete, including its nodes.
void choose_times(run_request& r, const given_times& given);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_RUN_TIMES_H
