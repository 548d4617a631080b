// arrivals: latency in an open loop, where pairs start on a schedule whatever the earlier ones do.

#ifndef REDLOCK_BENCH_ARRIVALS_H
#define REDLOCK_BENCH_ARRIVALS_H

#include <benchmark/benchmark.h>

#include <cstddef>

namespace redlock::bench {

// Starts `rate` evenly spaced pairs a second on `masters` masters. Each iteration is one round for
// each of `loop`, `callbacks` and `blocking`. Their counters are NAME_acquire_p50, _acquire_p99,
// _pair_p50 and _pair_p99, in microseconds from the scheduled start, and NAME_pairs_per_second,
// which is below `rate` if the client cannot keep up. Throws std::runtime_error if a pair fails.
void measure_arrivals(benchmark::State& state, std::size_t masters, std::size_t rate);

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_ARRIVALS_H
