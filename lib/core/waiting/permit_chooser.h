// slots: which permit of a semaphore an operation asks for (E7). Each permit is a slot, which a
// quorum grants like a lock. A node that refuses reports its free slots, and the next attempt asks
// for one that may be free on a quorum.

#ifndef REDLOCK_LIB_CORE_WAITING_PERMIT_CHOOSER_H
#define REDLOCK_LIB_CORE_WAITING_PERMIT_CHOOSER_H

#include <vector>

#include "core/safety/ballot.h"
#include "core/safety/types.h"

namespace redlock::core {

class permit_chooser {
 public:
  permit_chooser(std::size_t nodes, permit_count permits)
      : free_(nodes), candidates_(all(permits)), permits_(permits) {}

  // The slots that the client's other operations hold or ask for. It chooses these last.
  void set_local(permit_set in_use) noexcept { local_ = in_use; }

  // An attempt begins.
  void begin(std::uint64_t random) noexcept;
  // What it asks for, or holds; 0 before the first attempt.
  [[nodiscard]] permit_id chosen() const noexcept { return chosen_; }

  void on_refused(node_id n, permit_set free) noexcept { free_[n] = free; }
  // A wake-up says that this slot is free. No-op if the semaphore has no such slot.
  void on_named(permit_id one) noexcept {
    if (one == 0 || one > permits_) return;
    candidates_ = bit_of(one);
    was_named_ = true;
  }

  // These are free on the lead.
  void on_offered(permit_set free) noexcept;

  // The attempt was refused. Whether the next one, of the same try, is for another slot that may be
  // free. A try has at most as many attempts as there are slots.
  [[nodiscard]] bool choose_another(const ballot& votes) noexcept;
  [[nodiscard]] bool has_another() const noexcept { return has_another_; }

 private:
  static constexpr permit_set all(permit_count permits) noexcept { return 2 * bit_of(permits) - 1; }
  [[nodiscard]] permit_set perhaps_free(const ballot& votes) const noexcept;

  std::vector<permit_set> free_;  // by node; empty where it has not refused
  permit_set candidates_;         // for the next attempt; never empty
  permit_set local_ = 0;
  permit_count permits_;
  permit_id chosen_ = 0;
  permit_count attempts_ = 0;  // that failed in this try
  bool has_another_ = false;
  bool was_named_ = false;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_PERMIT_CHOOSER_H
