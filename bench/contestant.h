// contestant: one way to acquire a lock on a majority and release it, to be measured against
// others.

#ifndef REDLOCK_BENCH_CONTESTANT_H
#define REDLOCK_BENCH_CONTESTANT_H

#include <chrono>
#include <cstddef>
#include <vector>

namespace redlock::bench {

using std::chrono::nanoseconds;
using stopwatch = std::chrono::steady_clock;

// One acquire, and the release right after it.
struct sample {
  nanoseconds acquire;  // until it was granted
  nanoseconds pair;     // until the release was confirmed
};

class contestant {
 public:
  virtual ~contestant() = default;

  // Acquires and releases `in_flight` locks at once, each of them again and again, and adds a
  // sample for each pair that has ended by then. Throws std::runtime_error if anything fails.
  // REQUIRES: in_flight > 0.
  virtual void run(stopwatch::time_point until, std::size_t in_flight,
                   std::vector<sample>& out) = 0;

  // The CPU time so far of a child process that does the work, in microseconds.
  [[nodiscard]] virtual double child_time() const { return 0; }
};

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_CONTESTANT_H
