// timer_queue: timers in the order in which they are due: a binary heap of pointers to timers that
// others own. Decides nothing, reads no clock.

#ifndef REDLOCK_LIB_CLIENT_TIMER_QUEUE_H
#define REDLOCK_LIB_CLIENT_TIMER_QUEUE_H

#include <cstddef>
#include <vector>

#include "core/safety/messages.h"

namespace redlock::client {

// Something that can be woken. It must not move while it is scheduled. Its owner must call
// timer_queue::clear() before it is destroyed.
class timer {
 public:
  virtual void on_time(core::time_point now) noexcept = 0;

 protected:
  ~timer() = default;

 private:
  friend class timer_queue;
  static constexpr std::size_t off = static_cast<std::size_t>(-1);
  core::time_point at_ = core::never;
  std::size_t slot_ = off;
};

class timer_queue {
 public:
  // Wakes t once, at `at`, instead of at the time set before. `never` is the same as clear().
  void set(timer& t, core::time_point at);
  void clear(timer& t) noexcept;
  [[nodiscard]] bool is_set(const timer& t) const noexcept { return t.slot_ != timer::off; }

  // The earliest; `never` if there is none.
  [[nodiscard]] core::time_point next() const noexcept {
    return heap_.empty() ? core::never : heap_.front()->at_;
  }

  // Removes and wakes the earliest timer, if it is due. False if none is.
  bool wake_one(core::time_point now) noexcept;

 private:
  void rise(std::size_t slot) noexcept;
  void sink(std::size_t slot) noexcept;
  void swap(std::size_t a, std::size_t b) noexcept;

  std::vector<timer*> heap_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TIMER_QUEUE_H
