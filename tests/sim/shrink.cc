// Turning knobs one by one.

#include "sim/shrink.h"

#include <array>
#include <utility>

#include "sim/covered_worlds.h"

namespace redlock::sim {
namespace {

// With other knobs the same seed draws another history: so many are tried before a turn of a knob
// is given up.
constexpr std::uint64_t seeds_tried = 60;
constexpr std::uint64_t seeds_tried_last = 1'000;

bool says_what_is_looked_for(const knob& k) {
  return k.field == &fault_profile::covered || k.field == &fault_profile::strict ||
         k.field == &fault_profile::holders_only || k.field == &fault_profile::only_check ||
         k.field == &fault_profile::promise_only || k.field == &fault_profile::no_exact_checks;
}

// The shortest history among the first `most` seeds in which this profile breaks the same rule.
// With `takes_first`, any such history.
std::optional<specimen> shortest(const fault_profile& c, const specimen& like, std::uint64_t most,
                                 bool takes_first) {
  std::optional<specimen> best;
  for (std::uint64_t i = 0; i <= most && !(best && takes_first); ++i) {
    const std::uint64_t seed = i == 0 ? like.seed : i;
    auto found = run_world(c, seed);
    if (!found || found->broken != like.found.broken) continue;
    if (best && best->found.events <= found->events) continue;
    best = specimen{c, seed, std::move(*found)};
  }
  return best;
}

// Turns one knob as far as it goes. Whether it moved.
bool turn(specimen& best, const knob& k) {
  const knob_value from = best.where.*k.field;
  const knob_value way = k.calm - from;
  for (const knob_value to : {k.calm, from + way / 2, from + way / 8, from + (way > 0 ? 1 : -1)}) {
    if (to == from) continue;
    fault_profile c = best.where;
    c.*k.field = to;
    if (c.is_covered() && !broken_condition(c).empty()) continue;
    auto smaller = shortest(c, best, seeds_tried, true);
    if (!smaller) continue;
    best = std::move(*smaller);
    return true;
  }
  return false;
}

}  // namespace

std::optional<violation> run_world(const fault_profile& c, std::uint64_t seed,
                                   history::printer print) {
  coverage unread;
  return simulate(c, seed, unread, std::move(print)).found;
}

specimen shrink(specimen from) {
  for (bool moved = true; moved;) {
    moved = false;
    for (const knob& k : knobs()) {
      if (says_what_is_looked_for(k) || from.where.*k.field == k.calm) continue;
      moved = turn(from, k) || moved;
    }
  }
  if (auto last = shortest(from.where, from, seeds_tried_last, false)) from = std::move(*last);
  return from;
}

}  // namespace redlock::sim
