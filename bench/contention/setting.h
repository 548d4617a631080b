// setting: what one measurement of contention is about: who competes, for how long each of them
// holds the key, on how many nodes, and what goes wrong meanwhile.

#ifndef REDLOCK_BENCH_CONTENTION_SETTING_H
#define REDLOCK_BENCH_CONTENTION_SETTING_H

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "redlock/options.h"

namespace redlock::bench {

using std::chrono::nanoseconds;

// The kind of lock that the waiters request.
enum class lock_kind : std::uint8_t {
  plain,
  fenced,
  owners,   // each waiter has its own owner
  readers,  // every fourth waiter writes, and the others read
  permits,  // of one semaphore
  sets,     // two resources, which every second waiter names in reverse order
};

inline constexpr std::uint32_t semaphore_permits = 3;

[[nodiscard]] constexpr bool is_reader(lock_kind kind, std::size_t waiter) noexcept {
  return kind == lock_kind::readers && waiter % 4 != 0;
}

// What goes wrong in the middle.
enum class fault : std::uint8_t {
  none,
  stop_lead,     // SIGSTOP to the node that keeps the queue
  kill_lead,     // SIGKILL to it
  stop_head,     // SIGSTOP to the process that has waited longest, the head of a fair queue
  kill_head,     // SIGKILL to it
  kill_waiter,   // SIGKILL to any process that waits
  kill_holder,   // SIGKILL to the one that holds the key
  stale_key,     // the lead alone has a key that nobody holds, for the rest of the time
  delete_queue,  // on the lead
  flush_two,     // FLUSHALL on two nodes, the lead is one of them
};

// What is wrong from the start with how some of the processes reach the nodes.
enum class handicap : std::uint8_t {
  none,
  no_lead,    // cut off from the lead
  no_quorum,  // cut off from all others
  far,        // 80 ms there and back
};

inline constexpr const char* contended = "contention";  // the resource

// Limits, for the command line.
inline constexpr std::size_t processes_max = 256;
inline constexpr std::size_t threads_max = 64;
inline constexpr std::size_t runs_max = 99;
inline constexpr nanoseconds measured_max = std::chrono::minutes{1};

struct setting {
  lock_kind kind = lock_kind::plain;
  std::size_t processes = 8;
  std::size_t threads = 1;  // in each process, all of which wait
  std::size_t nodes = 5;
  nanoseconds hold = std::chrono::milliseconds{5};
  nanoseconds pause{0};  // from a release to the next acquire of the same thread
  nanoseconds ttl = std::chrono::seconds{10};
  nanoseconds node_timeout = options{}.node_timeout;
  retry_policy policy = retry_policy::hybrid;
  bool fairness = true;
  bool wakeups = true;

  nanoseconds warm_up = std::chrono::milliseconds{300};  // not counted
  nanoseconds measured = std::chrono::seconds{2};
  std::size_t runs = 3;

  // Strikes when a third of the measured time is over. With one, only the library is measured.
  bench::fault fault = bench::fault::none;
  nanoseconds fault_lasts{0};  // of what can be healed; 0: to the end
  bench::handicap handicap = bench::handicap::none;
  std::size_t handicapped = 1;  // so many processes; the library only

  [[nodiscard]] std::size_t waiters() const noexcept { return processes * threads; }
};

// As on the command line: "stop-lead". Nothing if there is none.
[[nodiscard]] std::optional<lock_kind> kind_named(std::string_view word) noexcept;
[[nodiscard]] std::optional<fault> fault_named(std::string_view word) noexcept;
[[nodiscard]] std::optional<handicap> handicap_named(std::string_view word) noexcept;

// For people: "8 processes, 5 nodes, hold 5 ms, hybrid, fair".
[[nodiscard]] std::string description(const setting& s);

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_CONTENTION_SETTING_H
