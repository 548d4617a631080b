// virtual_loop: an event_loop in virtual time. It has no thread, and runs while a caller waits.

#ifndef REDLOCK_LIB_PLATFORM_VIRTUAL_LOOP_H
#define REDLOCK_LIB_PLATFORM_VIRTUAL_LOOP_H

#include <functional>

#include "platform/event_loop.h"

namespace redlock::platform {

// Posted jobs run even before open(), so that one of them can call it.
// Thread safety: these members from any thread, also after close().
class virtual_loop : public event_loop {
 public:
  // f runs after close(), outside the iteration that called it.
  virtual void when_gone(std::function<void()> f) = 0;

  // Runs user code later, in order, and between two iterations, so that it may call wait().
  virtual void defer(job user_code) = 0;

  // Lets time pass until `done` returns true, or the time is `until`.
  virtual void wait(const std::function<bool()>& done, time_point until) = 0;
  // The limit on a blocking call that nothing else would end.
  [[nodiscard]] virtual nanoseconds longest_wait() const = 0;
  // A deadline before this is taken to come from the real clock.
  [[nodiscard]] virtual time_point earliest_deadline() const { return time_point::min(); }

  // Counts operations that the user awaits outside wait(), such as in a std::future. `change` is 1
  // after one has started, and -1 when it ends; the two may come in either order.
  virtual void count_external_waits(int change) = 0;
};

}  // namespace redlock::platform

#endif  // REDLOCK_LIB_PLATFORM_VIRTUAL_LOOP_H
