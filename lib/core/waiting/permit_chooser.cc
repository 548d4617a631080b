#include "core/waiting/permit_chooser.h"

#include <bit>

namespace redlock::core {
namespace {

// Returns a random member of `candidates`.
permit_id any_of(permit_set candidates, std::uint64_t random) noexcept {
  permit_set left = candidates;
  for (auto skip = random % static_cast<std::uint64_t>(std::popcount(left)); skip > 0; --skip) {
    left &= left - 1;
  }
  return static_cast<permit_id>(std::countr_zero(left) + 1);
}

}  // namespace

void permit_chooser::begin(std::uint64_t random) noexcept {
  if (!has_another_) attempts_ = 0;
  const permit_set unused = candidates_ & ~local_;
  chosen_ = any_of(unused != 0 ? unused : candidates_, random);
  candidates_ = bit_of(chosen_);
  has_another_ = was_named_ = false;
  for (permit_set& one : free_) one = 0;
}

void permit_chooser::on_offered(permit_set free) noexcept {
  free &= all(permits_);
  if (free == 0 || was_named_) return;
  candidates_ = free;
  was_named_ = true;
}

bool permit_chooser::choose_another(const ballot& votes) noexcept {
  const permit_set candidates = was_named_ ? candidates_ : perhaps_free(votes);
  has_another_ = candidates != 0 && ++attempts_ < permits_;
  if (has_another_) candidates_ = candidates;
  return has_another_;
}

// Returns the permits, other than the chosen one, that may be free on a quorum. Only a refusal
// reports which permits are free. On a node that said yes or has not answered, every permit is
// assumed to be free.
permit_set permit_chooser::perhaps_free(const ballot& votes) const noexcept {
  const std::size_t unknown = (votes.yes() | votes.pending()).size();
  permit_set some = 0;
  for (permit_id one = 1; one <= permits_; ++one) {
    std::size_t on = unknown;
    for (const node_id n : votes.no()) on += (free_[n] & bit_of(one)) != 0 ? 1 : 0;
    if (one != chosen_ && on >= votes.quorum()) some |= bit_of(one);
  }
  return some;
}

}  // namespace redlock::core
