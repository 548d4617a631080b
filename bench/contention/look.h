// look: what can be seen of a crowd and of the nodes while it competes. Two of them make the
// measured time.

#ifndef REDLOCK_BENCH_CONTENTION_LOOK_H
#define REDLOCK_BENCH_CONTENTION_LOOK_H

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bench/contention/arena.h"
#include "bench/contention/crowd.h"
#include "tests/support/masters.h"

namespace redlock::bench {

// The script calls so far, on each node; nothing of one that does not answer.
[[nodiscard]] std::vector<std::optional<std::uint64_t>> calls(live::masters& nodes);

// The node that keeps the queue of a key. REQUIRES: all answer.
[[nodiscard]] std::size_t lead_of(live::masters& nodes, const std::string& key);

struct look {
  nanoseconds at{0};
  std::vector<std::optional<std::uint64_t>> calls;  // of each node
  std::vector<std::optional<nanoseconds>> cpu;      // of each process that lives
  std::vector<nanoseconds> waiting;                 // of each waiter, for how long so far
};

[[nodiscard]] look take_look(live::masters& nodes, const crowd& all, std::size_t waiters,
                             const arena& notes);

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_CONTENTION_LOOK_H
