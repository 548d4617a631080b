#include "core/waiting/lead.h"

#include "core/safety/jitter.h"

namespace redlock::core {

std::optional<node_id> queue_nodes::lead_of(std::uint64_t key,
                                            const node_table& table) const noexcept {
  std::optional<node_id> lead;
  std::uint64_t heaviest = 0;
  for (const node_id n : view(table).queues) {
    const std::uint64_t process = table.process(n);
    const std::uint64_t weight = lead_weight(process != 0 ? process : names[n], key);
    if (lead && weight <= heaviest) continue;
    lead = n;
    heaviest = weight;
  }
  return lead;
}

std::optional<node_id> queue_to_join(std::optional<node_id> lead, node_set others_at,
                                     node_set able) noexcept {
  if (!lead) return lead;
  node_set elsewhere = others_at & able;
  elsewhere.erase(*lead);
  return elsewhere.empty() ? *lead : *elsewhere.begin();
}

nanoseconds poll_after(std::uint32_t ahead, bool is_subscribed, nanoseconds key_left,
                       std::uint64_t random) noexcept {
  if (!is_subscribed) return between(milliseconds{10}, milliseconds{20}, random);
  // One of the first waiters polls soon after an unused reservation has expired. Those far behind
  // poll too, since the lead may be gone.
  constexpr nanoseconds step = milliseconds{20};
  const nanoseconds last = reserved_for + step * std::min<std::uint32_t>(ahead + 1, 8);
  const nanoseconds pause = between(reserved_for, last, random);
  if (key_left <= nanoseconds{0}) return pause;
  return std::min(pause, key_left + between(milliseconds{1}, milliseconds{4}, random >> 32));
}

void queue_view::set_nodes(const node_view& nodes) noexcept {
  subscribed_ = nodes.subscribed;
  queues_ = nodes.queues;
  is_loading_scripts_ = nodes.is_loading_scripts;
  if (lead_ && !nodes.reachable().contains(*lead_)) change_lead({});
}

}  // namespace redlock::core
