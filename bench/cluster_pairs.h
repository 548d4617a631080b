// Plain locks on clusters of three and six shards, beside three standalone masters.

#ifndef REDLOCK_BENCH_CLUSTER_PAIRS_H
#define REDLOCK_BENCH_CLUSTER_PAIRS_H

#include <benchmark/benchmark.h>

#include <cstddef>

namespace redlock::bench {

// The counters are those of entrant, named `standalone`, `three_shards` and `six_shards`.
void measure_cluster_pairs(benchmark::State& state, std::size_t in_flight);

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_CLUSTER_PAIRS_H
