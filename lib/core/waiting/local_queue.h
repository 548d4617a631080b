// local_queue: the operations of one process that want the same resource in the same way
// (W12). One at a time competes for it on the nodes, or has it; for a semaphore, as many as there
// are permits. The others wait behind, first in, first out.
//
//                 enter()                    next()
//     outside ─────────────► behind ─────────────────────► in front
//        ▲  └────────────────────────────────────────────────►  │
//        │          nobody is in front, or it does not wait      │
//        └──────────────────────── leave() ◄────────────────────┘
//
// This saves the nodes work, and keeps the waiters in order. Exclusion does not depend on it.

#ifndef REDLOCK_LIB_CORE_WAITING_LOCAL_QUEUE_H
#define REDLOCK_LIB_CORE_WAITING_LOCAL_QUEUE_H

#include <array>
#include <memory>

#include "core/safety/types.h"

namespace redlock::core {

class local_queue {
 public:
  // One operation's place in the queue. It must have left before it is destroyed.
  class place {
   public:
    // `width`: it competes while fewer than so many are in front.
    explicit place(std::uint8_t width = 1) noexcept : width_(width) {}
    place(const place&) = delete;
    place& operator=(const place&) = delete;

    [[nodiscard]] bool is_behind() const noexcept { return spot_ == spot::behind; }
    [[nodiscard]] place* next_behind() const noexcept { return after_; }

   protected:
    ~place() = default;

   private:
    friend class local_queue;
    enum class spot : std::uint8_t { outside, behind, in_front, holding };
    spot spot_ = spot::outside;
    std::uint8_t width_;
    place* before_ = nullptr;
    place* after_ = nullptr;
  };

  // Whether it may compete now. Else it waits behind the others or, if `waits` is false, must give
  // up.
  [[nodiscard]] bool enter(place& p, bool waits) noexcept;
  void enter_in_front(place& p) noexcept;  // beside any that are there
  void enter_behind(place& p) noexcept;    // even if none is in front

  // It was granted.
  void on_served(place& p) noexcept;
  // It no longer wants the resource. `held`: it had the resource until now. No-op if it is outside.
  void leave(place& p, bool held, time_point now) noexcept;

  // The place whose turn it is, or null. If `late`, it must pause first.
  struct turn {
    place* of = nullptr;
    bool late = false;
  };
  [[nodiscard]] turn next() noexcept;

  // Whether an operation in front holds the lock, or makes a single attempt.
  [[nodiscard]] bool is_held() const noexcept { return in_front_ > 0 && waiter_ == nullptr; }
  // Whether the leases in front leave no room for a place of this width.
  [[nodiscard]] bool is_full(std::uint8_t width) const noexcept { return holding_ >= width; }
  // The place in front that still waits for the resource, or null. REQUIRES: widths of 1.
  [[nodiscard]] place* waiter() const noexcept { return waiter_; }

  [[nodiscard]] place* first_behind() const noexcept { return first_; }

  // Whether next() would return a place.
  [[nodiscard]] bool is_due() const noexcept {
    return first_ != nullptr && in_front_ < first_->width_;
  }
  [[nodiscard]] bool is_empty() const noexcept { return in_front_ == 0 && first_ == nullptr; }

 private:
  void unlink(place& p) noexcept;

  place* first_ = nullptr;  // of those behind
  place* last_ = nullptr;
  place* waiter_ = nullptr;  // in front, and still waiting for the resource

  // Since when the resource has been handed on within this process; `never` if it has not.
  time_point kept_since_ = never;
  std::uint32_t in_front_ = 0;
  std::uint32_t holding_ : 31 = 0;  // of those in front
  bool late_ : 1 = false;
};

// One attempt by an operation that keeps its place in a local queue (W12).
enum class early_attempt : std::uint8_t {
  none,
  reentry,       // only if its owner holds the lock
  reader,        // beside the first reader of the queue
  woken_reader,  // the same, when that one was woken
  last,          // at the end of its wait, to learn why it has failed (W15)
};

// What a manager knows about a lock, for an operation that has not asked the nodes itself (W15).
enum class obstacle : std::uint8_t { unknown, holder, outage };

// local_queues: the queues of one process for one resource: writers, readers and permits. No waiter
// is stuck behind another kind that must wait longer (W12). A place keeps the mode with which it
// has entered.
class local_queues {
 public:
  using place = local_queue::place;

  // As local_queue::enter(). Readers and permits stay queued while a local writer holds the lock.
  // REQUIRES: readers and permits wait.
  [[nodiscard]] bool enter(place& p, lock_mode mode, bool waits);
  // For an adoption, which does not queue.
  void enter_in_front(place& p) noexcept { alone_.enter_in_front(p); }
  void on_served(place& p, lock_mode mode) noexcept;
  void leave(place& p, lock_mode mode, bool held, time_point now) noexcept;

  // A place whose turn it is. There may be more.
  [[nodiscard]] local_queue::turn next() noexcept;
  [[nodiscard]] bool is_due() const noexcept;
  [[nodiscard]] bool is_empty() const noexcept;

  // Whether leases of this process keep an operation out. `permits`: 0 but for a semaphore.
  [[nodiscard]] bool is_full(slot_id permits) const noexcept {
    return alone_.is_full(1) ||
           (shared_ != nullptr && shared_->permits.is_full(permits == 0 ? 1 : permits));
  }
  // The competing writer and reader, or null.
  [[nodiscard]] std::array<place*, 2> waiters() const noexcept;

  // The slots that the process holds or asks for. A hint, which may lack some.
  [[nodiscard]] slot_set slots() const noexcept { return shared_ != nullptr ? shared_->slots : 0; }
  void set_slots(slot_set in_use) { sharing_queues().slots = in_use; }

  // Null if no reader or permit has waited, or while an operation of this process has the lock
  // alone.
  [[nodiscard]] const local_queue* readers() const noexcept {
    return shared_ != nullptr && !alone_.is_held() ? &shared_->readers : nullptr;
  }

 private:
  struct sharing {
    local_queue readers, permits;
    slot_set slots = 0;
    local_queue& of(lock_mode mode) noexcept {
      return mode == lock_mode::permit ? permits : readers;
    }
  };

  [[nodiscard]] sharing& sharing_queues();

  local_queue alone_;
  std::unique_ptr<sharing> shared_;  // made for the first of them
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_LOCAL_QUEUE_H
