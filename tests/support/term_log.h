// term_log: the terms of an election, written by the candidate processes into shared memory.

#ifndef REDLOCK_SUPPORT_TERM_LOG_H
#define REDLOCK_SUPPORT_TERM_LOG_H

#include <sys/types.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "redlock/clock.h"

namespace redlock::live {

struct term_record {
  std::atomic<std::uint64_t> fence;
  std::atomic<clock::time_point> from;
  // The end of the lease, or the return of the leader's function if that came first.
  std::atomic<clock::time_point> until;
  std::atomic<pid_t> leader;  // written last
};

struct term_log {
  std::atomic<std::size_t> count;
  std::array<term_record, 4096> terms;  // in the order in which they began
};

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_TERM_LOG_H
