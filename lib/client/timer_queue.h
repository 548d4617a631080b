// timer_queue: timers in the order in which they are due: for each kind, a binary heap of pointers
// to timers that others own. Decides nothing, reads no clock.

#ifndef REDLOCK_LIB_CLIENT_TIMER_QUEUE_H
#define REDLOCK_LIB_CLIENT_TIMER_QUEUE_H

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/safety/messages.h"

namespace redlock::client {

// Decides when in an iteration a timer runs.
enum class timer_kind : std::uint8_t {
  deadline,  // before any other event (C4)
  timeout,   // once the replies that arrived before it have been read (A4)
  wait,      // at the end of an iteration, a limited number each time (A5)
};

// Something that can be woken. It must not move while it is scheduled. Its owner must call
// timer_queue::clear() before it is destroyed.
class timer {
 public:
  virtual void on_time(core::time_point now) noexcept = 0;

 protected:
  ~timer() = default;

 private:
  friend class timer_queue;
  static constexpr std::uint32_t off = static_cast<std::uint32_t>(-1);
  core::time_point at_ = core::never;  // `never` unless it is set
  std::uint32_t heap_index_ = off;
  timer_kind kind_ = timer_kind::deadline;
};

// A timer that calls a member function, for a class that needs more than one.
template <class Owner, void (Owner::*Wake)(core::time_point) noexcept>
class member_timer final : public timer {
 public:
  explicit member_timer(Owner& owner) noexcept : owner_(owner) {}
  void on_time(core::time_point now) noexcept override { (owner_.*Wake)(now); }

 private:
  Owner& owner_;
};

class timer_queue {
 public:
  // Wakes t once, at `at`, instead of at the time set before. `never` is the same as clear().
  void set(timer& t, core::time_point at, timer_kind kind = timer_kind::deadline) {
    if (at != t.at_ || kind != t.kind_) move(t, at, kind);
  }
  void clear(timer& t) noexcept;
  [[nodiscard]] bool is_set(const timer& t) const noexcept { return t.heap_index_ != timer::off; }

  // The earliest; `never` if there is none.
  [[nodiscard]] core::time_point next(timer_kind kind = timer_kind::deadline) const noexcept {
    const heap& timers = heaps_[static_cast<std::size_t>(kind)];
    return timers.empty() ? core::never : timers.front()->at_;
  }

  // Removes and wakes the earliest timer of a kind, unless it is set later than `due`. False if it
  // has woken none.
  bool wake_one(timer_kind kind, core::time_point due, core::time_point now) noexcept {
    if (next(kind) > due) return false;
    timer& t = *heap_of(kind).front();
    clear(t);
    t.on_time(now);
    return true;
  }

 private:
  using heap = std::vector<timer*>;

  [[nodiscard]] heap& heap_of(timer_kind kind) noexcept {
    return heaps_[static_cast<std::size_t>(kind)];
  }
  void move(timer& t, core::time_point at, timer_kind kind);
  static void rise(heap& timers, std::size_t index) noexcept;
  static void sink(heap& timers, std::size_t index) noexcept;
  static void swap(heap& timers, std::size_t a, std::size_t b) noexcept;

  std::array<heap, 3> heaps_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TIMER_QUEUE_H
