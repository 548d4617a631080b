// entrant: a contestant, and what its rounds have come to.

#ifndef REDLOCK_BENCH_ENTRANT_H
#define REDLOCK_BENCH_ENTRANT_H

#include <benchmark/benchmark.h>

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "bench/contestant.h"
#include "tests/support/masters.h"

namespace redlock::bench {

using server_list = std::vector<const live::redis_server*>;

// The default options, except that the freshly started masters may vote.
[[nodiscard]] options with_default_timeouts(const live::masters& nodes);

// The processor time of this process so far, in microseconds.
[[nodiscard]] double client_time();
// The same of all masters that answer, together.
[[nodiscard]] double server_time(live::masters& nodes);
// The memory that those masters use, together.
[[nodiscard]] double server_bytes(live::masters& nodes);
// The bytes that they have received, together.
[[nodiscard]] double server_input(live::masters& nodes);
// The keys that they have set or deleted, together.
[[nodiscard]] double server_writes(live::masters& nodes);
// The SET commands that they have run, together, also in scripts. Requires: each has run one.
[[nodiscard]] double server_sets(live::masters& nodes);

// The value at `rank`, from 0 to 1, in microseconds. Requires: `values` is not empty.
[[nodiscard]] double percentile(std::vector<nanoseconds> values, double rank);

// Sets the counters NAME_acquire_p50, _acquire_p99, _pair_p50 and _pair_p99, in microseconds, and
// NAME_pairs_per_second. Throws std::runtime_error if there are no samples.
void show_samples(benchmark::State& state, const std::string& name,
                  const std::vector<sample>& samples, nanoseconds took);

class entrant {
 public:
  // The masters must outlive it.
  entrant(std::string name, live::masters& nodes, std::unique_ptr<contestant> who);
  entrant(std::string name, const server_list& servers, std::unique_ptr<contestant> who);
  // For servers of another kind. They must outlive it too.
  entrant(std::string name, const std::deque<live::process>& servers,
          std::unique_ptr<contestant> who);

  void run(std::size_t in_flight, nanoseconds length);  // one round

  // Sets the counters of show_samples() for all rounds but the first, which is the warm-up. Adds
  // the CPU microseconds per pair: NAME_client_time, NAME_server_time of all masters together, and
  // NAME_busiest_time of one.
  void show(benchmark::State& state) const;

 private:
  struct server_cpu {
    std::function<double()> read;  // so far, in microseconds
    double used = 0;               // in the counted rounds
  };

  std::string name_;
  std::vector<server_cpu> servers_;
  std::unique_ptr<contestant> who_;
  std::vector<sample> samples_;
  int rounds_ = -1;
  nanoseconds took_{0};
  double client_time_ = 0;
};

// Runs the benchmark's rounds after a warm-up, and sets the counters. The contestants take turns
// within each round, so that all meet the same machine.
void run_in_turns(benchmark::State& state, std::vector<entrant>& all, std::size_t in_flight,
                  nanoseconds length = std::chrono::milliseconds{200});

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_ENTRANT_H
