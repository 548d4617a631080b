// entrant: a contestant, and what its rounds have come to.

#ifndef REDLOCK_BENCH_ENTRANT_H
#define REDLOCK_BENCH_ENTRANT_H

#include <benchmark/benchmark.h>

#include <memory>
#include <string>
#include <vector>

#include "bench/contestant.h"
#include "tests/live/masters.h"

namespace redlock::bench {

// The processor time of this process so far, in microseconds.
[[nodiscard]] double client_time();
// The same of all masters that answer, together.
[[nodiscard]] double server_time(live::masters& nodes);
// The memory that those masters use, together.
[[nodiscard]] double server_bytes(live::masters& nodes);

class entrant {
 public:
  // The masters must outlive it.
  entrant(std::string name, live::masters& nodes, std::unique_ptr<contestant> who);

  void run(std::size_t in_flight, nanoseconds length);  // one round

  // As counters NAME_…, over all rounds but the first, which has warmed it up: acquire_p50,
  // acquire_p99, pair_p50 and pair_p99 in microseconds; pairs_per_second; and the processor time of
  // a pair in microseconds, client_time of this process and server_time of all masters together.
  void show(benchmark::State& state) const;

 private:
  std::string name_;
  live::masters& nodes_;
  std::unique_ptr<contestant> who_;
  std::vector<sample> samples_;
  int rounds_ = -1;
  nanoseconds took_{0};
  double client_time_ = 0;
  double server_time_ = 0;
};

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_ENTRANT_H
