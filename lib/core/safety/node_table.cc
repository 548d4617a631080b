#include "core/safety/node_table.h"

#include <algorithm>
#include <utility>

namespace redlock::core {

node_table::node_table(std::size_t nodes, const guard_config& config)
    : nodes_(nodes, {.guard = guard(config)}), known_{.fresh = node_set::first(nodes)} {}

// What is known of a server goes with it from one node to another (D1).
void node_table::on_introduced(node_id n, std::uint64_t process) noexcept {
  nodes_[n].process = process;
  const entry& latest = nodes_[latest_of_server(n)];
  nodes_[n].guard = latest.guard;
  nodes_[n].told_process = latest.told_process;
  nodes_[n].told_replication = latest.told_replication;
}

node_id node_table::latest_of_server(node_id n) const noexcept {
  node_id latest = n;
  for (node_id other = 0; other < nodes_.size() && nodes_[n].process != 0; ++other) {
    if (nodes_[other].process == nodes_[n].process && nodes_[other].heard > nodes_[latest].heard)
      latest = other;
  }
  return latest;
}

node_table::effects node_table::on_set_up(node_id n, const server& info, const clock_sample& first,
                                          nanoseconds wall, time_point now) noexcept {
  entry& node = nodes_[n];
  introduction self{.durable = info.durable};
  if (info.uptime) {
    self.spoke = true;
    self.uptime = *info.uptime;
    self.changed = node.told_process != 0 && node.told_process != node.process;
    self.promoted = info.promoted;
    self.record_age = info.record_age;
    self.again = info.replication == 0 || node.told_replication != info.replication;
    node.told_process = node.process;
    node.told_replication = info.replication;
  }
  node.guard.on_set_up(self, now);
  node.heard = now;
  node.next_sample = now + sample_every;
  node.absence = answer::unreachable;
  for (node_set* const without :
       {&known_.fresh, &known_.denied, &known_.duplicate, &known_.replica})
    without->erase(n);
  known_.up.insert(n);
  review_duplicates();
  effects e{.connected = {n}, .nodes_changed = true};
  on_sample(n, first, wall, now, e);
  return e;
}

node_table::effects node_table::on_down(node_id n, answer why) noexcept {
  nodes_[n].absence = why;
  nodes_[n].is_sampling = false;
  for (node_set* const without : {&known_.up, &known_.fresh, &known_.guarded, &known_.unverified,
                                  &known_.denied, &known_.duplicate, &known_.replica})
    without->erase(n);
  if (why == answer::denied) known_.denied.insert(n);
  if (why == answer::replica) {
    known_.replica.insert(n);
    nodes_[n].guard.on_seen_as_replica();
  }
  review_duplicates();
  return {.nodes_changed = true};
}

// A node that is away, and whose server is up as another, counts nowhere (D1).
void node_table::review_duplicates() noexcept {
  for (node_id n = 0; n < nodes_.size(); ++n) {
    if (known_.up.contains(n) || known_.fresh.contains(n)) continue;
    bool is_duplicate = nodes_[n].absence == answer::duplicate;
    for (const node_id other : known_.up) {
      is_duplicate =
          is_duplicate || (nodes_[n].process != 0 && nodes_[n].process == nodes_[other].process);
    }
    is_duplicate ? known_.duplicate.insert(n) : known_.duplicate.erase(n);
  }
}

node_table::effects node_table::on_clock(node_id n, const clock_sample& s, nanoseconds wall,
                                         time_point now) noexcept {
  effects e;
  on_sample(n, s, wall, now, e);
  return e;
}

node_table::effects node_table::on_no_clock(node_id n, time_point now) noexcept {
  effects e;
  nodes_[n].is_sampling = false;
  review(n, now, e);
  return e;
}

node_table::effects node_table::on_promoted(node_id n, std::uint64_t replication,
                                            time_point now) noexcept {
  effects e;
  nodes_[n].told_replication = replication;
  nodes_[n].guard.on_promoted(now);
  review(n, now, e);
  return e;
}

time_point node_table::next_timer() const noexcept {
  time_point at = never;
  for (const node_id n : known_.up) {
    if (!nodes_[n].is_sampling) at = std::min(at, nodes_[n].next_sample);
    if (!known_.guarded.contains(n)) continue;
    const guard::standing& standing = nodes_[n].standing;
    at = std::min(at, known_.unverified.contains(n) ? standing.until : standing.adoptions_until);
  }
  return at;
}

node_table::effects node_table::on_timer(time_point now) noexcept {
  effects e;
  for (const node_id n : known_.up) {
    entry& node = nodes_[n];
    if (now >= node.next_sample && !std::exchange(node.is_sampling, true)) {
      node.next_sample = now + sample_every;
      e.to_sample.insert(n);
    }
    review(n, now, e);
  }
  return e;
}

void node_table::on_sample(node_id n, const clock_sample& s, nanoseconds wall, time_point now,
                           effects& e) noexcept {
  entry& node = nodes_[n];
  node.is_sampling = false;
  node.heard = now;
  if (node.guard.on_sample(s) == clock_change::forward) note_step(n, now, e);
  if (node.guard.was_unwatched()) is_compared_ = false;
  if (!is_compared_) compare_clocks(wall, now, e);
  review(n, now, e);
}

// D4: with the median of the servers sampled so far or, for a single node, the client's wall clock.
void node_table::compare_clocks(nanoseconds wall, time_point now, effects& e) noexcept {
  std::array<nanoseconds, nodes_max> offsets{};
  std::size_t count = 0;
  for (node_id n = 0; n < nodes_.size(); ++n) {
    const std::optional<nanoseconds> ahead = nodes_[n].guard.ahead_at_most();
    if (ahead && latest_of_server(n) == n) offsets[count++] = *ahead;
  }
  if (count == 0) return;
  const nanoseconds median_offset =
      nodes_.size() == 1 ? wall : lower_median(std::span(offsets).first(count));
  for (node_id n = 0; n < nodes_.size(); ++n) {
    if (nodes_[n].guard.compare(median_offset, now)) note_step(n, now, e);
  }
  // The comparison is repeated after a slow sample: one of 0.8 s could hide a step of 1.7 s.
  is_compared_ = true;
  for (const entry& node : nodes_) is_compared_ = is_compared_ && !node.guard.is_vague();
}

nanoseconds node_table::wall_ahead(nanoseconds wall) const noexcept {
  std::array<nanoseconds, nodes_max> ahead{};
  for (node_id n = 0; n < nodes_.size(); ++n) {
    ahead[n] = wall_ahead(n, wall);
  }
  return lower_median(std::span(ahead).first(nodes_.size()));
}

void node_table::note_step(node_id n, time_point now, effects& e) noexcept {
  nodes_[n].next_sample = now;
  e.stepped.insert(n);
  review(n, now, e);
}

// Updates whether the node is guarded.
void node_table::review(node_id n, time_point now, effects& e) noexcept {
  if (!known_.up.contains(n)) return;
  const guard::standing standing = nodes_[n].guard.vote();
  const bool guarded = standing.until > now;
  const bool unverified = guarded && standing.adoptions_until <= now;
  const bool moved = std::exchange(nodes_[n].standing, standing).until != standing.until;
  const bool turned =
      known_.guarded.contains(n) != guarded || known_.unverified.contains(n) != unverified;
  if (!turned && !(moved && guarded)) return;
  guarded ? known_.guarded.insert(n) : known_.guarded.erase(n);
  unverified ? known_.unverified.insert(n) : known_.unverified.erase(n);
  e.guard_changed.insert(n);
  e.nodes_changed = true;
}

bool node_table::may_have_voted_behind(node_id n) const noexcept {
  const std::uint64_t process = nodes_[n].process;
  for (std::size_t other = n + 1U; other < nodes_.size() && process != 0; ++other) {
    if (nodes_[other].process == process) return true;
  }
  return false;
}

node_table::admission node_table::admit(node_id n, node_set busy,
                                        std::uint32_t tries) const noexcept {
  check(!busy.contains(n) || !may_have_voted_behind(n));
  constexpr std::uint32_t tries_max = 5;
  const std::uint64_t process = nodes_[n].process;
  if (process == 0) return {};
  for (node_id before = 0; before < n; ++before) {
    if (nodes_[before].process == process) return {.duplicate_of = before};
  }
  admission a;
  for (const node_id other : known_.up) {
    if (other <= n || nodes_[other].process != process) continue;
    const bool waits = busy.contains(other);
    if (!waits || tries >= tries_max) a.displaced.insert(other);
    if (!waits) continue;
    a.still = other;
    break;
  }
  return a;
}

}  // namespace redlock::core
