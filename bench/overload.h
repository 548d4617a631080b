// overload: the grants that one manager with the default timeouts achieves under any load.

#ifndef REDLOCK_BENCH_OVERLOAD_H
#define REDLOCK_BENCH_OVERLOAD_H

#include <benchmark/benchmark.h>

#include <cstddef>

namespace redlock::bench {

// Keeps `in_flight` pairs on free resources in progress for 2 s, by callbacks on five masters, and
// then lets them finish. It stops after 15 s at the latest. Counters: grants_per_second over the
// whole time; the numbers of grants, failures (of acquires) and attempts; and the pairs that were
// unfinished at the time limit. Requires: one iteration.
void measure_overload(benchmark::State& state, std::size_t in_flight);

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_OVERLOAD_H
