// Flushes and evictions, in which a running master loses keys. These apply to every topology.

#include <chrono>
#include <thread>

#include "faults.h"

namespace redlock::fault {
namespace {

// Clients may miss an eviction within 5 s of a change of the policy.
constexpr std::chrono::milliseconds notice{5500};

// The server can evict during the fault, and does so at its end. The command after the lowered
// limit makes room first.
std::function<void()> evict(live::redis_server& node, const char* policy) {
  node.require({"CONFIG", "SET", "maxmemory-policy", policy});
  node.require({"CONFIG", "SET", "maxmemory", "4gb"});
  return [&node, earliest = clock::now() + notice] {
    std::this_thread::sleep_until(earliest);
    node.require({"CONFIG", "SET", "maxmemory", "1"});
    node.require({"CONFIG", "SET", "maxmemory", "0"});
    node.require({"CONFIG", "SET", "maxmemory-policy", "noeviction"});
  };
}

}  // namespace

std::vector<fault_kind> loss_faults(ground& where, random& chance) {
  // A durable node must not restart within a guard of the loss.
  const auto may_lose = [&where](std::size_t i) {
    return where.kind == topology::standalone ? i < durable_from : where.members[i]->is_master();
  };
  return {
      {.name = "flushed",
       .target = target::node,
       .weight = 2,
       .longest_ms = 0,
       .strike =
           [&where](std::size_t i) {
             where.node(i).command({"FLUSHALL"});
             return [] {};
           },
       .possible = may_lose},
      {.name = "keys evicted",
       .target = target::node,
       .weight = 1,
       .longest_ms = notice.count(),
       .strike =
           [&where, &chance](std::size_t i) {
             return evict(where.node(i), chance.chance(50) ? "volatile-random" : "allkeys-random");
           },
       .possible = may_lose,
       .shortest_ms = notice.count()},
  };
}

}  // namespace redlock::fault
