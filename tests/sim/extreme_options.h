// Draws options from their whole documented ranges, with a bias towards the ends.

#ifndef REDLOCK_TESTS_SIM_EXTREME_OPTIONS_H
#define REDLOCK_TESTS_SIM_EXTREME_OPTIONS_H

#include "redlock/options.h"
#include "sim/chance.h"

namespace redlock::sim {

// Returns `least` or `most` half the time, and otherwise a value between them with a random order
// of magnitude.
[[nodiscard]] std::int64_t anywhere(chance& random, std::int64_t least, std::int64_t most);

// Both functions redraw each option with a probability of `of_1000` in 1000. The options stay
// valid.
void draw_extremes(options& o, chance& random, std::int64_t of_1000);
void draw_extremes(lock_options& o, const options& all, chance& random, std::int64_t of_1000);

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_EXTREME_OPTIONS_H
