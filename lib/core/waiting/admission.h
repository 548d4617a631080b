// What an operation knows of its client's admission queue (rules A).

#ifndef REDLOCK_LIB_CORE_WAITING_ADMISSION_H
#define REDLOCK_LIB_CORE_WAITING_ADMISSION_H

#include <cstddef>
#include <cstdint>

namespace redlock::core {

// Attempts of one priority leave the queue in arrival order.
enum class priority : std::uint8_t {
  urgent,  // a waiter whose turn has come, and an attempt that is reopened
  first,   // first attempts, and the early attempts of readers
  retry,   // other attempts of a waiter
};
inline constexpr std::size_t priorities = 3;

struct admission_state {
  bool has_room = true;     // for the operation's next attempt
  bool is_stalled = false;  // no quorum answers (A3)
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_ADMISSION_H
