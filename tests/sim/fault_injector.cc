// Draws faults by their weights, and applies each to the servers, paths and machines.

#include "sim/fault_injector.h"

#include <algorithm>
#include <utility>

namespace redlock::sim {
namespace {

// How long the faults of the knobs `sick` and `stale` last after all others have stopped.
constexpr ns aftermath = 3'000 * ms;

struct weight {
  fault what;
  knob_value fault_profile::*knob;
};

constexpr std::array weights{
    weight{fault::block, &fault_profile::block},
    weight{fault::part, &fault_profile::part},
    weight{fault::deny, &fault_profile::deny},
    weight{fault::deny_queues, &fault_profile::deny_queues},
    weight{fault::suspend, &fault_profile::suspend},
    weight{fault::restart_client, &fault_profile::restart_client},
    weight{fault::cut_wakeups, &fault_profile::cut_wakeups},
    weight{fault::stop_node, &fault_profile::stop_node},
    weight{fault::slow_node, &fault_profile::slow_node},
    weight{fault::refuse, &fault_profile::refuse},
    weight{fault::fail_lookup, &fault_profile::fail_lookup},
    weight{fault::lose_flows, &fault_profile::lose_flows},
    weight{fault::crash_node, &fault_profile::crash_node},
    weight{fault::flush_scripts, &fault_profile::flush_scripts},
    weight{fault::out_of_memory, &fault_profile::out_of_memory},
    weight{fault::errors, &fault_profile::errors},
    weight{fault::replica, &fault_profile::replica},
    weight{fault::stranger, &fault_profile::stranger},
    weight{fault::stuck_key, &fault_profile::stuck_key},
    weight{fault::clock_back, &fault_profile::clock_back},
    weight{fault::lose_queue, &fault_profile::lose_queue},
    weight{fault::amnesia, &fault_profile::amnesia},
    weight{fault::failover, &fault_profile::failover},
    weight{fault::flush_all, &fault_profile::flush_all},
    weight{fault::evict, &fault_profile::evict},
    weight{fault::lose_key, &fault_profile::lose_key},
    weight{fault::overwrite, &fault_profile::overwrite},
    weight{fault::clock_forward, &fault_profile::clock_forward},
    weight{fault::split_brain, &fault_profile::split},
    weight{fault::forced_failover, &fault_profile::forced_failover},
    weight{fault::migration, &fault_profile::migration},
    weight{fault::stale_name, &fault_profile::stale_name},
    weight{fault::paused_failover, &fault_profile::paused_failover},
    weight{fault::replace_server, &fault_profile::replace_server},
    weight{fault::die, &fault_profile::crash_client},
};

bool ends_process(fault f) {
  return f == fault::crash_node || f == fault::amnesia || f == fault::replace_server;
}

// True for faults that can hit several servers at once, as in a power cut.
bool can_spread(fault f) { return f == fault::stop_node || ends_process(f); }

void put_stranger(server& s, ns ttl) {
  s.put_foreign_key({std::string("stranger"), (s.local_time() + ttl) / ms});
}

}  // namespace

fault_injector::fault_injector(run_state& run, layout& nodes, std::deque<machine>& machines,
                               std::deque<service>& services, checkers& all)
    : run_(run), layout_(nodes), machines_(machines), services_(services), checkers_(all) {
  if (run.profile.fault_gap_ms > 0) schedule_next();
  run.at(run.profile.chaos_ms * ms, [this] { calm_down(); });
}

void fault_injector::schedule_next() {
  const real from =
      std::max(run_.now(), run_.random.of_1000(run_.profile.in_turn) ? passed_at_ : 0);
  run_.at(from + 1 + run_.random.upto(2 * run_.profile.fault_gap_ms * ms), [this] {
    if (run_.is_calm) return;
    server& s = layout_.draw_server();
    const auto client = static_cast<std::size_t>(run_.random.upto(run_.profile.clients - 1));
    strike(s, client, run_.profile.fault_ms * ms);
    schedule_next();
  });
}

void fault_injector::on_script(const server& on, const script_run& script) {
  using enum protocol::script;
  const bool renews =
      script.what == renew || script.what == renew_fenced || script.what == renew_entry;
  if (renews && !script.has_set_key) disown(script);
  if (script.what == acquire_entry && script.has_set_key) keep_fence_low(on, script);
  if (!script.has_set_key || run_.profile.aimed == 0) return;
  const auto voter = std::ranges::find_if(checkers_.operations, [&](const traced_operation& c) {
    return script.token.starts_with(c.base) && c.op.where() != traced_operation::state::ended;
  });
  if (voter == checkers_.operations.end() || !run_.strikes(fault::aimed, run_.profile.aimed))
    return;
  std::size_t client = 0;
  while (&machines_[client] != &voter->host) ++client;
  run_.note([&] { return "FAULT aimed, at the paths of " + voter->host.name; });
  voter->is_waiting() ? hit_voting_node(on.id, client) : thin_out_quorum(on.id, client);
}

// Lets the vote of server `id` reach the client, and then starts a fault on that server. The
// round's requests to the other servers are held back meanwhile.
void fault_injector::hit_voting_node(core::node_id id, std::size_t client) {
  const ns timeout = run_.profile.node_timeout_ms * ms;
  const real end = fault_end(timeout);
  for (path& other : machines_[client].paths) {
    if (other.to.id != id) other.blocked_out = std::max(other.blocked_out, end);
  }
  run_.at(run_.now() + 3 * run_.profile.delay_max(), [this, id, client, end, timeout] {
    if (run_.is_calm) return;
    // Unblock the server for other clients, so that they can win its vote while this client may
    // still count the vote from before the fault.
    for (machine& m : machines_) m.paths[id].blocked_out = m.paths[id].blocked_back = 0;
    if (run_.random.of_1000(700)) machines_[client].paths[id].blocked_out = end;
    strike(servers_[id], client, timeout / 16);
  });
}

// Cuts a holder off from a random server, and from server `id`, which has just confirmed its lease.
void fault_injector::thin_out_quorum(core::node_id id, std::size_t client) {
  std::deque<path>& paths = machines_[client].paths;
  const real end = fault_end(4 * run_.profile.ttl_ms * ms);
  paths[static_cast<std::size_t>(run_.random.upto(std::ssize(paths) - 1))].blocked_out = end;
  paths[id].blocked_out = end;
}

// Called when a renewal has found no key on one server. May make another server forget the lease's
// key too, so that the lease can lose its quorum.
void fault_injector::disown(const script_run& renewal) {
  const fault_profile& p = run_.profile;
  if (run_.now() < disowns_from_ || !run_.strikes(fault::aimed, p.disown)) return;
  const auto keeper = std::ranges::find_if(servers_, [&renewal](const server& s) {
    return std::ranges::count(s.holders(renewal.key), renewal.token, &stored_holder::token) > 0;
  });
  if (keeper == servers_.end()) return;
  disowns_from_ = run_.now() + p.guard_length();
  run_.at(run_.now() + 3 * p.delay_max(), [this, &s = *keeper] {
    if (run_.is_calm) return;
    run_.seen.saw(fault::amnesia);
    run_.note([&] { return "FAULT amnesia, aimed at a key on server " + std::to_string(s.id); });
    afflict_server(fault::amnesia, s, fault_end(run_.profile.down_ms * ms));
  });
}

// Lets the short-lived clients go first once a restart's guard has ended. Only a new client can
// have the lowest hint, and any other client's attempt would restore the counters.
void fault_injector::pause_long_lived_clients() {
  const fault_profile& p = run_.profile;
  const real end = passed_at_ + p.pause_ms * ms;
  // The others must see the restart first, since they count their guards from then (D3).
  run_.at(run_.now() + p.guard_length() / 2, [this, end] {
    for (machine& m : machines_) {
      const bool is_long_lived = std::cmp_greater_equal(m.index, run_.profile.short_lived);
      if (is_long_lived && !run_.is_calm) m.pause_until(end);
    }
  });
  passed_at_ = end + p.ttl_ms * ms;
}

// Called when a server has admitted an entry. If the entry has drawn a fence that is far behind the
// server's clock, this may hold the reply back, and end the client once its other requests have
// arrived. The entries then keep a fence that the client would have corrected (F1).
void fault_injector::keep_fence_low(const server& on, const script_run& acquire) {
  const fault_profile& p = run_.profile;
  const bool is_low = acquire.number < (on.local_time() - p.guard_length()) / us;
  if (p.uncorrected == 0 || !is_low || on.holders(acquire.key).size() > 1) return;
  const auto asker = std::ranges::find_if(checkers_.operations, [&](const traced_operation& c) {
    return acquire.token.starts_with(c.base) && c.is_waiting() && c.config().fenced;
  });
  if (asker == checkers_.operations.end() || !run_.strikes(fault::aimed, p.uncorrected)) return;
  machine& host = asker->host;
  run_.note([&] { return "FAULT aimed, at the low fence of " + host.name; });
  const real end = std::min(run_.now() + 10 * p.delay_max(), p.chaos_ms * ms);
  host.paths[on.id].blocked_back = std::max(host.paths[on.id].blocked_back, end + 1);
  run_.at(end, [this, &host, &on] {
    if (run_.is_calm || !is_allowed(fault::die, on, host.index)) return;
    run_.seen.saw(fault::die);
    host.die();
  });
}

// Returns the holder at which a split is aimed, or null.
const machine* fault_injector::draw_split_target() {
  const auto holder = std::ranges::find_if(checkers_.operations, &traced_operation::is_held);
  if (holder == checkers_.operations.end()) return nullptr;
  return run_.strikes(fault::aimed, run_.profile.aimed_splits) ? &holder->host : nullptr;
}

real fault_injector::fault_end(ns longest) {
  return std::min(run_.now() + ms + run_.random.upto(longest), run_.profile.chaos_ms * ms);
}

void fault_injector::strike(server& s, std::size_t client, ns longest) {
  const fault_profile& p = run_.profile;
  knob_value sum = 0;
  for (const weight& w : weights) sum += p.*w.knob;
  if (run_.is_calm || sum == 0) return;
  knob_value drawn = run_.random.upto(sum - 1);
  const fault f = std::ranges::find_if(weights, [&](const weight& w) {
                    return (drawn -= p.*w.knob) < 0;
                  })->what;
  const real end = fault_end(p.down_ms != 0 && ends_process(f) ? p.down_ms * ms : longest);
  if (!is_allowed(f, s, client)) return;
  // The extra 2 s allow for a restart guard that rounds the uptime up (D3).
  const bool is_guarded = ends_process(f) || f == fault::flush_all || f == fault::evict;
  passed_at_ = end + (is_guarded ? p.guard_length() + 2'000 * ms : 0);
  run_.seen.saw(f);
  run_.note([&] {
    return std::string("FAULT ").append(fault_words.at(static_cast<std::size_t>(f))) + ", server " +
           std::to_string(s.id) + ", " + machines_[client].name + ", until " +
           std::to_string(end / ms) + " ms";
  });
  if (f == fault::amnesia && run_.strikes(fault::aimed, p.uncorrected)) pause_long_lived_clients();
  afflict_client(f, client, s, end);
  replicated_set* const set = layout_.set_of(s);
  set != nullptr ? afflict_member(f, *set, s, end) : afflict_server(f, s, end);
  if (!can_spread(f) || !run_.strikes(fault::widespread, p.widespread)) return;
  for (server& other : servers_) {
    if (&other == &s || run_.random.of_1000(200)) continue;
    run_.note([&] { return "it hits server " + std::to_string(other.id) + " too"; });
    afflict_server(f, other, end);
  }
}

bool fault_injector::is_allowed(fault f, const server& s, std::size_t client) {
  const fault_profile& p = run_.profile;
  const replicated_set* const set = layout_.set_of(s);
  switch (f) {
    case fault::die:
      return machines_[client].is_alive() &&
             std::ranges::count_if(machines_, &machine::is_alive) > 1;
    // A durable server's replacement stays down for the length of a guard; see replace(). So allow
    // the fault only if that downtime ends before the faults stop.
    case fault::replace_server:
      return p.durable == 0 || run_.now() + p.guard_length() <= p.chaos_ms * ms;
    case fault::migration:
      return !p.is_covered() || (set != nullptr && set->is_cluster() && set->is_ready_for_change());
    case fault::failover:
    case fault::split_brain:
    case fault::forced_failover:
    case fault::paused_failover:
      return !p.is_covered() || (set != nullptr && set->is_ready_for_change() && set->has_heir(s));
    default:
      return true;
  }
}

void fault_injector::afflict_client(fault f, std::size_t client, const server& s, real end) {
  machine& host = machines_[client];
  path& p = host.paths[s.id];
  const ns ttl = run_.profile.ttl_ms * ms;
  switch (f) {
    case fault::block:
      (run_.random.of_1000(500) ? p.blocked_out : p.blocked_back) = end;
      return;
    case fault::part:
      for (machine& m : machines_) {
        for (path& one : m.paths) {
          if (run_.random.of_1000(500)) one.blocked_out = one.blocked_back = end;
        }
      }
      return;
    case fault::deny:
      p.user.denied_until = end;
      if (run_.random.of_1000(500)) p.sever_all();
      return;
    case fault::fail_lookup:
      host.lookups_fail_until = end;
      return;
    case fault::lose_flows:
      for (const auto& one : p.links) one->fall_silent(end);
      return;
    case fault::deny_queues:
      p.user.may_use_queues = false;
      return;
    case fault::suspend:
      host.pause_until(run_.now() + ttl + run_.random.upto(ttl));
      return static_cast<void>(std::ranges::for_each(host.paths, &path::sever_all));
    case fault::die:
      return host.die();
    case fault::restart_client:
      return services_[client].restart(services_[client].nodes());
    case fault::cut_wakeups:
      return cut_wakeups(p, end);
    default:
      return;
  }
}

void fault_injector::afflict_server(fault f, server& s, real end) {
  const ns some_ttl = run_.random.upto(run_.profile.ttl_ms * ms);
  switch (f) {
    case fault::stop_node:
      return stop(s, end);
    case fault::refuse:
      s.refuses = end;
      return;
    case fault::slow_node:
      s.slow = end;
      return;
    case fault::out_of_memory:
      s.out_of_memory = end;
      return;
    case fault::errors:
      s.errors = end;
      return;
    case fault::flush_scripts:
      return s.flush_scripts();
    case fault::replica:
      return s.demote(end);
    case fault::stranger:
      if (s.is_free(0)) put_stranger(s, some_ttl);
      return;
    case fault::stuck_key:
      if (!s.is_free(0)) return;
      if (run_.random.of_1000(500)) return s.put_foreign_key({std::string("stuck")});
      return s.put_foreign_key({testing::keyspace::list{"stuck"}});
    case fault::clock_back:
      s.clock.offset -= some_ttl;
      s.has_stepped_back = true;
      return;
    case fault::clock_forward:
      return step_clock_forward(draw_stepping_server());
    case fault::lose_queue:
      return s.lose_queues();
    case fault::amnesia:
      s.lose_queues();
      forget(s);
      [[fallthrough]];
    case fault::crash_node:
      return restart(s, end);
    case fault::replace_server:
      return replace(s, end);
    case fault::failover:
      forget(s);
      disconnect_all(s);
      return s.replace_by_replica(end);
    case fault::flush_all:
      drop_keys(s, run_.profile.notices_flushes());
      return s.keys().clear();
    case fault::evict:
      s.count_eviction();
      if (run_.random.of_1000(300)) return;  // It was a key of another program.
      drop_keys(s, run_.profile.notices_evictions());
      if (run_.random.of_1000(300)) s.keys().clear();
      return;
    case fault::lose_key:
      return lose_keys(s, false);
    case fault::overwrite:
      lose_keys(s, false);
      return put_stranger(s, some_ttl);
    default:
      return;
  }
}

// Applies a fault to a server of a Sentinel group or a cluster, where some faults work differently.
void fault_injector::afflict_member(fault f, replicated_set& set, server& s, real end) {
  const fault_profile& p = run_.profile;
  const std::size_t shard = set.shard_near(s);
  if (run_.random.of_1000(300)) set.replicate(shard);
  switch (f) {
    case fault::failover:
      restart(set.master_of(shard), end);
      owners_.fail_over(set, shard);
      return;
    case fault::split_brain: {
      const real until = std::max(end, fault_end(p.fault_ms * ms));
      server* const heir = owners_.split(set, shard, until, draw_split_target());
      if (heir == nullptr || p.clock_forward == 0 || stepping_ != nullptr) return;
      // Step the new master's clock, which makes its marker look older than it is (V7).
      stepping_ = heir;
      return run_.at(fault_end(p.witness_window_ms * ms / 2),
                     [this] { step_clock_forward(*stepping_); });
    }
    case fault::forced_failover:
      if (!set.is_cluster() && run_.strikes(fault::aimed, p.failbacks)) {
        passed_at_ = owners_.fail_over_and_back(set);
        return;
      }
      set.freeze(set.master_of(shard), end);
      owners_.fail_over(set, shard);
      return;
    case fault::paused_failover:
      stop(set.master_of(shard), end);
      // After its pause, the old master serves clients for a moment before it learns of the
      // failover.
      set.freeze(set.master_of(shard),
                 std::min(end + run_.random.upto(p.witness_window_ms * ms), p.chaos_ms * ms));
      owners_.fail_over(set, shard);
      return;
    case fault::migration:
      return p.is_covered() ? set.migrate() : set.maintain(shard);
    case fault::stale_name:
      return owners_.mislead(s, set.draw_member(), end);
    case fault::flush_all:  // A flush also deletes the markers, so clients can detect it (V5).
      lose_keys(s, p.notices_restarts());
      s.keys().clear();
      if (run_.random.of_1000(300)) set.hide_markers(end);
      return;
    case fault::replica:
      if (!set.is_replica(s)) s.demote(end);
      return;
    default:
      return afflict_server(f, s, end);
  }
}

void fault_injector::stop(server& s, real end) {
  const fault_profile& p = run_.profile;
  s.stopped = end;
  if (end - run_.now() > p.guard_length()) run_.seen.saw(fault::long_stop);
  replicated_set* const set = layout_.set_of(s);
  if (set != nullptr && p.is_covered()) set->freeze(s, end);
}

void fault_injector::restart(server& s, real end) {
  const fault_profile& p = run_.profile;
  replicated_set* const set = layout_.set_of(s);
  if (p.durable != 0) run_.seen.saw(fault::durable_restart);
  // In a covered world, a server that is still down after a replacement must stay down. So the
  // restart ends no earlier than that downtime.
  const real earliest = p.is_covered() ? std::max(s.down, run_.now()) : 0;
  const bool loads =
      (set == nullptr || !set->is_sentinel(s)) && run_.strikes(fault::slow_load, p.slow_loads);
  disconnect_all(s);
  s.restart(std::max(earliest, loads ? run_.now() + (end - run_.now()) / 10 : end));
  if (loads) s.loads = end;
  if (set != nullptr) set->on_restarted(s);
}

// Replaces the server by an empty one. Clients do not guard a durable server after a restart. So,
// as in the runbook, its replacement starts only after the old locks have expired.
void fault_injector::replace(server& s, real end) {
  const fault_profile& p = run_.profile;
  s.forgot = run_.now();
  lose_keys(s, p.notices_restarts());
  s.lose_files();
  if (p.durable != 0) end = run_.now() + p.guard_length();
  disconnect_all(s);
  s.restart(end);
  if (replicated_set* const set = layout_.set_of(s)) set->on_restarted(s);
}

// Drops all wake-ups on the path until `end`. Only then does the client see its subscription break,
// although the server may have dropped the subscription at once.
void fault_injector::cut_wakeups(path& p, real end) {
  p.deaf = end;
  for (const auto& one : p.links) {
    if (!one->is_subscribed()) continue;
    if (run_.random.of_1000(500)) one->unsubscribe();
    run_.at(end, [one] { one->sever(); });
  }
}

void fault_injector::disconnect_all(const server& s) {
  for (const machine& m : machines_) m.paths[s.id].sever_all();
}

// Draws the server whose clock steps. The clock guard compares each clock with the median of all
// clocks, so the median must stay right. With that guard, the number of servers that can step is
// therefore at most half a quorum.
server& fault_injector::draw_stepping_server() {
  const fault_profile& p = run_.profile;
  if (!p.is_standalone()) {
    if (stepping_ == nullptr) stepping_ = &layout_.draw_server();
    return *stepping_;
  }
  const knob_value quorum = p.unanimous != 0 ? p.nodes : p.nodes / 2 + 1;
  const knob_value candidates = p.clock_guard != 0 ? quorum / 2 : p.nodes;
  return servers_[static_cast<std::size_t>(run_.random.upto(candidates - 1))];
}

// With the clock guard, a step is large enough to be detected: larger than a round trip, the drift
// and max_clock_offset together.
void fault_injector::step_clock_forward(server& s) {
  const fault_profile& p = run_.profile;
  const bool is_noticed = p.clock_guard != 0;
  run_.note([&] { return "the clock of server " + std::to_string(s.id) + " steps forward"; });
  s.clock.offset += (is_noticed ? 2'500 * ms : 0) + run_.random.upto(2 * p.ttl_ms * ms);
  s.stepped = run_.now();
}

void fault_injector::forget(server& s) {
  s.forgot = run_.now();
  lose_keys(s, run_.profile.notices_restarts());
  if (run_.profile.is_covered()) s.keys().clear();  // This deletes the markers too.
  if (run_.strikes(fault::snapshot, run_.profile.snapshots)) s.restore_snapshot();
}

void fault_injector::lose_keys(server& s, bool is_noticed) {
  if (is_noticed) s.forgot = run_.now();
  if (!is_noticed) checkers_.safety.on_unnoticed_loss((s.taken_votes(0) | s.taken_votes(1)).size());
  s.lose_locks();
}

// Like lose_keys(), but the guard is that of a stamp.
void fault_injector::drop_keys(server& s, bool is_noticed) {
  if (!is_noticed) return lose_keys(s, false);
  if (s.has_voted) s.lost = run_.now();
  s.lose_locks();
}

void fault_injector::calm_down() {
  if (std::exchange(run_.is_calm, true)) return;
  run_.note([] { return std::string("all faults stop"); });
  // An operator deletes the keys that would never expire.
  for (server& s : servers_) s.remove_stuck_key();
  core::node_id lead = 0;
  for (const traced_operation& c : checkers_.operations) {
    if (const auto n = c.op.scheduler().nodes().lead) lead = layout_.master_of(c.key, c.nodes[*n]);
  }
  if (run_.profile.stale != 0 && servers_[lead].is_free(0)) put_stranger(servers_[lead], aftermath);
  for (machine& m : machines_) {
    m.is_sick = run_.random.of_1000(run_.profile.sick);
    for (path& p : m.paths) {
      if (m.is_sick && p.to.id != lead) p.blocked_out = run_.now() + aftermath;
    }
  }
}

}  // namespace redlock::sim
