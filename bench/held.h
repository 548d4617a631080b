// held: what leases cost that are held and renewed, and nothing else.

#ifndef REDLOCK_BENCH_HELD_H
#define REDLOCK_BENCH_HELD_H

#include <benchmark/benchmark.h>

#include <cstddef>

namespace redlock::bench {

// Holds so many on five masters for each iteration of 10 s, which renews each of them once.
// Counters: cpu_percent of one core, and bytes a lease while none is being renewed; of this
// process, with its handles. client_time and server_time are the CPU microseconds per renewal, and
// server_bytes is the memory per lease on one master. floor_… is the reference: an entrant with 64
// in flight, which runs before and after the leases.
void hold_leases(benchmark::State& state, std::size_t count);

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_HELD_H
