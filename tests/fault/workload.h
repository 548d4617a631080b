// workload: client processes that use every lock type on a Sentinel group or a cluster, and the
// verdict on what they did.

#ifndef REDLOCK_FAULT_WORKLOAD_H
#define REDLOCK_FAULT_WORKLOAD_H

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "crowd.h"
#include "support/sockets.h"

namespace redlock::fault {

inline constexpr std::chrono::milliseconds workload_ttl{2000};  // the clients' max_ttl
inline constexpr std::chrono::milliseconds witness_window{3000};
inline constexpr std::chrono::milliseconds new_owner_wait = witness_window + workload_ttl;

// Enough for a failover that needs several elections, or a Sentinel in TILT mode.
inline constexpr std::chrono::seconds recovery_limit{120};

// The clients on one host: four wanderers, and a keeper that renews one lock for as long as it can.
struct team {
  live::loopback_host host = 1;
  client* keeper = nullptr;
  std::vector<client*> wanderers = {};

  [[nodiscard]] std::uint64_t grants() const;
  [[nodiscard]] bool is_keeping() const;  // as far as the keeper has noticed
};

// Thread safety: as of crowd.
class workload {
 public:
  // The clients of later teams have this ttl_limit, and use TTLs up to it. 0 changes nothing.
  void set_ttl_limit(std::chrono::seconds limit) { ttl_limit_ = limit; }
  // From a new marker until its first grant.
  [[nodiscard]] std::chrono::milliseconds guard() const {
    return ttl_limit_.count() != 0 ? witness_window + ttl_limit_ : new_owner_wait;
  }

  // All teams compete for the same resources. Only proxied servers accept a host other than 1.
  [[nodiscard]] team add_team(const std::vector<std::string>& uris, live::loopback_host host = 1);

  // Waits until the team has been granted every kind of lock, fenced ones included, since this
  // call. Leases are brief meanwhile; at other times, many outlast their TTL.
  [[nodiscard]] testing::AssertionResult gets_every_kind(const team& clients);

  // Waits until leases of every length are under way, so that a fault meets some.
  [[nodiscard]] testing::AssertionResult is_busy(const team& clients);

  // Lets the clients run. Returns false as soon as conflicting leases have overlapped.
  [[nodiscard]] bool stays_exclusive_for(std::chrono::milliseconds period) const;

  // Ends the clients. Fails if conflicting leases overlapped, or if a client aborted, as it does on
  // a fence that is out of order.
  [[nodiscard]] testing::AssertionResult ends_without_violation();

 private:
  crowd clients_;
  std::chrono::seconds ttl_limit_{0};
};

}  // namespace redlock::fault

#endif  // REDLOCK_FAULT_WORKLOAD_H
