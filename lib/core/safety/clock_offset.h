// clock_offset: what the client knows about the wall clock of one server, whatever the delays of
// its samples. servers_offset() combines the offsets of all servers into the time for fences (F1).
// An offset is the server's time since 1970, minus the time on the client's boot clock.

#ifndef REDLOCK_LIB_CORE_SAFETY_CLOCK_OFFSET_H
#define REDLOCK_LIB_CORE_SAFETY_CLOCK_OFFSET_H

#include <optional>
#include <span>

#include "core/safety/guard.h"

namespace redlock::core {

struct offset_bounds {
  nanoseconds least{0};
  nanoseconds most{0};
};

class clock_offset {
 public:
  explicit clock_offset(double drift_factor) noexcept : drift_factor_(drift_factor) {}

  // Keeps `s` if it is more precise than the kept sample is by now, or contradicts that sample.
  void on_sample(const clock_sample& s) noexcept;

  // Returns the offsets that the kept sample allows at `now`; nothing before the first sample.
  [[nodiscard]] std::optional<offset_bounds> at(time_point now) const noexcept;

 private:
  [[nodiscard]] offset_bounds after(nanoseconds age) const noexcept;

  double drift_factor_;
  offset_bounds kept_;
  time_point received_ = never;  // When the kept sample arrived; `never` if there is none.
};

// Returns the offset of the servers' common time. It is never ahead of every server, and can be
// behind by the round trip of the most precise sample. One fast server raises it at most to the
// median of the upper bounds.
//
// `wall` is the offset of the client's wall clock. It only chooses between the two middle servers
// of an even number, and is the result if `servers` is empty. Reorders `servers`.
[[nodiscard]] nanoseconds servers_offset(std::span<offset_bounds> servers,
                                         nanoseconds wall) noexcept;

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_CLOCK_OFFSET_H
