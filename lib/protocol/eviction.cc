#include "protocol/eviction.h"

namespace redlock::protocol {

bool can_evict(const identity& who) noexcept {
  return !who.eviction.empty() && who.eviction != "noeviction" && !who.has_unlimited_memory;
}

// The text has no count of keys, because each new text causes an event.
std::optional<node_warning> eviction_warning(const identity& who) {
  if (!can_evict(who)) return {};
  const std::string what = who.has_evicted ? "it has evicted keys" : "it can evict keys";
  return node_warning{"eviction",
                      what + ", so a lock can get two holders: change maxmemory-policy from " +
                          who.eviction + " to noeviction"};
}

std::optional<refusal> eviction_refusal(const identity& who) {
  if (!who.eviction.empty() && !can_evict(who)) return {};
  const std::string what = who.eviction.empty() ? "it does not show its maxmemory-policy in INFO"
                                                : "its maxmemory-policy is " + who.eviction;
  return refusal{what + ", and options::require_noeviction is set", answer::denied};
}

}  // namespace redlock::protocol
