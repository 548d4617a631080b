// Draws options from their whole documented ranges, and the limits most often.

#ifndef REDLOCK_TESTS_SIM_EXTREME_OPTIONS_H
#define REDLOCK_TESTS_SIM_EXTREME_OPTIONS_H

#include "redlock/options.h"
#include "sim/chance.h"

namespace redlock::sim {

// One of the limits, or a value between them whose order of magnitude is uniform.
[[nodiscard]] std::int64_t anywhere(chance& random, std::int64_t least, std::int64_t most);

// Both change each option in `of_1000` cases, and leave the options valid.
void draw_extremes(options& o, chance& random, std::int64_t of_1000);
void draw_extremes(lock_options& o, const options& all, chance& random, std::int64_t of_1000);

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_EXTREME_OPTIONS_H
