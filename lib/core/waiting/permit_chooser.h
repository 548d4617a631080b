// permit_chooser: decides which permit of a semaphore an attempt asks for (E7). A quorum grants
// each permit like a separate lock. A node that refuses reports its free permits, and the next
// attempt asks for one that may be free on a quorum.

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

  // Sets the permits that the manager's other operations hold or ask for. Such a permit is chosen
  // only if there is no other candidate.
  void set_local(permit_set in_use) noexcept { local_ = in_use; }

  // Chooses the permit for a new attempt.
  void begin(std::uint64_t random) noexcept;
  // The permit that the operation asks for or holds; 0 before the first attempt.
  [[nodiscard]] permit_id chosen() const noexcept { return chosen_; }

  void on_refused(node_id n, permit_set free) noexcept { free_[n] = free; }
  // A wake-up says that this permit is free. A number outside the semaphore is ignored.
  void on_named(permit_id one) noexcept {
    if (one == 0 || one > permits_) return;
    candidates_ = bit_of(one);
    was_named_ = true;
  }

  // The reply to a join says that these permits are free on the lead.
  void on_offered(permit_set free) noexcept;

  // Call this after a refused attempt. Returns true if another permit may be free, so that the try
  // goes on. A try makes at most as many attempts as there are permits.
  [[nodiscard]] bool choose_another(const ballot& votes) noexcept;
  [[nodiscard]] bool has_another() const noexcept { return has_another_; }

 private:
  static constexpr permit_set all(permit_count permits) noexcept { return 2 * bit_of(permits) - 1; }
  [[nodiscard]] permit_set perhaps_free(const ballot& votes) const noexcept;

  std::vector<permit_set> free_;  // The free permits that each node reported with its refusal.
  permit_set candidates_;         // The permits that the next attempt chooses from; never empty.
  permit_set local_ = 0;
  permit_count permits_;
  permit_id chosen_ = 0;
  permit_count attempts_ = 0;  // The number of failed attempts in this try.
  bool has_another_ = false;
  bool was_named_ = false;  // True if the candidates come from a wake-up or from the lead.
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_PERMIT_CHOOSER_H
