// account: from who held the key when, to figures. No I/O, no clock.

#ifndef REDLOCK_BENCH_CONTENTION_ACCOUNT_H
#define REDLOCK_BENCH_CONTENTION_ACCOUNT_H

#include <cstddef>
#include <string>
#include <vector>

#include "bench/contention/arena.h"
#include "bench/contention/look.h"
#include "bench/contention/setting.h"

namespace redlock::bench {

struct figure {
  std::string name;
  double value = 0;
  int decimals = 0;  // that are of interest
};

// Fills in the ends of those that were killed, at `dead_at` (0: nobody was); a grant that still has
// none is an error.
// Throws std::runtime_error if grants overlap that `kind` keeps apart.
// REQUIRES: in order of `granted`.
void check_exclusion(std::vector<grant>& all, nanoseconds dead_at,
                     lock_kind kind = lock_kind::plain);

// What a measurement saw, with a fault or without.
struct story {
  std::vector<grant> grants;  // in order, and checked
  std::size_t processes = 0;
  std::size_t threads = 0;
  look before;
  look after;
  lock_kind kind = lock_kind::plain;
};
// Of the grants from before.at on and before after.at; each counts with its whole wait, whenever
// that began. Who still waits at the end counts in the longest wait, not in the mean.
// Throws std::runtime_error if nobody was granted the key, or no node was asked for it.
[[nodiscard]] std::vector<figure> figures_of(const story& s);

// What became of them after a fault that struck then; what is counted is counted from half a second
// after it. Processes that are dead at the end count for nothing.
[[nodiscard]] std::vector<figure> figures_after(const story& s, nanoseconds struck_at);

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_CONTENTION_ACCOUNT_H
