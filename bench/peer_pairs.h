// peer_pairs: the library's three forms, and blocking calls whose leases release as they leave
// their scope, beside other libraries on the same masters.

#ifndef REDLOCK_BENCH_PEER_PAIRS_H
#define REDLOCK_BENCH_PEER_PAIRS_H

#include <benchmark/benchmark.h>

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

namespace redlock::bench {

struct peer_load {
  std::size_t nodes;
  std::size_t in_flight;
  // Proxies add this to each round trip. Their CPU time then counts as the clients'.
  std::chrono::milliseconds delay{0};
};

// Each driver's counters are named after its file. Throws std::runtime_error if a contestant claims
// pairs that the masters did not see.
void measure_peer_pairs(benchmark::State& state, const std::vector<std::string>& drivers,
                        const peer_load& load);

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_PEER_PAIRS_H
