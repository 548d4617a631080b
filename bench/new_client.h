// new_client: the cost of a lock_manager that connects, takes one lock, and is destroyed.

#ifndef REDLOCK_BENCH_NEW_CLIENT_H
#define REDLOCK_BENCH_NEW_CLIENT_H

#include <benchmark/benchmark.h>

namespace redlock::bench {

enum class script_cache { warm, empty };

// Each iteration is one client with the default timeouts, on five masters. Counters: first_lock_p50
// and first_lock_p99, in microseconds from the constructor to the grant; the bytes that one master
// receives and its server_time in microseconds, both per client; and the number of failures, which
// are acquires that had to be repeated.
void measure_new_client(benchmark::State& state, script_cache cache);

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_NEW_CLIENT_H
