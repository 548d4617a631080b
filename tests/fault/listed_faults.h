// listed_faults: the faults of a storm that the promise covers (docs/guarantees.md), by event.
// Every other fault is outside the promise.

#ifndef REDLOCK_FAULT_LISTED_FAULTS_H
#define REDLOCK_FAULT_LISTED_FAULTS_H

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

#include "redlock/options.h"

namespace redlock::fault {

// The numbers are those of the promise. Sentinel and Cluster add the others.
enum class listed_event : std::uint8_t {
  client = 1,
  network = 2,
  server = 3,
  replacement = 4,
  loss = 6,
  failover,
  migration,
};

// The topologies that have a fault.
enum class found_on : std::uint8_t { all, standalone, sentinel_and_cluster, cluster };

struct listed_fault {
  listed_event event;
  std::string_view name;
  found_on topologies = found_on::all;

  [[nodiscard]] constexpr bool is_on(topology kind) const noexcept {
    if (topologies == found_on::all) return true;
    if (topologies == found_on::cluster) return kind == topology::cluster;
    return (topologies == found_on::standalone) == (kind == topology::standalone);
  }
};

inline constexpr auto listed_faults = std::to_array<listed_fault>({
    {listed_event::client, "client killed"},
    {listed_event::client, "client stopped"},
    {listed_event::client, "client forked"},

    {listed_event::network, "requests dropped"},
    {listed_event::network, "replies dropped"},
    {listed_event::network, "requests delayed"},
    {listed_event::network, "replies delayed"},
    {listed_event::network, "requests held, delivered late"},
    {listed_event::network, "replies held, delivered late"},
    {listed_event::network, "requests trickling"},
    {listed_event::network, "replies trickling"},
    {listed_event::network, "requests half-closed"},
    {listed_event::network, "replies half-closed"},
    {listed_event::network, "connections reset"},
    {listed_event::network, "connections refused"},
    {listed_event::network, "connections killed"},
    {listed_event::network, "wake-ups cut"},
    {listed_event::network, "connections stranded, delivered late"},
    {listed_event::network, "connections vanished"},
    {listed_event::network, "network split"},
    {listed_event::network, "cut off from half the clients", found_on::sentinel_and_cluster},

    {listed_event::server, "stopped"},
    {listed_event::server, "stopped for long"},
    {listed_event::server, "slow"},
    {listed_event::server, "busy", found_on::standalone},
    {listed_event::server, "out of memory"},
    {listed_event::server, "killed, restarted empty", found_on::standalone},
    {listed_event::server, "killed, restarted with data", found_on::standalone},
    {listed_event::server, "loading", found_on::standalone},
    {listed_event::server, "master restarted empty", found_on::sentinel_and_cluster},
    {listed_event::server, "replica or Sentinel restarted", found_on::sentinel_and_cluster},
    {listed_event::server, "restarted from an older RDB"},
    {listed_event::server, "restarted from its AOF"},

    {listed_event::replacement, "replaced by an empty server"},

    {listed_event::loss, "flushed"},
    {listed_event::loss, "keys evicted"},

    {listed_event::failover, "failover requested", found_on::sentinel_and_cluster},
    {listed_event::failover, "failover of a paused master", found_on::sentinel_and_cluster},
    {listed_event::migration, "slots moved", found_on::cluster},
});

[[nodiscard]] constexpr bool is_listed(std::string_view name) noexcept {
  return std::ranges::find(listed_faults, name, &listed_fault::name) != listed_faults.end();
}

}  // namespace redlock::fault

#endif  // REDLOCK_FAULT_LISTED_FAULTS_H
