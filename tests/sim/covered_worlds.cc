// Lists the promise's events and conditions, and draws worlds that stay within both.

#include "sim/covered_worlds.h"

#include <algorithm>
#include <array>
#include <initializer_list>

#include "sim/chance.h"

namespace redlock::sim {
namespace {

constexpr knob_value shortest_guard_ms = 10'000;
constexpr knob_value clock_agreement_ms = 1'000;

// Turns each fault on with a probability of `of_1000` in 1000, and gives it a weight from 1 to
// `most`.
void draw_weights(std::initializer_list<knob_value*> weights, knob_value of_1000, knob_value most,
                  chance& c) {
  for (knob_value* const weight : weights) {
    if (c.of_1000(of_1000)) *weight = c.between(1, most);
  }
}

void draw_covered_topology(fault_profile& w, chance& c) {
  using enum deployment_kind;
  constexpr std::array kinds{standalone,   standalone,    standalone,    standalone,
                             standalone,   one_group,     one_group,     one_group,
                             three_groups, whole_cluster, whole_cluster, cluster_as_node};
  const deployment_kind kind =
      c.of_1000(20) ? mixed : kinds.at(static_cast<std::size_t>(c.upto(kinds.size() - 1)));
  w.deployments = static_cast<knob_value>(kind);
  w.nodes = c.of_1000(500) ? 3 : c.between(1, 5);
  w.young = c.of_1000(100) ? 300 : 0;
  if (w.is_standalone()) {
    w.durable = c.of_1000(200) ? 1 : 0;
    w.no_info = c.of_1000(150) ? 500 : 0;
    return;
  }
  w.shards = c.of_1000(700) ? c.between(2, 3) : c.between(4, 5);
  w.sentinels = c.of_1000(700) ? 3 : c.between(1, 5);
  w.one_name = c.of_1000(200) ? 1 : 0;
  w.gossip_ms = c.of_1000(500) ? 100 : 2'000;
  w.failover_ms = c.of_1000(300) ? 15'000 : 0;
}

void draw_covered_users(fault_profile& w, chance& c) {
  w.clients = c.between(2, 3);
  w.users = c.of_1000(250) ? 2 : 1;
  w.short_lived = c.of_1000(300) ? 1 : 0;
  w.ttl_ms = c.of_1000(700) ? shortest_guard_ms : c.between(3'000, shortest_guard_ms);
  w.max_ttl_ms = shortest_guard_ms;
  w.node_timeout_ms = c.of_1000(700) ? 500 : c.between(100, w.ttl_ms / 2);
  w.wait_ms = c.of_1000(400) ? -1 : c.of_1000(300) ? 0 : c.between(500, 8'000);
  w.policy = static_cast<knob_value>(retry_policy::hybrid);
  w.fair = w.wakeups = c.of_1000(600) ? 1 : 0;
  w.renews = c.of_1000(700) ? 1 : 0;
  w.stop_margin_ms = c.of_1000(200) ? w.ttl_ms / 5 : 0;
  w.hold_ms = c.of_1000(600) ? 8'000 : 2'000;
  w.cancels = 60;
  w.keeps_lost = 700;
  w.fenced = c.of_1000(700) ? 1 : 0;
  for (knob_value* const share : {&w.sets, &w.readers, &w.owners}) {
    if (c.of_1000(300)) *share = 500;
  }
  if (w.fenced == 0 && c.of_1000(600)) {
    w.permits = c.between(1, 2);
    w.permit_claims = c.of_1000(500) ? 1'000 : 500;
  }
  if (c.of_1000(250)) w.hand_over = 500;
}

void draw_covered_clocks(fault_profile& w, chance& c) {
  // The checks of times allow the rates of two clocks to differ by 1 %. Each clock gets just under
  // half of that, since two may drift in opposite directions. sim_test.cc has faster ones.
  w.clock_ppm = c.of_1000(700) ? 4'900 : 0;
  w.clock_spread_ms = c.of_1000(700) ? clock_agreement_ms : 10;
  w.wrong_walls = c.of_1000(700) ? 600 : 0;
  w.wall_error_ms = c.of_1000(700) ? 86'400'000 : 60'000;
}

void draw_covered_network(fault_profile& w, chance& c) {
  if (c.of_1000(300)) w.slow = c.between(1, 10);
  w.slow_ms = c.of_1000(500) ? 300 : 4'000;
  draw_weights({&w.cut, &w.cut_reply}, 250, 5, c);
  w.after_cut = 500;
  w.late_ms = c.of_1000(500) ? 500 : 15'000;
  if (c.of_1000(100)) w.zone_us = c.between(1'000, 20'000);
  if (c.of_1000(100)) w.fragment = 30;
  if (w.wakeups != 0 && c.of_1000(300)) w.lose_wakeups = 300, w.cut_wakeups = 2;
  draw_weights({&w.block, &w.part}, 500, 10, c);
  draw_weights({&w.lose_flows, &w.refuse, &w.fail_lookup}, 200, 5, c);
}

void draw_covered_faults(fault_profile& w, chance& c) {
  w.chaos_ms = c.between(25'000, 55'000);
  w.fault_gap_ms = c.of_1000(500) ? 2'000 : 6'000;
  w.fault_ms = c.of_1000(500) ? 30'000 : c.between(200, 5'000);
  w.down_ms = c.of_1000(600) ? 1'000 : 0;
  w.in_turn = c.of_1000(500) ? 400 : 0;
  w.widespread = c.of_1000(500) ? 500 : 0;
  w.aimed = c.of_1000(400) ? c.between(5, 40) : 0;
  if (c.of_1000(400)) w.pause = 2, w.pause_ms = c.of_1000(500) ? 2'000 : 25'000;
  draw_weights({&w.suspend, &w.crash_client, &w.restart_client}, 300, 3, c);
  draw_weights({&w.slow_node, &w.errors, &w.out_of_memory}, 200, 5, c);
  draw_weights({&w.stop_node}, 600, 10, c);
  draw_weights({&w.crash_node, &w.replace_server}, w.durable != 0 ? 800 : 300, 5, c);
  if (w.durable == 0) draw_weights({&w.amnesia}, 700, 10, c);
  if (w.durable == 0 && c.of_1000(200)) w.disown = 500;
  w.snapshots = c.of_1000(500) ? 600 : 0;
  w.slow_loads = c.of_1000(500) ? 500 : 0;
  if (w.is_standalone()) return;
  draw_weights({&w.failover, &w.split, &w.forced_failover, &w.paused_failover, &w.migration}, 600,
               15, c);
}

void draw_covered_procedures(fault_profile& w, chance& c) {
  if (c.of_1000(w.is_standalone() ? 250 : 100)) w.rollouts = c.between(1, 3);
  if (!c.of_1000(150)) return;
  w.ttl_limit_ms = shortest_guard_ms;
  w.ttl_ms = c.between(12'000, 16'000);
}

// Adds flushes and evictions where the promise's conditions allow them.
void draw_covered_losses(fault_profile& w, chance& c) {
  if (c.of_1000(600)) return;
  if (w.notices_flushes()) draw_weights({&w.flush_all}, 600, 5, c);
  if (w.notices_evictions()) draw_weights({&w.evict}, 600, 10, c);
}

// Each of the next functions draws worlds that provoke one sequence of faults. These worlds
// leave out most other faults.

// A lease that has only a bare quorum loses a key, while a rival could win the other nodes. The
// lost lease must keep its remaining keys, to keep the rival out (R5).
void draw_disowned_leases(fault_profile& w, chance& c) {
  w.nodes = 3;
  w.clients = 2;
  w.renews = 1;
  w.wait_ms = -1;
  w.hold_ms = 15'000;
  w.keeps_lost = 900;
  w.chaos_ms = 50'000;
  w.fault_gap_ms = 1'500;
  w.fault_ms = 8'000;
  w.down_ms = 300;
  w.out_of_memory = 6;
  w.block = c.upto(1);
  w.disown = 1'000;
}

// A server pauses, which makes the clients' samples of its clock imprecise. Soon afterwards the
// server loses its fence counters, so that only the hint keeps the fences growing (F1).
void draw_paused_servers(fault_profile& w, chance& c) {
  w.nodes = c.of_1000(700) ? 1 : c.between(2, 3);
  w.clients = 2;
  w.fenced = w.fair = w.wakeups = 1;
  w.wait_ms = -1;
  w.hold_ms = 1'000;
  w.chaos_ms = 100'000;
  w.fault_gap_ms = 1'000;
  w.fault_ms = 60'000;
  w.down_ms = 500;
  w.in_turn = w.widespread = 1'000;
  w.stop_node = w.amnesia = 1;
}

// New clients with wrong wall clocks win a lock before they have heard from most masters. Their
// hints must still keep the fences growing (F1).
void draw_first_attempts(fault_profile& w, chance& c) {
  w.deployments = static_cast<knob_value>(c.of_1000(700) ? deployment_kind::cluster_as_node
                                                         : deployment_kind::whole_cluster);
  w.shards = 3;
  w.clients = w.short_lived = 2;
  w.fenced = 1;
  w.wait_ms = -1;
  w.hold_ms = 500;
  w.wrong_walls = 1'000;
  w.slow = 200;
  w.slow_ms = 300;
  w.chaos_ms = 15'000;
  w.fault_gap_ms = 7'000;
  w.down_ms = 500;
  w.in_turn = w.widespread = 1'000;
  w.amnesia = 1;
}

// The servers lose their counters. A new client then pauses while it connects, so that its attempt
// has the lowest hint, and dies before it corrects the fence. Later readers, and later holders with
// its owner, must not inherit that fence (F1, E4).
void draw_uncorrected_fences(fault_profile& w, chance& c) {
  w.nodes = c.between(2, 3);
  w.clients = 3;
  w.short_lived = w.users = w.fenced = 1;
  w.sets = w.hand_over = 0;
  w.readers = w.owners = 0;
  if (c.of_1000(500)) {
    w.readers = 700;
  } else {
    w.owners = 1'000;
  }
  w.wait_ms = 0;
  w.hold_ms = 500;
  w.paused_starts = 900;
  w.pause_ms = 3'000;
  w.chaos_ms = 25'000;
  w.fault_gap_ms = 3'000;
  w.down_ms = 500;
  w.in_turn = w.widespread = w.uncorrected = 1'000;
  w.amnesia = 1;
}

// Readers and owners leave entries behind, which late refills, snapshots and changes of the node
// list bring back beside forgotten votes. Writers with no owner or a new one must inherit no fence
// from them, even if their TTL is as long as the guard (F1, E4).
void draw_old_entries(fault_profile& w, chance& c) {
  w.nodes = c.of_1000(800) ? 3 : 4;
  w.clients = 3;
  w.users = w.fenced = w.renews = 1;
  w.sets = w.hand_over = 0;
  w.owners = 700;
  w.new_owners = 400;
  w.readers = c.of_1000(500) ? 500 : 0;
  w.wait_ms = -1;
  w.hold_ms = 2'000;
  w.cut = c.between(5, 30);
  w.after_cut = 1'000;
  w.late_ms = 30'000;
  w.chaos_ms = 50'000;
  w.fault_gap_ms = w.fault_ms = 4'000;
  w.down_ms = 300;
  w.aimed = 30;
  w.amnesia = 2;
  w.block = 1;
  w.widespread = w.snapshots = 500;
  w.rollouts = c.of_1000(400) ? 3 : 0;
  if (c.of_1000(600)) return;
  // An owner reads across its own write, and a snapshot of the only node brings its old fence back.
  w.nodes = 1;
  w.clients = w.users = 2;
  w.readers = 700;
  w.owners = w.snapshots = w.in_turn = 1'000;
  w.new_owners = 150;
  w.hold_ms = 20'000;
  w.chaos_ms = 80'000;
  w.cut = w.aimed = w.block = w.rollouts = 0;
}

// A master is failed over while it is cut off together with a holder, which goes on renewing there.
// A rival waits for the new master, whose guard must outlast that lease (V4 to V7).
void draw_stranded_holders(fault_profile& w, chance& c) {
  using enum deployment_kind;
  constexpr std::array kinds{one_group, one_group, cluster_as_node, whole_cluster};
  w.deployments =
      static_cast<knob_value>(kinds.at(static_cast<std::size_t>(c.upto(kinds.size() - 1))));
  w.shards = 3;
  w.sentinels = c.of_1000(800) ? 3 : 5;
  w.gossip_ms = 100;
  w.failover_ms = c.of_1000(250) ? 5'000 : 0;
  w.clients = 2;
  w.users = w.renews = 1;
  w.short_lived = w.sets = w.readers = w.owners = w.permit_claims = 0;
  // A wrong wall clock can guard a single node from the start (D4), and leave the split no holder.
  w.wrong_walls = 0;
  w.ttl_ms = shortest_guard_ms;
  w.wait_ms = -1;
  w.hold_ms = 40'000;
  w.keeps_lost = 900;
  w.chaos_ms = 25'000;
  w.fault_gap_ms = 1'500;
  w.fault_ms = 20'000;  // Most splits end before the faults stop, when holders soon let go.
  w.split = 1;
  w.aimed_splits = 1'000;
  // The drift of a TTL covers most of the witness window. Only a renewal at the very end of the
  // window needs the whole guard.
  if (c.of_1000(500)) w.renew_ms = 300;
}

// A server is flushed, and a new client connects before the holder has noticed. Only the trace
// tells that client that the database has been used (D10).
void draw_flushes_before_new_clients(fault_profile& w, chance& c) {
  w.nodes = c.of_1000(700) ? 1 : 3;
  w.clients = 3;
  w.short_lived = 2;
  w.wait_ms = 0;
  w.hold_ms = 8'000;
  w.chaos_ms = 25'000;
  w.fault_gap_ms = 6'000;
  w.widespread = 1'000;
  w.flush_all = 1;
}

// A Sentinel group fails over and back, and both leaders wait long for a slow replica (V15).
void draw_early_failbacks(fault_profile& w, chance& c) {
  w.deployments = static_cast<knob_value>(deployment_kind::one_group);
  w.sentinels = 3;
  w.one_name = c.of_1000(200) ? 1 : 0;
  w.gossip_ms = 100;
  w.clients = 3;
  w.users = 1;
  w.wait_ms = -1;
  w.hold_ms = 8'000;
  w.chaos_ms = 30'000;
  w.fault_gap_ms = w.fault_ms = 1'000;
  w.forced_failover = 1;
  w.failbacks = w.in_turn = 1'000;
}

}  // namespace

std::vector<listed_event> listed_events(deployment_kind topology) {
  using enum fault;
  using enum deployment_kind;
  std::vector<listed_event> events{
      {"clients crash or pause", {die, restart_client, pause, suspend, long_pause}},
      {"messages and connections fail",
       {delayed, lost, executed_late, fragment, lose_wakeups, cut, cut_reply, cut_wakeups,
        lose_flows, hung, refuse, fail_lookup, block, part, aimed}},
      {"servers pause, are slow or full, or restart",
       {stop_node, long_stop, slow_node, errors, out_of_memory, crash_node, amnesia, snapshot,
        slow_load, widespread}},
      {"a server is replaced", {replace_server}},
      {"servers are flushed, or evict keys", {flush_all, evict}},
      {"operators follow the runbook", {ttl_limit_change}},
      {"clients' wall clocks are wrong", {wall_ahead, wall_behind}}};
  if (topology != whole_cluster) events.push_back({"the node list changes", {rollout}});
  if (topology == standalone) {
    events.push_back({"durable servers restart", {durable_restart}});
    return events;
  }
  events.push_back(
      {"masters fail over", {failover, split_brain, forced_failover, paused_failover}});
  if (topology != whole_cluster && topology != cluster_as_node) {
    events.push_back(
        {"a failover's leader waits for a replica", {several_leaders, early_failback}});
  }
  if (topology != one_group && topology != three_groups) {
    events.push_back({"slots migrate", {migration, slots_moved, other_shards}});
  }
  return events;
}

bool is_listed(fault f, deployment_kind topology) {
  return std::ranges::any_of(listed_events(topology), [f](const listed_event& event) {
    return std::ranges::count(event.faults, f) > 0;
  });
}

fault_profile draw_covered_world(std::uint64_t seed) {
  chance c(seed ^ 0xc07e'4edU);
  fault_profile w{.covered = 1, .persistent = 1, .restart_guard = 1, .clock_guard = 1};
  draw_covered_users(w, c);
  draw_covered_clocks(w, c);
  w.delay_us = c.of_1000(700) ? 2'000 : 15'000;
  const knob_value kind = c.upto(99);
  if (kind < 10) {
    draw_disowned_leases(w, c);
  } else if (kind < 21) {
    draw_paused_servers(w, c);
  } else if (kind < 25) {
    draw_old_entries(w, c);
  } else if (kind < 33) {
    draw_first_attempts(w, c);
  } else if (kind < 43) {
    draw_stranded_holders(w, c);
  } else if (kind < 47) {
    draw_early_failbacks(w, c);
  } else if (kind < 53) {
    draw_uncorrected_fences(w, c);
  } else if (kind < 56) {
    draw_flushes_before_new_clients(w, c);
  } else {
    draw_covered_topology(w, c);
    draw_covered_network(w, c);
    draw_covered_faults(w, c);
    draw_covered_procedures(w, c);
    if (w.owners != 0 && c.of_1000(500)) w.new_owners = 400;
    draw_covered_losses(w, c);
  }
  if (w.fenced != 0) w.permit_claims = 0;  // A permit has no fence.
  if (w.no_info != 0) w.hand_over = 0;
  return w.fitted_to_topology();
}

std::string_view broken_condition(const fault_profile& p) {
  const fault_profile real_limits;
  if (p.restart_guard == 0 || p.clock_guard == 0) return "the guards are on";
  if (p.attempt_limit_ms != real_limits.attempt_limit_ms ||
      p.witness_window_ms != real_limits.witness_window_ms ||
      p.longest_ttl().count() < shortest_guard_ms ||
      (p.ttl_limit_ms != 0 && (p.ttl_limit_ms < shortest_guard_ms || p.ttl_ms <= p.ttl_limit_ms))) {
    return "the time limits are the library's";
  }
  if (p.clock_ppm >= 5'000 || p.fast_nodes_ppm != 0) return "clocks run at the same rate";
  if (p.clock_spread_ms > clock_agreement_ms || p.clock_forward + p.clock_back != 0) {
    return "the servers' clocks agree, and do not step";
  }
  if (p.durable != 0 && p.amnesia + p.disown + p.failover != 0)
    return "a durable server keeps its files";
  if ((p.flush_all != 0 && !p.notices_flushes()) || (p.evict != 0 && !p.notices_evictions()))
    return "the stamps show each flush and eviction";
  if (p.hand_over != 0 && p.no_info != 0) return "adopt() has INFO";
  if (p.stale_tokens != 0) return "no released token is adopted";
  if (p.fenced != 0 && p.permit_claims != 0) return "every holder is fenced";
  if (p.swap_nodes + p.hasty_rollouts != 0) return "rollouts follow the runbook";
  return {};
}

}  // namespace redlock::sim
