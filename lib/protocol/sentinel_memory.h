// sentinel_memory: remembers the last reply of one Sentinel on one connection, to supply the run ID
// that it hides after a reset (V13). No I/O.

#ifndef REDLOCK_LIB_PROTOCOL_SENTINEL_MEMORY_H
#define REDLOCK_LIB_PROTOCOL_SENTINEL_MEMORY_H

#include <optional>

#include "protocol/witnesses.h"

namespace redlock::protocol {

class sentinel_memory {
 public:
  // A reply is remembered only until the next poll, and only if that comes within `witness_window`.
  explicit sentinel_memory(core::nanoseconds witness_window) noexcept
      : witness_window_(witness_window) {}

  // Adds the run ID to a report that lacks it, if that is provably the one of the previous report.
  void complete(topology_report& report, core::time_point sent, core::time_point now);

  // When to poll so as to see the Sentinel's next INFO before a reset can hide it; `never` if that
  // INFO is overdue.
  [[nodiscard]] core::time_point next_info() const noexcept;

 private:
  struct reply {
    announced_server master;  // the ID is 0 if it must not be repeated
    std::uint64_t epoch = 0;
    std::optional<core::milliseconds> info_age;
    core::time_point sent{};
    core::time_point received{};
  };

  [[nodiscard]] bool may_repeat(const reply& blank) const noexcept;

  core::nanoseconds witness_window_;
  std::optional<reply> last_;
};

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_SENTINEL_MEMORY_H
