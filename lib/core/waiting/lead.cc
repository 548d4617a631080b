// Which queue to stand in, and its fallback timer.

#include "core/waiting/lead.h"

#include <algorithm>

#include "core/waiting/backoff.h"

namespace redlock::core {

std::optional<node_id> queue_to_join(std::optional<node_id> lead, node_set others_at,
                                     node_set able) noexcept {
  if (!lead) return lead;
  node_set elsewhere = others_at & able;
  elsewhere.erase(*lead);
  return elsewhere.empty() ? *lead : *elsewhere.begin();
}

nanoseconds look_after(std::uint32_t ahead, bool hears, nanoseconds key_left,
                       std::uint64_t random) noexcept {
  if (!hears) return between(milliseconds{10}, milliseconds{20}, random);
  // Of many who wait, one looks soon after a key ended that was kept for somebody who did not come.
  // Who is far behind looks, too: the lead may be gone.
  constexpr nanoseconds step = milliseconds{20};
  const nanoseconds last = kept_for + step * std::min<std::uint32_t>(ahead + 1, 8);
  const nanoseconds asks = between(kept_for, last, random);
  if (key_left <= nanoseconds{0}) return asks;
  return std::min(asks, key_left + between(milliseconds{1}, milliseconds{4}, random >> 32));
}

}  // namespace redlock::core
