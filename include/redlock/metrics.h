/// @file
/// The counters and histograms of a lock_manager. All types are plain values.

#ifndef REDLOCK_METRICS_H
#define REDLOCK_METRICS_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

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

/// Counts durations in fixed buckets.
class REDLOCK_API histogram {
 public:
  /// The inclusive upper bound of each bucket: 1, 2 and 5 times each power of ten, from 100 us to
  /// 100 s. One further bucket counts longer durations.
  static constexpr std::array<std::chrono::nanoseconds, 19> bounds = [] {
    std::array<std::chrono::nanoseconds, 19> made{};
    std::chrono::nanoseconds power = std::chrono::microseconds{100};
    for (std::size_t i = 0; i < made.size(); ++i) {
      made[i] = power * (i % 3 == 0 ? 1 : i % 3 == 1 ? 2 : 5);
      if (i % 3 == 2) power *= 10;
    }
    return made;
  }();

  /// Records one duration.
  void add(std::chrono::nanoseconds d) noexcept;

  /// Returns the count of each bucket, in the order of `bounds`. The counts are not cumulative.
  [[nodiscard]] const std::array<std::uint64_t, bounds.size() + 1>& counts() const noexcept {
    return counts_;
  }

  /// Returns the number of recorded durations.
  [[nodiscard]] std::uint64_t total() const noexcept;

  /// Returns the sum of the recorded durations, in seconds.
  [[nodiscard]] std::chrono::duration<double> sum() const noexcept;

 private:
  std::array<std::uint64_t, bounds.size() + 1> counts_{};
  // The exact sum is sum_ + wraps_ * 2^64 nanoseconds.
  std::int64_t sum_ = 0;
  std::int64_t wraps_ = 0;
};

/// The metrics of one node.
struct node_metrics {
  node_status status;          ///< The node's current state.
  histogram reply_time;        ///< The time from writing a command to its reply.
  std::uint64_t timeouts = 0;  ///< Commands not answered within options::node_timeout.

  /// The number of error replies for each code, such as "OOM" or "NOPERM".
  std::map<std::string, std::uint64_t> errors;
};

/// The metrics of a lock_manager since its construction.
///
/// An acquire of several resources and its lease count once, except in `attempts` and `rollbacks`.
struct metrics {
  std::uint64_t grants = 0;                ///< Leases granted, including adoptions.
  std::map<errc, std::uint64_t> failures;  ///< Failed acquires and adoptions, by error code.
  std::uint64_t attempts = 0;              ///< Acquire attempts sent to the nodes.
  std::uint64_t rollbacks = 0;             ///< Failed attempts that had keys to delete.
  std::uint64_t acquiring = 0;             ///< Acquires and adoptions in progress now.
  std::uint64_t leases = 0;                ///< Leases held now.

  std::uint64_t renewals = 0;         ///< Renewals that a quorum confirmed.
  std::uint64_t failed_renewals = 0;  ///< Renewals that no quorum confirmed in time.

  /// Leases lost because no renewal was confirmed before their expiry, except at `max_hold`.
  std::uint64_t ran_out = 0;

  /// Leases lost because so many nodes lacked the key that another client could have had the lock.
  std::uint64_t disowned = 0;

  /// Releases that no quorum confirmed. Their keys expire with the TTL.
  std::uint64_t unconfirmed_releases = 0;

  histogram time_to_lock;   ///< The time from the call to the grant.
  histogram hold_time;      ///< The hold time of leases that have ended.
  histogram renewal_slack;  ///< The validity that was left when a renewal was confirmed.

  std::size_t quorum = 0;           ///< The number of votes needed.
  std::vector<node_metrics> nodes;  ///< Each node's metrics, as lock_manager::nodes() lists them.

  /// Attempts that wait now because the nodes have as much work as they can answer in time.
  std::uint64_t admission_queue = 0;

  /// The time that attempts spent in that queue. Those that did not have to wait are not counted.
  histogram admission_delay = {};

  /// The nodes that can vote on an acquire now. In a cluster, those of the lane with the fewest.
  std::size_t voters = 0;

  /// The age of the oldest lease that is held now, or 0. The terms of elections do not count, since
  /// they are meant to last. lock_manager::locks() names the resource.
  std::chrono::nanoseconds oldest_hold{0};

  /// The age of the oldest acquire in progress, or 0. The campaigns of elections do not count.
  std::chrono::nanoseconds longest_wait{0};

  /// Leases lost because their holder kept them for longer than lock_options::max_hold.
  std::uint64_t reached_max_hold = 0;
};

}  // namespace redlock

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_METRICS_H
