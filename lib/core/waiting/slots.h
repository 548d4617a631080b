// slots: which permit of a semaphore an operation asks for (E7). A part of the operation.
//
// Each permit is a slot: a lock of its own, held by a quorum. All nodes are asked for the same one.
// [Were each to count to K by itself, N nodes with a quorum of q would let floor(N K / q) in.] A
// node that refuses says which slots are free there. The operation then asks for one that may be
// free on a quorum.

#ifndef REDLOCK_LIB_CORE_WAITING_SLOTS_H
#define REDLOCK_LIB_CORE_WAITING_SLOTS_H

#include <vector>

#include "core/safety/ballot.h"
#include "core/safety/types.h"

namespace redlock::core {

class slots {
 public:
  slots(std::size_t nodes, slot_id permits, std::uint64_t random)
      : free_(nodes), permits_(permits), next_(static_cast<slot_id>(1 + random % permits)) {}

  // An attempt begins.
  void begin() noexcept {
    if (!has_another_) attempts_ = 0;
    chosen_ = next_;
    has_another_ = was_named_ = false;
    for (slot_set& one : free_) one = 0;
  }
  // What it asks for, or holds; 0 before the first attempt.
  [[nodiscard]] slot_id chosen() const noexcept { return chosen_; }

  void on_refused(node_id n, slot_set free) noexcept { free_[n] = free; }
  // This one is free on the node that called us. No-op if the semaphore has no such slot.
  void on_named(slot_id one) noexcept {
    if (one == 0 || one > permits_) return;
    next_ = one;
    was_named_ = true;
  }

  // These are free on the lead.
  void on_offered(slot_set free, std::uint64_t random) noexcept;

  // The attempt was refused. Whether the next one, of the same try, is for another slot that may be
  // free. A try has at most as many attempts as there are slots.
  [[nodiscard]] bool choose_another(const ballot& votes, std::uint64_t random) noexcept;
  [[nodiscard]] bool has_another() const noexcept { return has_another_; }

 private:
  [[nodiscard]] slot_set perhaps_free(const ballot& votes) const noexcept;

  std::vector<slot_set> free_;  // by node; empty where it has not refused
  slot_id permits_;
  slot_id chosen_ = 0;
  slot_id next_;
  slot_id attempts_ = 0;  // that failed in this try
  bool has_another_ = false;
  bool was_named_ = false;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_SLOTS_H
