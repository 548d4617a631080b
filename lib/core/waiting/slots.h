// slots: which permit of a semaphore an operation asks for (E7). Each permit is a slot, which a
// quorum grants like a lock. A node that refuses reports its free slots, and the next attempt asks
// for one that may be free on a quorum.

#ifndef REDLOCK_LIB_CORE_WAITING_SLOTS_H
#define REDLOCK_LIB_CORE_WAITING_SLOTS_H

#include <vector>

#include "core/safety/ballot.h"
#include "core/safety/types.h"

namespace redlock::core {

class slots {
 public:
  slots(std::size_t nodes, slot_id permits)
      : free_(nodes), candidates_(all(permits)), permits_(permits) {}

  // The slots that the client's other operations hold or ask for. It chooses these last.
  void set_local(slot_set in_use) noexcept { local_ = in_use; }

  // An attempt begins.
  void begin(std::uint64_t random) noexcept;
  // What it asks for, or holds; 0 before the first attempt.
  [[nodiscard]] slot_id chosen() const noexcept { return chosen_; }

  void on_refused(node_id n, slot_set free) noexcept { free_[n] = free; }
  // A wake-up says that this slot is free. No-op if the semaphore has no such slot.
  void on_named(slot_id one) noexcept {
    if (one == 0 || one > permits_) return;
    candidates_ = bit_of(one);
    was_named_ = true;
  }

  // These are free on the lead.
  void on_offered(slot_set free) noexcept;

  // The attempt was refused. Whether the next one, of the same try, is for another slot that may be
  // free. A try has at most as many attempts as there are slots.
  [[nodiscard]] bool choose_another(const ballot& votes) noexcept;
  [[nodiscard]] bool has_another() const noexcept { return has_another_; }

 private:
  static constexpr slot_set all(slot_id permits) noexcept { return 2 * bit_of(permits) - 1; }
  [[nodiscard]] slot_set perhaps_free(const ballot& votes) const noexcept;

  std::vector<slot_set> free_;  // by node; empty where it has not refused
  slot_set candidates_;         // for the next attempt; never empty
  slot_set local_ = 0;
  slot_id permits_;
  slot_id chosen_ = 0;
  slot_id attempts_ = 0;  // that failed in this try
  bool has_another_ = false;
  bool was_named_ = false;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_SLOTS_H
