#include "core/waiting/slots.h"

#include <bit>

namespace redlock::core {
namespace {

slot_id any_of(slot_set candidates, std::uint64_t random) noexcept {
  slot_set left = candidates;
  for (auto skip = random % static_cast<std::uint64_t>(std::popcount(left)); skip > 0; --skip) {
    left &= left - 1;
  }
  return static_cast<slot_id>(std::countr_zero(left) + 1);
}

}  // namespace

void slots::begin(std::uint64_t random) noexcept {
  if (!has_another_) attempts_ = 0;
  const slot_set unused = candidates_ & ~local_;
  chosen_ = any_of(unused != 0 ? unused : candidates_, random);
  candidates_ = bit_of(chosen_);
  has_another_ = was_named_ = false;
  for (slot_set& one : free_) one = 0;
}

void slots::on_offered(slot_set free) noexcept {
  free &= all(permits_);
  if (free == 0 || was_named_) return;
  candidates_ = free;
  was_named_ = true;
}

bool slots::choose_another(const ballot& votes) noexcept {
  const slot_set candidates = was_named_ ? candidates_ : perhaps_free(votes);
  has_another_ = candidates != 0 && ++attempts_ < permits_;
  if (has_another_) candidates_ = candidates;
  return has_another_;
}

// A node that said yes, or has not answered, may have any other slot free.
slot_set slots::perhaps_free(const ballot& votes) const noexcept {
  const std::size_t unknown = (votes.yes() | votes.pending()).size();
  slot_set some = 0;
  for (slot_id one = 1; one <= permits_; ++one) {
    std::size_t on = unknown;
    for (const node_id n : votes.no()) on += (free_[n] & bit_of(one)) != 0 ? 1 : 0;
    if (one != chosen_ && on >= votes.quorum()) some |= bit_of(one);
  }
  return some;
}

}  // namespace redlock::core
