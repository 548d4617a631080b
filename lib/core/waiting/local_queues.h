// local_queues: the queues of one process for one resource: writers, readers and permits. No waiter
// is stuck behind another kind that must wait longer (W12).

#ifndef REDLOCK_LIB_CORE_WAITING_LOCAL_QUEUES_H
#define REDLOCK_LIB_CORE_WAITING_LOCAL_QUEUES_H

#include <array>
#include <memory>

#include "core/safety/types.h"
#include "core/waiting/local_queue.h"

namespace redlock::core {

// One attempt by an operation that keeps its place in a local queue (W12).
enum class early_attempt : std::uint8_t {
  none,
  reentry,       // only if its owner holds the lock
  reader,        // beside the first reader of the queue
  woken_reader,  // the same, when that one was woken
};

// A place keeps the mode with which it has entered.
class local_queues {
 public:
  using place = local_queue::place;

  // As local_queue::enter(). Readers and permits stay queued while a local writer holds the lock.
  // REQUIRES: readers and permits wait.
  [[nodiscard]] bool enter(place& p, lock_mode mode, bool waits);
  // For an adoption, which does not queue.
  void enter_in_front(place& p) noexcept { alone_.enter_in_front(p); }
  void on_served(const place& p, lock_mode mode) noexcept;
  void leave(place& p, lock_mode mode, bool held, time_point now) noexcept;

  // A place whose turn it is. There may be more.
  [[nodiscard]] local_queue::turn next() noexcept;
  [[nodiscard]] bool is_due() const noexcept;
  [[nodiscard]] bool is_empty() const noexcept;

  // The competing waiter of each queue, or null.
  [[nodiscard]] std::array<place*, 3> waiters() const noexcept;

  // Null if no reader or permit has waited, or while an operation of this process has the lock
  // alone.
  [[nodiscard]] const local_queue* readers() const noexcept {
    return shared_ != nullptr && !alone_.is_held() ? &shared_->readers : nullptr;
  }

 private:
  struct sharing {
    local_queue readers, permits;
    local_queue& of(lock_mode mode) noexcept {
      return mode == lock_mode::permit ? permits : readers;
    }
  };

  local_queue alone_;
  std::unique_ptr<sharing> shared_;  // made for the first of them
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_LOCAL_QUEUES_H
