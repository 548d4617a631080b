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

void slots::on_offered(slot_set free, std::uint64_t random) noexcept {
  if (free != 0 && !was_named_) on_named(any_of(free, random));
}

bool slots::choose_another(const ballot& votes, std::uint64_t random) noexcept {
  const slot_set candidates = was_named_ ? bit_of(next_) : perhaps_free(votes);
  has_another_ = candidates != 0 && ++attempts_ < permits_;
  if (!has_another_) return false;
  next_ = any_of(candidates, random);
  return true;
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
