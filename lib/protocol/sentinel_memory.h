// sentinel_memory: completes the replies of one Sentinel on one connection with what it knows, but
// does not show: the run ID after a reset (V13), and the new master while it leads a failover
// (V14). No I/O.

#ifndef REDLOCK_LIB_PROTOCOL_SENTINEL_MEMORY_H
#define REDLOCK_LIB_PROTOCOL_SENTINEL_MEMORY_H

#include <optional>

#include "protocol/witnesses.h"

namespace redlock::protocol {

class sentinel_memory {
 public:
  // Polls that are further apart than `window` are not unbroken.
  explicit sentinel_memory(core::nanoseconds window) noexcept : window_(window) {}

  // True if the last reply shows that this Sentinel has promoted a replica.
  [[nodiscard]] bool has_promoted() const noexcept { return last_ && last_->has_promoted; }

  // `promoted` is from a reply to SENTINEL REPLICAS between the previous report and this one.
  void complete(topology_report& report, const std::optional<announced_server>& promoted,
                core::time_point sent, core::time_point now);

  // When to poll so as to see the Sentinel's next INFO before a reset can hide it; `never` if that
  // INFO is overdue.
  [[nodiscard]] core::time_point next_info() const noexcept;

 private:
  struct reply {
    announced_server master;  // the ID is 0 if it must not be repeated
    std::uint64_t epoch = 0;
    std::optional<core::milliseconds> info_age;
    bool has_promoted = false;
    core::time_point sent{};
    core::time_point received{};
  };

  [[nodiscard]] bool may_repeat(const reply& blank) const noexcept;

  core::nanoseconds window_;
  std::optional<reply> last_;
};

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_SENTINEL_MEMORY_H
