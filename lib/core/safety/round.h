// round: one fan-out to the nodes, and their vote on it. A part of the operation, which has one at
// a time.

#ifndef REDLOCK_LIB_CORE_SAFETY_ROUND_H
#define REDLOCK_LIB_CORE_SAFETY_ROUND_H

#include "core/safety/ballot.h"
#include "core/safety/types.h"

namespace redlock::core {

enum class round_kind : std::uint8_t { none, acquire, renew, release };

struct round {
  [[no_unique_address]] ballot votes;
  round_kind what = round_kind::none;  // none: it is over; its votes can still be read
  round_id id = 0;                     // replies of another round never count in it (G5)
  node_set unasked = {};               // not asked: they owe an earlier answer (R4)
  milliseconds ttl{0};
  time_point start{};     // before the first byte is handed to a connection (G2)
  time_point deadline{};  // of a renewal: when to check its result

  [[nodiscard]] bool is_open() const noexcept { return what != round_kind::none; }
  [[nodiscard]] time_point last_quarter() const noexcept {
    return deadline - (deadline - start) / 4;
  }
  void close() noexcept { what = round_kind::none; }
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_ROUND_H
