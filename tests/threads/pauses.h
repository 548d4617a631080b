// Holds threads up at their pause points: atomics, mutexes and wake-ups.
//
// A *site* is a pause point together with the call stack that led to it. Each trial picks a few
// sites by its seed. A thread that reaches one waits there until another thread touches the same
// object. Both then take their next steps slowly, and so in a random order. Random sleeps alone
// rarely bring two threads into the same few instructions.

#ifndef REDLOCK_THREADS_PAUSES_H
#define REDLOCK_THREADS_PAUSES_H

#include <cstdint>

namespace redlock::threads {

// Picks the sites of the next trial.
void choose_pauses(std::uint64_t seed) noexcept;
void end_pauses() noexcept;

struct pause_counts {
  std::uint64_t points_on_this_thread = 0;
  std::uint64_t pauses = 0;
  std::uint64_t meetings = 0;  // pauses that another thread has ended
};
[[nodiscard]] pause_counts count_pauses() noexcept;

// While one exists, its thread does not pause. For the checks, which are not under test.
class without_pauses {
 public:
  without_pauses() noexcept;
  without_pauses(const without_pauses&) = delete;
  without_pauses& operator=(const without_pauses&) = delete;
  ~without_pauses();
};

}  // namespace redlock::threads

#endif  // REDLOCK_THREADS_PAUSES_H
