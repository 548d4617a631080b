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
  class hook {
   public:
    // `width`: it competes while fewer than so many are in front.
    explicit hook(std::uint8_t limit = 1) noexcept : limit_(limit) {}
    hook(const hook&) = delete;
    hook& operator=(const hook&) = delete;

    [[nodiscard]] bool is_behind() const noexcept { return stage_ == stage::behind; }
    [[nodiscard]] hook* next_behind() const noexcept { return after_; }

   protected:
    ~hook() = default;

   private:
    friend class local_queue;
    enum class stage : std::uint8_t { outside, behind, in_front, holding };
    stage stage_ = stage::outside;
    std::uint8_t limit_;
    hook* before_ = nullptr;
    hook* after_ = nullptr;
  };

  // Whether it may compete now. Else it waits behind the others or, if `waits` is false, must give
  // up.
  [[nodiscard]] bool enter(hook& h, bool waits) noexcept;
  void enter_in_front(hook& h) noexcept;  // beside any that are there
  void enter_behind(hook& h) noexcept;    // even if none is in front

  // It was granted.
  void on_granted(hook& h) noexcept;
  // It no longer wants the resource. `held`: it had the resource until now. No-op if it is outside.
  void leave(hook& h, bool held, time_point now) noexcept;

  // The place whose turn it is, or null. If `late`, it must pause first.
  struct next_waiter {
    hook* of = nullptr;
    bool must_pause = false;
  };
  [[nodiscard]] next_waiter next() noexcept;

  // Whether an operation in front holds the lock, or makes a single attempt.
  [[nodiscard]] bool is_held() const noexcept { return in_front_ > 0 && waiter_ == nullptr; }
  // Whether the leases in front leave no room for a place of this width.
  [[nodiscard]] bool is_full(std::uint8_t limit) const noexcept { return holding_ >= limit; }
  // The place in front that still waits for the resource, or null. REQUIRES: widths of 1.
  [[nodiscard]] hook* waiter() const noexcept { return waiter_; }

  [[nodiscard]] hook* first_behind() const noexcept { return first_; }

  // Whether next() would return a place.
  [[nodiscard]] bool is_due() const noexcept {
    return first_ != nullptr && in_front_ < first_->limit_;
  }
  [[nodiscard]] bool is_empty() const noexcept { return in_front_ == 0 && first_ == nullptr; }

 private:
  void unlink(hook& h) noexcept;

  hook* first_ = nullptr;  // of those behind
  hook* last_ = nullptr;
  hook* waiter_ = nullptr;  // in front, and still waiting for the resource

  // Since when the resource has been handed on within this process; `never` if it has not.
  time_point local_streak_start_ = never;
  std::uint32_t in_front_ = 0;
  std::uint32_t holding_ : 31 = 0;  // of those in front
  bool must_pause_ : 1 = false;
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
enum class blocker : std::uint8_t { unknown, holder, outage };

// local_queues: the queues of one process for one resource: writers, readers and permits. No waiter
// is stuck behind another kind that must wait longer (W12). A place keeps the mode with which it
// has entered.
class local_queues {
 public:
  using hook = local_queue::hook;

  // As local_queue::enter(). Readers and permits stay queued while a local writer holds the lock.
  // REQUIRES: readers and permits wait.
  [[nodiscard]] bool enter(hook& h, lock_mode mode, bool waits);
  // For an adoption, which does not queue.
  void enter_in_front(hook& h) noexcept { writers_.enter_in_front(h); }
  void on_granted(hook& h, lock_mode mode) noexcept;
  void leave(hook& h, lock_mode mode, bool held, time_point now) noexcept;

  // A place whose turn it is. There may be more.
  [[nodiscard]] local_queue::next_waiter next() noexcept;
  [[nodiscard]] bool is_due() const noexcept;
  [[nodiscard]] bool is_empty() const noexcept;

  // Whether leases of this process keep an operation out. `permits`: 0 but for a semaphore.
  [[nodiscard]] bool is_full(permit_count permits) const noexcept {
    return writers_.is_full(1) ||
           (shared_ != nullptr && shared_->permits.is_full(permits == 0 ? 1 : permits));
  }
  // The competing writer and reader, or null.
  [[nodiscard]] std::array<hook*, 2> waiters() const noexcept;

  // The slots that the process holds or asks for. A hint, which may lack some.
  [[nodiscard]] permit_set permits_in_use() const noexcept {
    return shared_ != nullptr ? shared_->permits_in_use : 0;
  }
  void set_permits_in_use(permit_set in_use) { sharing_queues().permits_in_use = in_use; }

  // Null if no reader or permit has waited, or while an operation of this process has the lock
  // alone.
  [[nodiscard]] const local_queue* readers() const noexcept {
    return shared_ != nullptr && !writers_.is_held() ? &shared_->readers : nullptr;
  }

 private:
  struct sharing {
    local_queue readers, permits;
    permit_set permits_in_use = 0;
    local_queue& of(lock_mode mode) noexcept {
      return mode == lock_mode::permit ? permits : readers;
    }
  };

  [[nodiscard]] sharing& sharing_queues();

  local_queue writers_;
  std::unique_ptr<sharing> shared_;  // made for the first of them
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_LOCAL_QUEUE_H
