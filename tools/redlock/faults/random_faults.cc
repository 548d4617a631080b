// The standard's distributions and std::shuffle differ between libraries, so only the engine is
// used: a seed must give the same schedule on every machine.

#include "faults/random_faults.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

namespace redlock::tool {
namespace {

using namespace std::chrono_literals;

// Clients need this long to notice that a master is back.
constexpr std::chrono::milliseconds reconnect_time = 2s;

bool ends_process(const fault& f) {
  return f.verb == fault_verb::kill || f.verb == fault_verb::restart;
}

bool loses_keys(const fault& f) {
  return f.verb == fault_verb::flush || f.verb == fault_verb::evict;
}

// Returns how long a fault takes that needs no `heal`, or 0 for any other.
std::chrono::milliseconds own_length(const fault& f) {
  return f.verb == fault_verb::evict ? eviction_notice + 500ms : loses_keys(f) ? 500ms : 0ms;
}

}  // namespace

random_faults::random_faults(sandbox_shape shape, std::uint64_t seed)
    : shape_(std::move(shape)), random_(seed), masters_(shape_.masters), votes_at_(shape_.masters) {
  std::iota(masters_.begin(), masters_.end(), 1U);
  next_outage_ = draw_outage();
}

episode random_faults::next() {
  now_ += between(200ms, 1s);
  const milliseconds cost = next_outage_.length + recovery_from(next_outage_.faults.front());
  // The promise does not cover a durable master that restarts within a guard of a loss.
  const bool is_too_early = ends_process(next_outage_.faults.front()) &&
                            std::ranges::max(votes_at_) > now_ && shape_.guard == 0s;
  const bool is_outage = !is_too_early && 3 * (outage_time_ + cost) <= now_ + cost;
  plan p = is_outage ? std::exchange(next_outage_, draw_outage()) : draw_minority_fault();
  episode e{.faults = std::move(p.faults), .start = now_, .end = now_ + p.length};
  for (const fault& f : e.faults) {
    if (!ends_process(f) && !loses_keys(f)) continue;
    for (const unsigned n : f.servers) votes_at_[n - 1] = e.end + recovery_from(f);
  }
  if (is_outage) outage_time_ += cost;
  now_ = is_outage ? now_ + cost : e.end;
  return e;
}

std::size_t random_faults::below(std::size_t limit) {
  return static_cast<std::size_t>(random_() % limit);
}

std::chrono::milliseconds random_faults::between(milliseconds least, milliseconds most) {
  const auto steps = static_cast<std::size_t>((most - least) / 10ms);
  return least + 10ms * static_cast<int>(below(steps + 1));
}

std::vector<unsigned> random_faults::some_of(std::vector<unsigned> all, std::size_t least,
                                             std::size_t most) {
  const std::size_t count = least + below(most - least + 1);
  while (all.size() > count) all.erase(all.begin() + static_cast<int>(below(all.size())));
  return all;
}

// Returns a fault, still without servers, that can take their votes away.
fault random_faults::draw_fault() {
  using enum fault_verb;
  constexpr std::array verbs{kill, restart, pause, cut, cut, delay};
  constexpr std::size_t without_routes = 3;
  fault f{.verb = verbs.at(below(shape_.routes.empty() ? without_routes : verbs.size()))};
  // These two are rare, since each costs a whole guard.
  if (below(8) == 0) f.verb = below(2) == 0 ? flush : evict;
  if (is_network_fault(f.verb) && below(4) != 0) {
    f.routes = {shape_.routes[below(shape_.routes.size())]};
  }
  if (f.verb == delay) f.delay = between(200ms, 2s);
  return f;
}

random_faults::plan random_faults::draw_outage() {
  fault f = draw_fault();
  f.servers = some_of(masters_, minority() + 1, masters_.size());
  if (const milliseconds length = own_length(f); length > 0ms) return {{std::move(f)}, length};
  // A long outage outlasts the default TTL, so that holders lose their leases.
  const bool is_long = f.verb != fault_verb::restart && below(2) == 0;
  return {{std::move(f)}, is_long ? between(11s, 13s) : between(500ms, 4s)};
}

random_faults::plan random_faults::draw_minority_fault() {
  std::vector<unsigned> voters = masters_;
  const std::size_t guarded =
      std::erase_if(voters, [this](unsigned n) { return votes_at_[n - 1] > now_; });
  if (guarded >= minority() || below(5) == 0) return draw_hiccup();
  plan p{{draw_fault()}, between(500ms, 4s)};
  p.length = std::max(p.length, own_length(p.faults.front()));
  // Another route loses other masters, so that two clients have different majorities.
  if (const std::vector<std::string> first = p.faults.front().routes; !first.empty()) {
    const std::string& other = shape_.routes[below(shape_.routes.size())];
    if (other != first.front()) p.faults.push_back({.verb = fault_verb::cut, .routes = {other}});
  }
  for (fault& f : p.faults) f.servers = some_of(voters, 1, minority() - guarded);
  return p;
}

// Returns a fault that is shorter than a node timeout, and so may hit any masters.
random_faults::plan random_faults::draw_hiccup() {
  fault f{.verb = fault_verb::pause, .servers = some_of(masters_, 1, masters_.size())};
  const std::size_t kind = shape_.routes.empty() ? 0 : below(3);
  if (kind == 0) return {{std::move(f)}, between(20ms, 100ms)};
  f.verb = kind == 1 ? fault_verb::disconnect : fault_verb::delay;
  if (f.verb == fault_verb::delay) f.delay = between(10ms, 100ms);
  return {{std::move(f)}, between(1s, 3s)};
}

std::chrono::milliseconds random_faults::recovery_from(const fault& f) const {
  return reconnect_time + (ends_process(f) ? shape_.guard : loses_keys(f) ? shape_.loss_guard : 0s);
}

}  // namespace redlock::tool
