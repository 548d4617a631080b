// What a lock_manager has counted since it was made, for monitoring. Plain values.

#ifndef REDLOCK_METRICS_H
#define REDLOCK_METRICS_H

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "redlock/detail/export.h"
#include "redlock/failure.h"
#include "redlock/status.h"

namespace redlock {

// How often durations of each size were seen.
class REDLOCK_API histogram {
 public:
  // The longest duration of each bucket: 1, 2 and 5 in each power of ten, from 100 us to 100 s. One
  // more bucket takes what is longer.
  static constexpr std::array<std::chrono::nanoseconds, 19> bounds = [] {
    std::array<std::chrono::nanoseconds, 19> made{};
    std::chrono::nanoseconds power = std::chrono::microseconds{100};
    for (std::size_t i = 0; i < made.size(); ++i) {
      made[i] = power * (i % 3 == 0 ? 1 : i % 3 == 1 ? 2 : 5);
      if (i % 3 == 2) power *= 10;
    }
    return made;
  }();

  void add(std::chrono::nanoseconds d) noexcept;

  [[nodiscard]] const std::array<std::uint64_t, bounds.size() + 1>& counts() const noexcept {
    return counts_;
  }
  [[nodiscard]] std::uint64_t total() const noexcept;
  [[nodiscard]] std::chrono::nanoseconds sum() const noexcept { return sum_; }

 private:
  std::array<std::uint64_t, bounds.size() + 1> counts_{};
  std::chrono::nanoseconds sum_{0};
};

struct node_metrics {
  node_status status;
  histogram reply_time;        // from the writing of a command to its reply
  std::uint64_t timeouts = 0;  // commands not answered within options::node_timeout
  // Errors that it replied, by their code: "OOM", "NOPERM".
  std::map<std::string, std::uint64_t> errors;
};

// An acquire of several resources, and their lease, count once, but for attempts and rollbacks.
struct metrics {
  std::uint64_t grants = 0;                // adoptions included
  std::map<errc, std::uint64_t> failures;  // acquires and adoptions that ended without a lease
  std::uint64_t attempts = 0;              // how often the nodes were asked for a lock
  std::uint64_t rollbacks = 0;             // attempts that failed, and left keys to take back
  std::uint64_t acquiring = 0;             // acquires and adoptions that go on now
  std::uint64_t leases = 0;                // that are held now

  std::uint64_t renewals = 0;  // that a quorum has confirmed
  std::uint64_t failed_renewals = 0;

  // Leases that were lost: because no renewal was confirmed in time, or because so many nodes did
  // not have their keys any more that others could have had the lock.
  std::uint64_t ran_out = 0;
  std::uint64_t disowned = 0;

  std::uint64_t unconfirmed_releases = 0;  // the keys expire by themselves

  histogram time_to_lock;   // of grants, from the call on
  histogram hold_time;      // of leases that have ended
  histogram renewal_slack;  // what was left of a lease when a renewal was confirmed

  std::size_t quorum = 0;
  std::vector<node_metrics> nodes;  // in the order of options::nodes
};

}  // namespace redlock

#endif  // REDLOCK_METRICS_H
