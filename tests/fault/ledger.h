// ledger: the memory in which client processes write down what they believe and do, and in which
// those who watch them read it.
//
// One clock for all of it: CLOCK_BOOTTIME, the same for every process of the machine, and out of
// the reach of every fault of the bench. All times are nanoseconds of it.

#ifndef REDLOCK_FAULT_LEDGER_H
#define REDLOCK_FAULT_LEDGER_H

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "redlock/clock.h"
#include "support/shared_memory.h"

namespace redlock::fault {

inline constexpr std::size_t pages_max = 64;
inline constexpr std::size_t codes_max = 16;  // of errc
inline constexpr std::size_t stores_max = 16;
inline constexpr std::uint64_t beliefs_max = 1 << 18;  // per page; sparse until written

enum class phase : std::uint32_t { storm, calm, end };
enum class call : std::uint32_t { none, acquire, renew, release, adopt, close };

[[nodiscard]] constexpr std::string_view name(call which) noexcept {
  constexpr std::string_view names[] = {"none", "acquire", "renew", "release", "adopt", "close"};
  return names[static_cast<std::size_t>(which)];
}

enum class grant_kind : std::uint32_t { plain, set, reader, permit, owner, upgrade };
inline constexpr std::array grant_kind_names{"plain",  "set",   "reader",
                                             "permit", "owner", "upgrade"};

inline constexpr std::uint32_t any_number = 0xffffffff;  // of readers

// A lease was held at every instant from `from` to `until`. Says nothing unless `from` is earlier.
struct belief {
  std::atomic<std::uint32_t> resource;
  std::atomic<std::uint32_t> most;   // who may hold it so at once: 1, or more if they share it
  std::atomic<std::uint32_t> owner;  // leases of one owner never conflict; 0: none
  std::atomic<std::int64_t> from;
  std::atomic<std::int64_t> until;
  // The last expires_at() that the holder saw, or when it let go of the lease if that was earlier.
  std::atomic<std::int64_t> valid_until;
};

// One client's. Written by its process alone, but for `stops` and the beliefs of a forked child;
// another process may go on with the page of one that has ended.
struct page {
  std::atomic<std::uint64_t> operations;  // calls that have ended
  std::atomic<std::uint64_t> grants;
  std::atomic<std::uint64_t> grants_by_kind[grant_kind_names.size()];
  std::atomic<std::uint64_t> fenced_grants;
  std::atomic<std::uint64_t> complete;  // a holder's: leases that came to be on every node
  std::atomic<std::uint64_t> losses;    // leases that ended before they were given back
  std::atomic<std::uint64_t> failures;  // calls that did not succeed
  std::atomic<std::uint64_t> failures_by_code[codes_max];
  std::atomic<std::int64_t> worst_wait;    // by how much a call ended after its limit, at most
  std::atomic<std::uint32_t> worst_call;   // which: a `call`
  std::atomic<std::uint32_t> under_way;    // a `call`
  std::atomic<std::int64_t> limit;         // by when it must have ended
  std::atomic<std::uint32_t> stops;        // the bench's: how often the process was stopped
  std::atomic<std::uint64_t> late_writes;  // of a lease that was over, refused by its number
  std::atomic<std::uint64_t> kept_losses;  // leases lost early, and kept until their valid_until
  std::atomic<bool> must_fork;             // set by the bench, and cleared by the client
  std::atomic<std::uint64_t> forks;        // children that have ended without finding a fault
  std::atomic<std::uint64_t> beliefs_count;
  belief beliefs[beliefs_max];
};

struct book {
  std::atomic<std::uint32_t> now;  // a `phase`
  // What fenced locks protect, by resource: the greatest number that has written it.
  std::atomic<std::uint64_t> stores[stores_max];
  page pages[pages_max];
};

static_assert(std::atomic<std::int64_t>::is_always_lock_free, "shared between processes");

// In a file, since client processes are started with a program of their own.
using ledger = live::shared_memory<book>;

[[nodiscard]] inline std::int64_t ticks() noexcept {
  return clock::now().time_since_epoch().count();
}

}  // namespace redlock::fault

#endif  // REDLOCK_FAULT_LEDGER_H
