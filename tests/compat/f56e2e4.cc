// A program written against release f56e2e4 (0.5.0). It uses the public names that this release
// added; the programs of the earlier releases use the others.
// Frozen: if this stops compiling or passing, fix the library.

#include <map>
#include <string>
#include <vector>

#include "addresses.h"
#include "both_releases.h"

namespace {

// The new functions that have no overload.
static_assert(frozen::are_unique(&lock_manager::elections, &event::is_warning));

// Returns the gauge or counter of this name that has all these labels, or -1.
double sample(const lock_manager& locks, std::string_view name, prometheus::MetricType type,
              const std::map<std::string, std::string>& labels) {
  for (const auto& family : prometheus_collector(locks).Collect()) {
    if (family.name != name || family.type != type) continue;
    for (const auto& metric : family.metric) {
      std::map<std::string, std::string> found;
      for (const auto& label : metric.label) found[label.name] = label.value;
      if (!std::ranges::includes(found, labels)) continue;
      return type == prometheus::MetricType::Gauge ? metric.gauge.value : metric.counter.value;
    }
  }
  return -1;
}

void use_elections() {
  constexpr auto gauge = prometheus::MetricType::Gauge;
  redlock::testing::cluster nodes;
  nodes.manual_time();
  lock_manager leader(nodes.options());
  lock_manager follower(nodes.options());
  const lease plain = leader.acquire("r").value();
  lease term = election(leader, "e").campaign().value();
  auto waiting = election(follower, "e").campaign_async().future();
  nodes.advance(2s);

  const std::vector<local_lock> terms = leader.elections();
  CHECK(terms.size() == 1);
  const auto& [resource, type, leases, held_for, fence, waiters, longest_wait] = terms.front();
  CHECK(resource == "e" && type == lock_type::election && leases == 1 && held_for >= 2s);
  CHECK(fence == term.fence() && waiters == 0 && !longest_wait);
  CHECK(follower.elections().at(0).waiters == 1);
  CHECK(sample(leader, "redlock_election_leaders", gauge, {{"election", "e"}}) == 1);
  CHECK(sample(follower, "redlock_election_leaders", gauge, {{"election", "e"}}) == 0);
  CHECK(sample(follower, "redlock_election_candidates", gauge, {{"election", "e"}}) == 1);
  CHECK(term.release().has_value());
  nodes.advance(5s);
  CHECK(waiting.get().has_value());
}

void use_metrics() {
  constexpr auto counter = prometheus::MetricType::Counter;
  redlock::testing::cluster nodes;
  nodes.manual_time();
  lock_manager locks(nodes.options());
  const lease held = locks.acquire("r", {.ttl = 1s, .max_hold = 3s}).value();
  nodes.advance(5s);

  const metrics seen = locks.metrics();
  CHECK(!held.held() && seen.reached_max_hold == 1);
  const auto& [grants, failures, attempts, rollbacks, acquiring, leases, renewals, failed_renewals,
               ran_out, disowned, unconfirmed_releases, time_to_lock, hold_time, renewal_slack,
               quorum, of_nodes, admission_queue, admission_delay, voters, oldest_hold,
               longest_wait] = seen;
  CHECK(grants == 1 && ran_out == 0 && disowned == 0 && longest_wait == 0s);
  CHECK(sample(locks, "redlock_losses_total", counter, {{"reason", "max_hold"}}) == 1);
  for (const char* code : {"OOM", "MISCONF", "NOREPLICAS"}) {
    CHECK(sample(locks, "redlock_node_errors_total", counter, {{"code", code}}) == 0);
  }
}

void use_node_answers() {
  const node_answer built{"a:1", answer::refused, "text", 2s};
  const auto& [node, said, text, left] = built;
  CHECK(node == "a:1" && said == answer::refused && text == "text" && left == 2s);
}

void use_events() {
  event e;
  static_assert(noexcept(e.is_warning()));
  for (const event_kind kind : {event_kind::granted, event_kind::released, event_kind::node_up}) {
    e.kind = kind;
    CHECK(!e.is_warning());
  }
  e.kind = event_kind::node_down;
  CHECK(e.is_warning());
}

}  // namespace

int main() {
  use_elections();
  use_metrics();
  use_node_answers();
  use_events();
}
