#include "core/safety/server_table.h"

#include <algorithm>
#include <utility>

namespace redlock::core {

server_table::server_table(std::vector<guard_config> configs) : configs_(std::move(configs)) {
  for (std::size_t entry = 0; entry < configs_.size(); ++entry) add(entry);
}

server_id server_table::add(std::size_t entry) {
  servers_.push_back({.entry = entry,
                      .guard = guard(configs_[entry]),
                      .offset = clock_offset(configs_[entry].drift_factor)});
  offsets_.reserve(servers_.size());
  bounds_.reserve(servers_.size());
  return static_cast<server_id>(servers_.size() - 1);
}

// The guard and the offset are reset, since the difference between the clocks of the old and the
// new server would otherwise look like a step. The run ID is kept, since the old server may have
// voted in a round that is still open (D1).
void server_table::on_moved(server_id s) noexcept {
  check(!servers_[s].is_connected());
  servers_[s].guard = guard(configs_[servers_[s].entry]);
  servers_[s].offset = clock_offset(configs_[servers_[s].entry].drift_factor);
  servers_[s].heard = {};
}

// The client may already know this server at another address. In that case, the record of s copies
// the guard from the record of that address (D1).
void server_table::on_introduced(server_id s, std::uint64_t process) noexcept {
  servers_[s].process = process;
  const record& latest = servers_[latest_of_server(s)];
  servers_[s].guard.learn_from(latest.guard);
  servers_[s].last_process = latest.last_process;
  servers_[s].last_replication = latest.last_replication;
}

server_id server_table::latest_of_server(server_id s) const noexcept {
  server_id latest = s;
  for (server_id other = 0; other < servers_.size(); ++other) {
    const record& one = servers_[other];
    if (one.is_same_server(servers_[s]) && one.heard > servers_[latest].heard) latest = other;
  }
  return latest;
}

server_table::effects server_table::on_set_up(server_id s, const server& info,
                                              const clock_sample& first, nanoseconds wall,
                                              time_point now) noexcept {
  record& node = servers_[s];
  handshake_info self{.durable = info.durable, .has_markers = info.id != 0};
  if (info.uptime) {
    self.is_identified = true;
    self.uptime = *info.uptime;
    self.is_new_process = node.last_process != 0 && node.last_process != node.process;
    self.promoted = info.promoted;
    self.record_age = info.record_age;
    self.is_new_promotion = info.replication == 0 || node.last_replication != info.replication;
    node.last_process = node.process;
    node.last_replication = info.replication;
  }
  node.guard.on_set_up(self, now);
  node.id = info.id;
  node.master_since = node.role_asked = now;
  node.next_sample = now + sample_every;
  node.down_reason = answer::unreachable;
  node.state = server_state::ready;
  effects e{.connected = {s}, .has_changed = true};
  on_sample(s, first, wall, now, e);
  return e;
}

server_table::effects server_table::on_down(server_id s, answer why) noexcept {
  servers_[s].state = server_state::disconnected;
  servers_[s].down_reason = why;
  servers_[s].is_sampling = false;
  if (why == answer::replica) servers_[s].guard.on_seen_as_replica();
  return {.has_changed = true};
}

server_table::effects server_table::on_reconnecting(server_id s) noexcept {
  effects e = on_down(s, answer::unreachable);
  servers_[s].state = server_state::reconnecting;
  return e;
}

server_table::effects server_table::on_hung(server_id s) noexcept {
  check(servers_[s].state == server_state::ready);
  servers_[s].state = server_state::hung;
  return {.has_changed = true};
}

// An unbroken connection leads to the same process, so no guard starts.
server_table::effects server_table::on_answering(server_id s) noexcept {
  check(servers_[s].state == server_state::hung);
  servers_[s].state = server_state::ready;
  return {.has_changed = true};
}

bool server_table::is_duplicate(server_id s) const noexcept {
  const record& self = servers_[s];
  if (self.state == server_state::connecting || self.is_connected()) return false;
  return self.down_reason == answer::duplicate ||
         std::ranges::any_of(servers_, [&](const record& r) {
           return r.is_connected() && r.entry != self.entry && r.is_same_server(self);
         });
}

server_table::effects server_table::on_clock(server_id s, const clock_sample& sample,
                                             nanoseconds wall, time_point now) noexcept {
  effects e;
  on_sample(s, sample, wall, now, e);
  return e;
}

// Resets master_since to `now` if the server was promoted (V11). It does the same if a regular
// check of the role was skipped or slow. INFO shows a promotion only for a limited time, so the
// client may then have missed a promotion.
server_table::effects server_table::on_role(server_id s, std::uint64_t replication,
                                            bool was_promoted, time_point sent,
                                            time_point now) noexcept {
  record& node = servers_[s];
  const bool has_gap = now - std::exchange(node.role_asked, sent) >= 2 * sample_every;
  if (was_promoted || has_gap) node.master_since = now;
  if (was_promoted) node.guard.on_promoted(now);
  const bool is_new = std::exchange(node.last_replication, replication) != replication;
  return {.has_changed = was_promoted || (is_new && node.id != 0)};
}

// A record from the future counts as new. Its time is rounded down to a millisecond.
server_table::effects server_table::on_record(server_id s, milliseconds recorded,
                                              time_point now) noexcept {
  const offset_bounds offset = servers_[s].offset.at(now).value_or(offset_bounds{});
  const auto shown = std::chrono::floor<milliseconds>(now.time_since_epoch() + offset.least);
  servers_[s].guard.on_record(
      shown > recorded ? shown - recorded - milliseconds{1} : milliseconds{0}, now);
  return {.has_changed = true};
}

time_point server_table::next_timer() const noexcept {
  time_point at = never;
  for (const record& node : servers_) {
    if (node.state == server_state::ready && !node.is_sampling) at = std::min(at, node.next_sample);
  }
  return at;
}

server_table::effects server_table::on_timer(time_point now) noexcept {
  effects e;
  for (server_id s = 0; s < servers_.size(); ++s) {
    record& node = servers_[s];
    if (node.state != server_state::ready || node.is_sampling || now < node.next_sample) continue;
    node.is_sampling = true;
    node.next_sample = now + sample_every;
    e.to_sample.push_back(s);
  }
  return e;
}

void server_table::on_sample(server_id s, const clock_sample& sample, nanoseconds wall,
                             time_point now, effects& e) noexcept {
  record& node = servers_[s];
  node.is_sampling = false;
  node.heard = now;
  node.offset.on_sample(sample);
  if (node.guard.on_sample(sample)) note_step(s, now, e);
  if (node.guard.was_unwatched()) is_compared_ = false;
  if (!is_compared_) compare_clocks(wall, now, e);
  node.guard.accept_lead(wall, now);
}

// Compares each server's clock with the median of all clocks sampled so far (D4).
//
// If the node list has a single entry, one server can be a whole quorum (V9). While only one server
// of such a list has been sampled, its clock is compared with the client's wall clock instead.
void server_table::compare_clocks(nanoseconds wall, time_point now, effects& e) noexcept {
  offsets_.clear();
  for (server_id s = 0; s < servers_.size(); ++s) {
    const std::optional<nanoseconds> ahead = servers_[s].guard.ahead_at_most();
    if (ahead && latest_of_server(s) == s) offsets_.push_back(*ahead);
  }
  if (offsets_.empty()) return;
  const bool is_alone = configs_.size() == 1 && offsets_.size() == 1;
  const nanoseconds median_offset = lower_median(offsets_);
  for (server_id s = 0; s < servers_.size(); ++s) {
    guard& one = servers_[s].guard;
    if (is_alone ? one.compare_alone(wall, now) : one.compare(median_offset, now)) {
      note_step(s, now, e);
    }
  }
  // A sample with a long round trip is imprecise, and can hide a clock step. If any server's latest
  // sample is imprecise, compare the clocks again after the next sample.
  is_compared_ = true;
  for (const record& node : servers_) is_compared_ = is_compared_ && !node.guard.is_imprecise();
}

nanoseconds server_table::wall_ahead(nanoseconds wall, time_point now) const noexcept {
  bounds_.clear();
  for (const record& node : servers_) {
    if (const std::optional<offset_bounds> known = node.offset.at(now)) bounds_.push_back(*known);
  }
  return servers_offset(bounds_, wall);
}

void server_table::note_step(server_id s, time_point now, effects& e) noexcept {
  servers_[s].next_sample = now;
  e.stepped.push_back(s);
  e.has_changed = true;
}

bool server_table::may_have_voted_for_later_entry(server_id s) const noexcept {
  const record& self = servers_[s];
  return std::ranges::any_of(servers_, [&self](const record& other) {
    return other.entry > self.entry && other.is_same_server(self);
  });
}

server_table::registration server_table::check_registration(server_id s, const server_list& busy,
                                                            std::uint32_t tries) const {
  const auto is_busy = [&busy](server_id one) { return std::ranges::count(busy, one) > 0; };
  check(!is_busy(s) || !may_have_voted_for_later_entry(s));
  constexpr std::uint32_t tries_max = 5;
  const record& self = servers_[s];
  for (server_id other = 0; other < servers_.size(); ++other) {
    const record& one = servers_[other];
    if (one.entry < self.entry && one.is_same_server(self)) return {.duplicate_of = other};
  }
  registration a;
  for (server_id other = 0; other < servers_.size() && !a.still_used_by; ++other) {
    const record& one = servers_[other];
    if (!one.is_connected() || one.entry <= self.entry || !one.is_same_server(self)) continue;
    if (!is_busy(other) || tries >= tries_max) a.displaced.push_back(other);
    if (is_busy(other)) a.still_used_by = other;
  }
  return a;
}

}  // namespace redlock::core
