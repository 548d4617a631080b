#include "core/waiting/lead.h"

#include "core/safety/types.h"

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

}  // namespace redlock::core
