// vantage: how one process sees the nodes, if it has a handicap.

#ifndef REDLOCK_BENCH_CONTENTION_VANTAGE_H
#define REDLOCK_BENCH_CONTENTION_VANTAGE_H

#include <cstddef>
#include <deque>
#include <vector>

#include "bench/contention/setting.h"
#include "redlock/options.h"
#include "tests/support/proxy.h"

namespace redlock::bench {

// Has a thread for each node in the way of which something stands: made in the process that has it.
class vantage {
 public:
  vantage(std::vector<endpoint> nodes, std::size_t lead, handicap how);

  [[nodiscard]] const std::vector<endpoint>& nodes() const noexcept { return nodes_; }
  [[nodiscard]] std::size_t reachable() const noexcept { return reachable_; }

 private:
  std::vector<endpoint> nodes_;
  std::deque<live::proxy> paths_;
  std::size_t reachable_;
};

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_CONTENTION_VANTAGE_H
