// held: what leases cost that are held and renewed, and nothing else.

#ifndef REDLOCK_BENCH_HELD_H
#define REDLOCK_BENCH_HELD_H

#include <benchmark/benchmark.h>

#include <cstddef>

namespace redlock::bench {

enum class lease_kind { plain, reader };

// Holds so many on five masters for each iteration of 10 s, which renews each of them once.
// Counters: cpu_percent of one core, for this process. client_time and server_time are the CPU
// microseconds per renewal, and server_bytes is the memory per lease on one master.
void hold_leases(benchmark::State& state, std::size_t count, lease_kind kind);

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_HELD_H
