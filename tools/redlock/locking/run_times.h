// The default TTL and stop margin of `redlock run`, which depend on its other options.

#ifndef REDLOCK_TOOLS_RUN_TIMES_H
#define REDLOCK_TOOLS_RUN_TIMES_H

#include <chrono>
#include <optional>

#include "redlock/options.h"

namespace redlock::tool {

// The values of --ttl and --stop-margin.
struct given_times {
  std::optional<std::chrono::nanoseconds> ttl;
  std::optional<std::chrono::nanoseconds> stop_margin;
};

// Sets both in `lock`. REQUIRES: `o` is complete, including its nodes.
void choose_times(lock_options& lock, const given_times& given, const options& o,
                  std::chrono::nanoseconds once_per);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_RUN_TIMES_H
