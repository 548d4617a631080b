// timer_queue: keeps timers in the order in which they are due. It has one binary heap for each
// kind of timer, with pointers to timers that other objects own. It reads no clock itself.

#ifndef REDLOCK_LIB_CLIENT_TIMER_QUEUE_H
#define REDLOCK_LIB_CLIENT_TIMER_QUEUE_H

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/safety/messages.h"

namespace redlock::client {

// Decides at which point of a loop iteration a timer runs. Of each kind but the first, only a
// limited number run per iteration (A5).
enum class timer_kind : std::uint8_t {
  deadline,  // Runs before any other event, so that no I/O delays a lease's expiry (C4).
  timeout,   // Runs once all replies that arrived before it have been read (A4).
  wait,      // Runs at the end of an iteration.
  retry,     // Likewise. It repeats a failed renewal (N3), or reports a signalled expiry (C4).
};

// The base of an object that wants to be called at a certain time. It must not move while it is
// set, and its owner must call timer_queue::clear() before destroying it.
class timer {
 public:
  virtual void on_time(core::time_point now) noexcept = 0;

 protected:
  ~timer() = default;

 private:
  friend class timer_queue;
  static constexpr std::uint32_t off = static_cast<std::uint32_t>(-1);
  core::time_point at_ = core::never;  // When the timer is due; `never` if it is not set.
  std::uint32_t heap_index_ = off;     // Its position in the heap; `off` if it is not set.
  timer_kind kind_ = timer_kind::deadline;
};

// A timer that calls a member function of its owner, for a class that needs several timers.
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
  // Sets t to fire once, at `at`, replacing any earlier setting. `never` clears it.
  void set(timer& t, core::time_point at, timer_kind kind = timer_kind::deadline) {
    if (at != t.at_ || kind != t.kind_) move(t, at, kind);
  }
  void clear(timer& t) noexcept;
  [[nodiscard]] bool is_set(const timer& t) const noexcept { return t.heap_index_ != timer::off; }

  // Returns when the earliest timer of this kind is due; `never` if there is none.
  [[nodiscard]] core::time_point next(timer_kind kind = timer_kind::deadline) const noexcept {
    const heap& timers = heaps_[static_cast<std::size_t>(kind)];
    return timers.empty() ? core::never : timers.front()->at_;
  }

  // Clears and fires the earliest timer of this kind, if it is due by `due`. Returns false if none
  // is.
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

  std::array<heap, 4> heaps_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TIMER_QUEUE_H
