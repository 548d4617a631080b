// The knobs of a profile, how they are drawn, and how they are read and written.

#include "sim/fault_profile.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "sim/chance.h"
#include "sim/covered_worlds.h"
#include "sim/extreme_options.h"

namespace redlock::sim {
namespace {

// Gives a knob the name of its field.
#define REDLOCK_SIM_KNOB(field) \
  knob { #field, &fault_profile::field, fault_profile{}.field }

constexpr std::array all_knobs{
    REDLOCK_SIM_KNOB(covered),
    REDLOCK_SIM_KNOB(nodes),
    REDLOCK_SIM_KNOB(deployments),
    REDLOCK_SIM_KNOB(shards),
    REDLOCK_SIM_KNOB(sentinels),
    REDLOCK_SIM_KNOB(one_name),
    REDLOCK_SIM_KNOB(witness_window_ms),
    REDLOCK_SIM_KNOB(gossip_ms),
    REDLOCK_SIM_KNOB(failover_ms),
    REDLOCK_SIM_KNOB(short_lived),
    REDLOCK_SIM_KNOB(forced_failover),
    REDLOCK_SIM_KNOB(split),
    REDLOCK_SIM_KNOB(migration),
    REDLOCK_SIM_KNOB(stale_name),

    REDLOCK_SIM_KNOB(unanimous),
    REDLOCK_SIM_KNOB(clients),
    REDLOCK_SIM_KNOB(claims),
    REDLOCK_SIM_KNOB(users),
    REDLOCK_SIM_KNOB(ttl_ms),
    REDLOCK_SIM_KNOB(node_timeout_ms),
    REDLOCK_SIM_KNOB(wait_ms),
    REDLOCK_SIM_KNOB(attempts),
    REDLOCK_SIM_KNOB(policy),
    REDLOCK_SIM_KNOB(renews),
    REDLOCK_SIM_KNOB(renew_ms),
    REDLOCK_SIM_KNOB(max_hold_ms),
    REDLOCK_SIM_KNOB(stop_margin_ms),
    REDLOCK_SIM_KNOB(min_validity_ms),
    REDLOCK_SIM_KNOB(hand_over),
    REDLOCK_SIM_KNOB(short_ttl_ms),
    REDLOCK_SIM_KNOB(max_ttl_ms),
    REDLOCK_SIM_KNOB(hold_ms),
    REDLOCK_SIM_KNOB(fair),
    REDLOCK_SIM_KNOB(wakeups),
    REDLOCK_SIM_KNOB(unfair),
    REDLOCK_SIM_KNOB(disagree),
    REDLOCK_SIM_KNOB(lose_wakeups),
    REDLOCK_SIM_KNOB(sick),
    REDLOCK_SIM_KNOB(stale),
    REDLOCK_SIM_KNOB(delay_us),
    REDLOCK_SIM_KNOB(slow),
    REDLOCK_SIM_KNOB(slow_ms),
    REDLOCK_SIM_KNOB(cut),
    REDLOCK_SIM_KNOB(cut_reply),
    REDLOCK_SIM_KNOB(after_cut),
    REDLOCK_SIM_KNOB(late_ms),
    REDLOCK_SIM_KNOB(fresh),
    REDLOCK_SIM_KNOB(chaos_ms),
    REDLOCK_SIM_KNOB(fault_gap_ms),
    REDLOCK_SIM_KNOB(fault_ms),
    REDLOCK_SIM_KNOB(block),
    REDLOCK_SIM_KNOB(part),
    REDLOCK_SIM_KNOB(stop_node),
    REDLOCK_SIM_KNOB(slow_node),
    REDLOCK_SIM_KNOB(refuse),
    REDLOCK_SIM_KNOB(fail_lookup),
    REDLOCK_SIM_KNOB(lose_flows),
    REDLOCK_SIM_KNOB(crash_node),
    REDLOCK_SIM_KNOB(flush_scripts),
    REDLOCK_SIM_KNOB(out_of_memory),
    REDLOCK_SIM_KNOB(errors),
    REDLOCK_SIM_KNOB(replica),
    REDLOCK_SIM_KNOB(deny),
    REDLOCK_SIM_KNOB(stranger),
    REDLOCK_SIM_KNOB(stuck_key),
    REDLOCK_SIM_KNOB(clock_back),
    REDLOCK_SIM_KNOB(suspend),
    REDLOCK_SIM_KNOB(cut_wakeups),
    REDLOCK_SIM_KNOB(lose_queue),
    REDLOCK_SIM_KNOB(pause),
    REDLOCK_SIM_KNOB(pause_ms),
    REDLOCK_SIM_KNOB(die),
    REDLOCK_SIM_KNOB(restart_guard),
    REDLOCK_SIM_KNOB(clock_guard),
    REDLOCK_SIM_KNOB(durable),
    REDLOCK_SIM_KNOB(no_info),
    REDLOCK_SIM_KNOB(young),
    REDLOCK_SIM_KNOB(twins),
    REDLOCK_SIM_KNOB(fenced),
    REDLOCK_SIM_KNOB(sets),
    REDLOCK_SIM_KNOB(cancels),
    REDLOCK_SIM_KNOB(spread_us),
    REDLOCK_SIM_KNOB(odd_options),
    REDLOCK_SIM_KNOB(persistent),
    REDLOCK_SIM_KNOB(rollouts),
    REDLOCK_SIM_KNOB(zone_us),
    REDLOCK_SIM_KNOB(far_us),
    REDLOCK_SIM_KNOB(contended),
    REDLOCK_SIM_KNOB(fragment),
    REDLOCK_SIM_KNOB(deny_queues),
    REDLOCK_SIM_KNOB(restart_client),
    REDLOCK_SIM_KNOB(swap_nodes),
    REDLOCK_SIM_KNOB(readers),
    REDLOCK_SIM_KNOB(owners),
    REDLOCK_SIM_KNOB(new_owners),
    REDLOCK_SIM_KNOB(permits),
    REDLOCK_SIM_KNOB(permit_claims),
    REDLOCK_SIM_KNOB(wrong_walls),
    REDLOCK_SIM_KNOB(clock_ppm),
    REDLOCK_SIM_KNOB(amnesia),
    REDLOCK_SIM_KNOB(failover),
    REDLOCK_SIM_KNOB(flush_all),
    REDLOCK_SIM_KNOB(evict),
    REDLOCK_SIM_KNOB(lose_key),
    REDLOCK_SIM_KNOB(overwrite),
    REDLOCK_SIM_KNOB(clock_forward),
    REDLOCK_SIM_KNOB(fast_nodes_ppm),
    REDLOCK_SIM_KNOB(strict),
    REDLOCK_SIM_KNOB(any_scheduler),
    REDLOCK_SIM_KNOB(no_exact_checks),
    REDLOCK_SIM_KNOB(holders_only),
    REDLOCK_SIM_KNOB(promise_only),
    REDLOCK_SIM_KNOB(only_check),
    REDLOCK_SIM_KNOB(blind_release),
    REDLOCK_SIM_KNOB(idle_release),
    REDLOCK_SIM_KNOB(any_own_attempt),
    REDLOCK_SIM_KNOB(any_takeover),
    REDLOCK_SIM_KNOB(shortening),
    REDLOCK_SIM_KNOB(blind_reading),
    REDLOCK_SIM_KNOB(counts_permits),
    REDLOCK_SIM_KNOB(idle_writes),
    REDLOCK_SIM_KNOB(lengthening),
    REDLOCK_SIM_KNOB(stuck_counter),
    REDLOCK_SIM_KNOB(broken_client),
    REDLOCK_SIM_KNOB(attempt_limit_ms),
    REDLOCK_SIM_KNOB(watchers),
    REDLOCK_SIM_KNOB(window),
    REDLOCK_SIM_KNOB(burst),
    REDLOCK_SIM_KNOB(batch_items),
    REDLOCK_SIM_KNOB(unindexed),
    REDLOCK_SIM_KNOB(stale_tokens),
    REDLOCK_SIM_KNOB(aimed),
    REDLOCK_SIM_KNOB(snapshots),
    REDLOCK_SIM_KNOB(erase_promotion),
    REDLOCK_SIM_KNOB(extremes),
    REDLOCK_SIM_KNOB(short_waits),
    REDLOCK_SIM_KNOB(suspicion_ms),
    REDLOCK_SIM_KNOB(script_us),
    REDLOCK_SIM_KNOB(ttl_limit_ms),
    REDLOCK_SIM_KNOB(keeps_lost),
    REDLOCK_SIM_KNOB(paused_failover),
    REDLOCK_SIM_KNOB(replace_server),
    REDLOCK_SIM_KNOB(crash_client),
    REDLOCK_SIM_KNOB(widespread),
    REDLOCK_SIM_KNOB(slow_loads),
    REDLOCK_SIM_KNOB(wall_error_ms),
    REDLOCK_SIM_KNOB(clock_spread_ms),
    REDLOCK_SIM_KNOB(hasty_rollouts),
    REDLOCK_SIM_KNOB(down_ms),
    REDLOCK_SIM_KNOB(in_turn),
    REDLOCK_SIM_KNOB(disown),
    REDLOCK_SIM_KNOB(aimed_splits),
    REDLOCK_SIM_KNOB(failbacks),
    REDLOCK_SIM_KNOB(uncorrected),
    REDLOCK_SIM_KNOB(paused_starts),
    REDLOCK_SIM_KNOB(time_limits),
};

#undef REDLOCK_SIM_KNOB

static_assert(sizeof(fault_profile) == all_knobs.size() * sizeof(knob_value),
              "a field without a knob");

// The knobs that can disturb the order of a queue, or make a node's reply late.
constexpr std::array faults{&fault_profile::hand_over,     &fault_profile::unfair,
                            &fault_profile::disagree,      &fault_profile::lose_wakeups,
                            &fault_profile::slow,          &fault_profile::cut,
                            &fault_profile::cut_reply,     &fault_profile::after_cut,
                            &fault_profile::fresh,         &fault_profile::fault_gap_ms,
                            &fault_profile::pause,         &fault_profile::die,
                            &fault_profile::restart_guard, &fault_profile::clock_guard,
                            &fault_profile::durable,       &fault_profile::no_info,
                            &fault_profile::young,         &fault_profile::max_ttl_ms,
                            &fault_profile::short_ttl_ms,  &fault_profile::min_validity_ms,
                            &fault_profile::twins,         &fault_profile::sets,
                            &fault_profile::odd_options,   &fault_profile::rollouts,
                            &fault_profile::zone_us,       &fault_profile::fragment,
                            &fault_profile::burst,         &fault_profile::window,
                            &fault_profile::extremes,      &fault_profile::script_us,
                            &fault_profile::aimed};

void draw_users(fault_profile& w, chance& c) {
  w.nodes = c.of_1000(100) ? c.between(6, 7) : c.between(1, 5);
  w.unanimous = c.of_1000(100) ? 1 : 0;
  w.clients = c.between(1, 4);
  w.claims = c.between(1, 3);
  w.ttl_ms = c.between(100, 400);
  w.node_timeout_ms = c.of_1000(500) ? 20 : 40;
  w.wait_ms = c.of_1000(200) ? -1 : c.of_1000(250) ? 0 : c.between(1, 500);
  w.attempts = c.of_1000(100) ? c.between(1, 3) : 0;
  w.policy = c.upto(4);
  if (c.of_1000(300)) w.cancels = 60;
  if (c.of_1000(300)) w.spread_us = 500;
  if (c.of_1000(100)) w.odd_options = 400;
  if (c.of_1000(250)) w.sets = c.between(200, 900);
  w.renews = c.of_1000(700) ? 1 : 0;
  w.max_hold_ms = c.of_1000(200) ? w.ttl_ms * 3 : 0;
  w.stop_margin_ms = c.of_1000(300) ? w.ttl_ms / 5 : 0;
  w.min_validity_ms = c.of_1000(200) ? w.ttl_ms * 81 / 100 : 1;
  if (w.renews == 0 && c.of_1000(100)) w.stop_margin_ms = w.ttl_ms * 81 / 100;
  w.hand_over = c.of_1000(300) ? 300 : 0;
  w.hold_ms = c.of_1000(500) ? 300 : 30;
}

void draw_network(fault_profile& w, chance& c) {
  w.delay_us = c.of_1000(500) ? 3'000 : 15'000;
  if (c.of_1000(300)) {
    w.slow = c.between(1, 100);
    w.slow_ms = c.between(10, 300);
  }
  if (c.of_1000(600)) w.cut = c.between(1, 60);
  if (c.of_1000(400)) w.cut_reply = c.between(1, 60);
  w.after_cut = c.of_1000(200) ? 0 : 500;
  w.late_ms = c.of_1000(500) ? w.node_timeout_ms - w.delay_us / 1000 - 1 : w.ttl_ms * 2;
  if (c.of_1000(200)) w.fragment = 100;
  w.fresh = c.of_1000(500) ? 300 : 0;
}

void draw_faults(fault_profile& w, chance& c) {
  const auto maybe = [&](knob_value fault_profile::*field, int of_1000) {
    if (c.of_1000(of_1000)) w.*field = c.between(1, 10);
  };
  w.chaos_ms = c.between(200, 1'000);
  w.fault_gap_ms = c.between(20, 200);
  w.fault_ms = c.of_1000(500) ? c.between(10, 100) : c.between(100, 1'500);
  for (const auto field :
       {&fault_profile::block, &fault_profile::part, &fault_profile::stop_node,
        &fault_profile::slow_node, &fault_profile::crash_node, &fault_profile::flush_scripts,
        &fault_profile::out_of_memory, &fault_profile::errors, &fault_profile::replica,
        &fault_profile::deny, &fault_profile::stranger, &fault_profile::stuck_key,
        &fault_profile::suspend, &fault_profile::deny_queues, &fault_profile::restart_client}) {
    maybe(field, 150);
  }
  maybe(&fault_profile::clock_back, 100);
  if (c.of_1000(300)) w.die = 3;
  if (c.of_1000(400)) {
    w.pause = 10;
    w.pause_ms = w.ttl_ms * 2;
  }
  w.clock_ppm = c.of_1000(800) ? 4'000 : 0;
  if (!c.of_1000(150)) return;
  for (const auto field : {&fault_profile::amnesia, &fault_profile::flush_all,
                           &fault_profile::lose_key, &fault_profile::overwrite}) {
    maybe(field, 400);
  }
  maybe(&fault_profile::clock_forward, 100);
}

// Adds faults that silence existing connections, or prevent new ones (D5).
void draw_connection_faults(fault_profile& w, chance& c) {
  if (w.fault_gap_ms == 0 || w.cut + w.stop_node + w.block + w.split == 0) return;
  for (knob_value* const weight : {&w.refuse, &w.fail_lookup, &w.lose_flows}) {
    if (c.of_1000(200)) *weight = c.between(1, 10);
  }
}

// Turns guards on in half of the worlds. Half of these guarded worlds may also get restarts and
// clock steps, which are far enough apart for a guard to end in between.
void draw_guards(fault_profile& w, chance& c) {
  if (c.of_1000(500)) return;
  w.restart_guard = c.of_1000(800) ? 1 : 0;
  w.clock_guard = c.of_1000(800) ? 1 : 0;
  w.durable = c.of_1000(150) ? 1 : 0;
  w.no_info = c.of_1000(200) ? 500 : 0;
  w.young = c.of_1000(200) ? 300 : 0;
  w.max_ttl_ms = c.of_1000(300) ? w.ttl_ms * 3 / 2 : 0;
  if (c.of_1000(500)) return;
  if (c.of_1000(600)) w.ttl_ms = c.between(400, 4'000);
  if (w.ttl_ms > 2'000 && c.of_1000(500)) w.short_ttl_ms = c.between(1'000, w.ttl_ms / 2);
  w.max_hold_ms = w.max_hold_ms != 0 ? w.ttl_ms * 3 : 0;
  w.stop_margin_ms = 0;
  w.min_validity_ms = 1;
  w.claims = c.between(2, 6);
  if (w.wait_ms > 0) w.wait_ms = c.between(1'000, 8'000);
  if (c.of_1000(400)) w.hold_ms = w.ttl_ms / 2;
  w.chaos_ms = c.between(1'000, 8'000);
  w.fault_gap_ms = c.between(100, 1'500);
  if (w.restart_guard != 0 && c.of_1000(600)) {
    (c.of_1000(600) && w.durable == 0 ? w.amnesia : w.failover) = c.between(5, 15);
    if (w.durable != 0) w.crash_node = 0;
  }
  if (w.clock_guard != 0 && c.of_1000(600)) {
    w.clock_forward = c.between(5, 15);
    w.clock_back = 0;
  }
}

// Turns fairness on in half of the worlds, often with more clients. A few of these fair worlds get
// no faults, so their waiters must be served in order.
void draw_queue(fault_profile& w, chance& c) {
  if (c.of_1000(500)) return;
  w.fair = 1;
  w.wakeups = c.of_1000(850) ? 1 : 0;
  if (c.of_1000(600)) w.clients = c.between(2, 7);
  if (c.of_1000(400) && w.wait_ms != 0) w.wait_ms = -1;
  if (c.of_1000(150)) {
    const fault_profile calm;
    for (const knob& k : all_knobs) {
      if (fault_profile::is_fault(k)) w.*k.field = calm.*k.field;
    }
    w.delay_us = w.node_timeout_ms * 1'000 / 5;
    return;
  }
  w.unfair = c.of_1000(250) ? 400 : 0;
  w.disagree = c.of_1000(200) ? 500 : 0;
  if (c.of_1000(400)) w.lose_wakeups = c.between(10, 600);
  if (c.of_1000(400)) w.cut_wakeups = c.between(1, 20);
  if (c.of_1000(200)) w.lose_queue = c.between(1, 10);
  if (c.of_1000(300)) w.sick = c.between(100, 600);
  if (c.of_1000(300)) w.stale = 1;
}

// Owners and readers hold fenced locks briefly. Some refills arrive so late that the lock has had
// several holders meanwhile. Such a refill must not make a later holder repeat a fence (E4).
void draw_late_refills(fault_profile& w, chance& c) {
  w = {.nodes = 3, .clients = 2, .claims = 20, .ttl_ms = 400, .wait_ms = -1, .hold_ms = 10};
  w.cancels = 30;
  w.delay_us = 3'000;
  w.cut = c.between(30, 80);
  w.after_cut = 1000;
  w.late_ms = c.between(50, 200);
  w.chaos_ms = 2'000;
  w.fenced = 1;
  w.owners = 1000;
  w.readers = c.of_1000(500) ? 300 : 0;
}

// Draws a world for contention_checker: steady demand for one or two kinds of lock, and no faults.
void draw_contention(fault_profile& w, chance& c) {
  w = {.nodes = c.of_1000(700) ? 3 : 5,
       .clients = c.between(2, 4),
       .ttl_ms = 10'000,
       .node_timeout_ms = 150,
       .wait_ms = -1};
  w.users = c.of_1000(200) ? 12 : c.between(1, 3);
  w.claims = 12 + w.users;
  w.hold_ms = c.between(3, 15);
  w.cancels = 0;
  w.spread_us = 10'000;
  w.fair = w.wakeups = w.contended = 1;
  w.delay_us = 300;
  w.far_us = c.of_1000(700) ? c.between(1'000, 12'000) : 0;
  w.fenced = c.of_1000(200) ? 1 : 0;
  w.permits = c.between(1, 3);
  switch (c.between(0, 6)) {
    case 0:
      break;
    case 1:
      w.owners = 1000;
      break;
    case 2:
      w.readers = 600;
      break;
    case 3:
      w.readers = w.owners = 600;
      break;
    case 4:
      w.permit_claims = 1000;
      break;
    case 5:
      w.permit_claims = 700, w.readers = 500;
      break;
    default:
      w.sets = 1000;
  }
  w.zone_us = c.of_1000(250) ? c.between(500, 3'000) : 0;
}

// Clients restart often, and meet nodes that were promoted from replicas.
void draw_failovers(fault_profile& w, chance& c) {
  w = {.nodes = 3, .clients = 3, .claims = 10, .ttl_ms = c.between(300, 1'000), .wait_ms = 500};
  w.delay_us = 3'000;
  w.chaos_ms = 3'000;
  w.fault_gap_ms = w.fault_ms = 200;
  w.restart_guard = 1;
  w.failover = 1;
  w.restart_client = 2;
  if (c.of_1000(500)) {
    // Denying the queues also denies the promotion record, so that only INFO shows the promotion.
    if (c.of_1000(500)) w.deny_queues = 4;
    return;
  }
  // Promotions vanish from INFO while leases on a bare quorum are still held. Only the promotion
  // record then tells a new client to guard the node (D7).
  w.erase_promotion = 1'000;
  w.ttl_ms = 2'000;
  w.hold_ms = 1'500;
  w.wait_ms = 100;
  w.renews = 1;
  w.aimed = 200;
  w.chaos_ms = 6'000;
  w.fault_gap_ms = 100;
  w.fault_ms = 50;
  w.restart_client = 4;
}

// A node forgets its vote for a rival's slow attempt, while a lease has only a bare quorum. The
// node must not count for both the attempt and the lease (G8, N9).
void draw_forgotten_votes(fault_profile& w, chance& c) {
  w = {.nodes = 3, .clients = 2, .claims = 4, .ttl_ms = 1'000, .wait_ms = -1, .renews = 1};
  w.node_timeout_ms = w.ttl_ms / 2;
  w.attempt_limit_ms = c.between(20, 200);
  w.hold_ms = 2'000;
  w.cancels = 30;
  w.delay_us = 1'000;
  w.chaos_ms = 6'000;
  w.restart_guard = 1;
  (c.of_1000(700) ? w.amnesia : w.failover) = 1;
  w.no_info = c.of_1000(300) ? 500 : 0;
  w.aimed = 100;
}

// A token is released while one node is down, and another node then restores an old copy of the
// token's key. No client may succeed in adopting that token (T3).
void draw_returning_tokens(fault_profile& w, chance& c) {
  w = {.nodes = 3, .clients = 3, .claims = 15, .ttl_ms = 3'000, .wait_ms = 50, .hold_ms = 60};
  w.stale_tokens = w.snapshots = 1'000;
  w.hand_over = 900;
  w.delay_us = 1'000;
  w.chaos_ms = 2'000;
  w.fault_gap_ms = 40;
  w.fault_ms = 150;
  w.block = 8;
  w.restart_guard = 1;
  w.failover = 1;
  w.fair = c.of_1000(300) ? 1 : 0;
}

// Connections break often. Each manager has waiters for several kinds of lock, and needs several
// iterations of its event loop to tell all of them of a break.
void draw_broken_leads(fault_profile& w, chance& c) {
  w = {.nodes = 3, .clients = 2, .claims = 12, .users = 6, .ttl_ms = 400, .wait_ms = -1};
  w.fair = w.watchers = 1;
  w.pause = 100;  // Frequent pauses make a waiter's poll fall due between two of those iterations.
  w.pause_ms = 30;
  w.chaos_ms = 1'500;
  w.sets = w.readers = w.permit_claims = 300;
  w.cancels = 30;
  w.hold_ms = 30;
  w.delay_us = 3'000;
  w.cut = c.between(10, 40);
}

// Clients start far more acquires at once than fit into the send windows, and may be paused.
void draw_burst(fault_profile& w, chance& c) {
  w = {.nodes = c.between(1, 5), .clients = c.between(1, 2), .ttl_ms = 3'000, .renews = 1};
  w.burst = 1;
  w.users = w.claims = c.between(20, 40);
  w.window = c.between(1, 6);
  w.watchers = c.of_1000(500) ? c.between(1, 8) : 1'000;
  w.wait_ms = c.of_1000(400) ? 0 : c.of_1000(500) ? c.between(1, 5) : 300;
  w.hold_ms = 30;
  w.cancels = 30;
  w.spread_us = 100;
  w.delay_us = 2'000;
  w.fair = w.wakeups = c.of_1000(500) ? 1 : 0;
  w.readers = c.of_1000(700) ? c.between(500, 1000) : 0;
  w.owners = c.of_1000(400) ? 500 : 0;
  w.fenced = c.of_1000(300) ? 1 : 0;
  w.permits = c.between(2, 16);
  w.permit_claims = c.of_1000(300) ? 900 : 0;
  // This timeout is too short for the whole burst, but long enough for one round trip. So attempts
  // succeed only if they wait in the admission queue before their timeout begins (A1).
  if (w.fenced + w.permit_claims == 0) w.node_timeout_ms = 14;
  if (c.of_1000(500)) return;
  w.pause = 2;
  w.pause_ms = 100;
}

// Hundreds of waiters for one lock, on servers of limited capacity.
void draw_crowd(fault_profile& w, chance& c) {
  w = {.nodes = 3, .clients = c.between(20, 40), .ttl_ms = 30'000, .node_timeout_ms = 1'000};
  w.users = w.claims = 4;
  w.wait_ms = -1;
  w.policy = static_cast<knob_value>(retry_policy::hybrid);
  w.hold_ms = 2;
  w.cancels = 0;
  w.fair = w.wakeups = 1;
  w.delay_us = 300;
  w.script_us = c.between(100, 2'000);
  w.permits = c.between(2, 5);
  const knob_value kind = c.upto(5);
  if (kind >= 3) w.permit_claims = 1000;
  if (kind == 2) w.readers = 500;
  if (kind == 1) w.owners = 500;
}

// The client pauses very often, so that one iteration of its event loop handles calls, replies and
// timeouts together.
void draw_busy_client(fault_profile& w, chance& c) {
  w = {.claims = 30, .ttl_ms = 1'500, .wait_ms = -1};
  w.pause = 1000;
  w.cancels = 0;
  if (c.of_1000(500)) {  // In this variant, the replies to renewals arrive at about their timeout.
    w.pause_ms = 10;
    w.max_ttl_ms = 5'000;
    w.delay_us = 20'000;
    w.chaos_ms = 6'000;
    return;
  }
  w.pause_ms = 3;
  w.clients = 2;
  w.users = w.claims = 40;
  w.owners = 1000;
  w.short_waits = 600;
  w.fair = w.wakeups = 1;
  w.hold_ms = 1'000;
  w.delay_us = 2'000;
  w.chaos_ms = 100;
}

// Draws options from their whole ranges. The clocks are exact, since the drift factor may be 0.
void draw_extreme_world(fault_profile& w, chance& c) {
  constexpr knob_value year_ms = knob_value{365} * 24 * 3'600'000;
  w = {.nodes = c.of_1000(50) ? 31 : c.between(1, 5), .clients = 2, .claims = 4, .users = 2};
  w.extremes = 200;
  w.ttl_ms = anywhere(c, 7, year_ms);
  w.max_ttl_ms = anywhere(c, w.ttl_ms, year_ms);
  w.wait_ms = 200;
  w.hold_ms = 40;
  w.policy = c.upto(4);
  w.permits = anywhere(c, 1, 63) + c.upto(1);
  w.delay_us = c.of_1000(500) ? 200 : 3'000;
  for (knob_value* const flag : {&w.renews, &w.fair, &w.wakeups, &w.fenced}) *flag = c.upto(1);
  for (knob_value* const share : {&w.sets, &w.readers, &w.owners, &w.permit_claims, &w.hand_over}) {
    if (c.of_1000(300)) *share = 500;
  }
  w.fault_gap_ms = w.fault_ms = 150;
  w.stop_node = w.crash_node = w.out_of_memory = c.upto(1);
}

// Adds long node timeouts and faults in the middle of a round. Also lowers the library's internal
// limits, so that a small world reaches them.
void draw_limits(fault_profile& w, chance& c) {
  if (c.of_1000(500)) w.watchers = c.between(1, 2);
  if (c.of_1000(300)) w.batch_items = c.between(2, 3);
  if (w.readers + w.owners > 0 && c.of_1000(400)) w.unindexed = c.between(1, 2);
  if (w.is_orderly()) return;
  if (c.of_1000(300)) w.window = c.between(1, 4);
  const knob_value shortest_ttl = w.short_ttl_ms != 0 ? w.short_ttl_ms : w.ttl_ms;
  if (c.of_1000(250)) w.node_timeout_ms = c.between(w.node_timeout_ms, shortest_ttl / 2);
  if (c.of_1000(600)) {
    w.attempt_limit_ms = c.between(3 * w.delay_max() / ms + 1, w.node_timeout_ms);
  }
  if (c.of_1000(200)) w.aimed = c.between(10, 100);
  // The promise does not cover an adoption on unverified nodes that restart with older keys (T3).
  // So a world with both adoptions and unverified nodes gets no snapshots.
  if (w.no_info == 0 || w.hand_over == 0) w.snapshots = c.of_1000(500) ? 700 : 0;
}

// May put the servers in zones a few milliseconds apart, or in regions up to 150 ms apart. May also
// add changes of the node list.
void draw_deployment(fault_profile& w, chance& c) {
  if (c.of_1000(250)) {
    w.zone_us = c.between(500, 3'000);
    w.delay_us = 300;
  } else if (c.of_1000(150) && w.ttl_ms <= 400) {
    w.zone_us = c.between(10'000, 150'000);
    w.node_timeout_ms = w.delay_max() * c.between(2, 6) / ms + 1;
    for (knob_value* const time :
         {&w.ttl_ms, &w.max_ttl_ms, &w.max_hold_ms, &w.stop_margin_ms, &w.wait_ms, &w.hold_ms,
          &w.chaos_ms, &w.fault_gap_ms, &w.late_ms}) {
      if (*time > 0) *time *= 1 + w.zone_us / 10'000;
    }
  }
  if (w.twins + w.clock_forward == 0 && w.within_promise() && c.of_1000(150)) {
    w.rollouts = c.between(1, 4);
    w.claims += 2 * w.rollouts;
  }
}

// Long leases and steady demand on both sides of partitions that outlast the guards (V4 to V7).
void draw_split_brains(fault_profile& w, chance& c) {
  w = {.clients = c.between(2, 3), .users = c.between(1, 2), .ttl_ms = c.between(220, 400)};
  w.persistent = w.fenced = w.restart_guard = w.clock_guard = 1;
  w.fair = w.wakeups = c.of_1000(700) ? 1 : 0;
  w.renews = c.of_1000(800) ? 1 : 0;
  w.policy = static_cast<knob_value>(retry_policy::hybrid);
  w.witness_window_ms = c.between(250, 500);
  w.attempt_limit_ms = c.between(50, 150);
  w.node_timeout_ms = c.of_1000(500) ? 40 : 100;
  w.wait_ms = 1'000;
  w.hold_ms = w.renews != 0 && c.of_1000(500) ? 1'000 : 200;
  w.cancels = 60;
  w.permits = 2;
  if (c.of_1000(200)) w.window = 4;
  for (knob_value* const share : {&w.sets, &w.readers, &w.owners, &w.permit_claims, &w.hand_over}) {
    if (c.of_1000(250)) *share = 500;
  }
  w.delay_us = c.of_1000(500) ? 1'000 : 8'000;
  w.clock_ppm = c.upto(4'000);
  if (c.of_1000(300)) w.slow = c.between(1, 10), w.slow_ms = c.between(50, 1'000);
  if (c.of_1000(200)) w.cut = 2, w.after_cut = 500, w.late_ms = 1'000;
  if (c.of_1000(300)) w.pause = 2, w.pause_ms = c.between(50, 1'200);
  w.chaos_ms = w.fault_ms = 2'500;
  w.fault_gap_ms = c.of_1000(500) ? 800 : 300;
  w.split = 10;
  for (knob_value* const weight : {&w.failover, &w.migration, &w.amnesia, &w.flush_all}) {
    if (c.of_1000(400)) *weight = c.between(2, 20);
  }
  if (c.of_1000(200)) w.clock_forward = 1;
}

// Adds changes of the master to the faults of a standalone world.
void draw_master_changes(fault_profile& w, chance& c) {
  if (w.fault_gap_ms + w.aimed == 0 || w.extremes != 0) return;
  if (c.of_1000(400)) {
    for (knob_value* const weight : {&w.split, &w.failover, &w.migration, &w.flush_all}) {
      if (c.of_1000(500)) *weight = c.between(1, 10);
    }
  }
  if (w.split + w.failover + w.migration > 0) {
    // If masters change, exclusion is promised only with the restart guard, and only if no keys are
    // lost in other ways.
    w.restart_guard = 1;
    w.lose_key = w.overwrite = 0;
  }
  if (w.restart_guard == 0 && c.of_1000(700)) return;
  w.witness_window_ms = c.between(250, 600) + w.chaos_ms / 8 + 8 * w.delay_max() / ms;
}

// Draws a topology with Sentinel or Cluster. A cluster takes the longest to simulate, because each
// client watches the markers of all 32 lanes.
void draw_topology(fault_profile& w, chance& c) {
  using enum deployment_kind;
  constexpr std::array kinds{one_group,       one_group,     one_group,     three_groups,
                             three_groups,    whole_cluster, whole_cluster, whole_cluster,
                             cluster_as_node, mixed};
  w.deployments =
      static_cast<knob_value>(kinds.at(static_cast<std::size_t>(c.upto(kinds.size() - 1))));
  w.shards = c.of_1000(700) ? c.between(2, 3) : c.between(4, 5);
  w.sentinels = c.of_1000(600) ? 3 : c.between(1, 5);
  w.twins = !w.is_orderly() && w.sentinels > 1 && c.of_1000(200) ? 1 : 0;
  w.one_name = c.of_1000(300) ? 1 : 0;
  w.gossip_ms = c.of_1000(500) ? 20 : 400;
  if (w.changes_masters() && c.of_1000(500)) w.failover_ms = w.fault_ms;
  if (w.persistent != 0 && c.of_1000(300)) w.short_lived = 1;
}

// Draws one Sentinel group whose failovers overlap, and last longer than the guards. Some clients
// are so short-lived that they poll the Sentinels only once (V15).
void draw_slow_failovers(fault_profile& w, chance& c) {
  w.deployments = static_cast<knob_value>(deployment_kind::one_group);
  w.sentinels = c.of_1000(800) ? 3 : 5;
  w.gossip_ms = 20;
  w.clients = 3;
  w.users = 1;
  w.short_lived = c.between(1, 2);
  w.chaos_ms = w.fault_ms = w.failover_ms = 5'000;
  w.fault_gap_ms = 1'000;
  w.forced_failover = 40;
}

}  // namespace

fault_profile fault_profile::drawn(std::uint64_t seed) {
  fault_profile w = seed % 4 == 0   ? draw_covered_world(seed)
                    : seed % 3 == 0 ? drawn_with_owners(seed)
                                    : drawn_standalone(seed);
  // The worlds that judge the order of a queue, or the grants of a burst, need every acquire.
  const bool may_give_up = w.contended + w.burst == 0 && !w.is_orderly();
  if (may_give_up && chance(seed + 1).of_1000(200)) w.time_limits = 400;
  // A world with flushes may have evictions in their place, or as well.
  if (chance c(seed + 2); !w.is_covered() && w.flush_all > 0 && c.of_1000(600)) {
    w.evict = w.flush_all;
    if (c.of_1000(500)) w.flush_all = 0;
  }
  return w;
}

fault_profile fault_profile::drawn_standalone(std::uint64_t seed) {
  chance c(seed);
  fault_profile w;
  draw_users(w, c);
  draw_network(w, c);
  draw_faults(w, c);
  draw_guards(w, c);
  if (c.of_1000(400)) {
    w.users = c.between(2, 3);
    w.claims += 2;
  }
  draw_queue(w, c);
  // List one server twice only if the other nodes are a quorum, and INFO reveals the duplicate.
  if (w.nodes >= 3 && w.unanimous == 0 && w.no_info == 0 && c.of_1000(200)) w.twins = 1;
  if (c.of_1000(300)) {
    w.fenced = 1;
    w.wrong_walls = c.of_1000(500) ? 500 : 0;
  }
  if (c.of_1000(400)) {
    w.readers = c.of_1000(700) ? c.between(300, 900) : 0;
    w.owners = c.of_1000(500) ? c.between(100, 600) : 0;
  }
  if (c.of_1000(300)) {
    w.permits = c.between(1, 4);
    w.permit_claims = c.between(300, 1000);
  }
  if (c.of_1000(50)) draw_late_refills(w, c);
  if (c.of_1000(20)) draw_failovers(w, c);
  if (!w.is_orderly()) draw_deployment(w, c);
  draw_limits(w, c);
  if (c.of_1000(20)) draw_forgotten_votes(w, c);
  if (c.of_1000(20)) draw_returning_tokens(w, c);
  if (c.of_1000(40)) draw_contention(w, c);
  if (c.of_1000(10)) draw_broken_leads(w, c);
  if (c.of_1000(30)) draw_burst(w, c);
  // This draw is unused. Removing it would change the world of each seed, and tests depend on those
  // worlds.
  c.next();
  if (w.contended + w.burst == 0 && !w.is_orderly()) {
    if (c.of_1000(400)) w.suspicion_ms = std::max<knob_value>(w.node_timeout_ms / 10, 5);
    if (c.of_1000(200)) w.short_waits = 400;
  }
  if (c.of_1000(20)) draw_busy_client(w, c);
  if (c.of_1000(50)) draw_extreme_world(w, c);
  if (c.of_1000(2)) draw_crowd(w, c);
  draw_connection_faults(w, c);
  return w;
}

fault_profile fault_profile::drawn_with_owners(std::uint64_t seed) {
  chance c(~seed);
  fault_profile w = drawn_standalone(seed);
  c.of_1000(280) ? draw_split_brains(w, c) : draw_master_changes(w, c);
  w.persistent != 0 && c.of_1000(280) ? draw_slow_failovers(w, c) : draw_topology(w, c);
  if (w.persistent != 0 && c.of_1000(300)) w.stale_name = c.between(5, 30);
  return w.fitted_to_topology();
}

fault_profile fault_profile::fitted_to_topology() const noexcept {
  using enum deployment_kind;
  fault_profile w = *this;
  if (is_standalone()) return w;
  w.nodes = deployment() == one_group || deployment() == cluster_as_node ? 1 : 3;
  // A cluster with three votes must be the only entry of the node list, so the list cannot change.
  if (deployment() == whole_cluster) w.rollouts = 0;
  w.durable = 0;                  // The library refuses durable=1 for a Sentinel group or cluster.
  w.no_info = w.deny_queues = 0;  // Sentinel and Cluster need these permissions.
  // The knob `disagree` alters run IDs, but markers work only if all clients see the same run IDs.
  w.disagree = 0;
  // Sentinel and Cluster use markers, and so have no promotion records (D7).
  w.erase_promotion = 0;
  return w;
}

bool fault_profile::cleans_up() const noexcept {
  const bool in_time = slow == 0 && sick == 0 && block == 0 && part == 0 && stop_node == 0 &&
                       slow_node == 0 && lose_flows == 0;
  const bool late_in_time = after_cut == 0 || delay_max() / ms + late_ms < node_timeout_ms;
  const bool clocks_agree = clock_back == 0 && clock_forward == 0;
  return keys_stand() && holders_only == 0 && clocks_agree && in_time && late_in_time;
}

bool fault_profile::is_fault(const knob& k) noexcept {
  return std::ranges::find(faults, k.field) != faults.end();
}

bool fault_profile::is_orderly() const noexcept {
  const auto none = [this](knob_value fault_profile::*f) { return this->*f == fault_profile{}.*f; };
  return fair != 0 && wakeups != 0 && any_takeover == 0 && is_quick() &&
         std::ranges::all_of(faults, none);
}

std::span<const knob> knobs() noexcept { return all_knobs; }

std::string describe(const fault_profile& c) {
  std::string text;
  for (const knob& k : all_knobs) {
    if (c.*k.field == k.calm) continue;
    if (!text.empty()) text += ' ';
    text += std::string(k.name) + '=' + std::to_string(c.*k.field);
  }
  return text;
}

bool set_knob(fault_profile& c, std::string_view assignment) {
  for (const knob& k : all_knobs) {
    if (!assignment.starts_with(k.name)) continue;
    const std::string_view rest = assignment.substr(k.name.size());
    if (!rest.starts_with('=')) continue;
    knob_value value = 0;
    const auto [end, error] = std::from_chars(rest.data() + 1, rest.data() + rest.size(), value);
    if (error != std::errc{} || end != rest.data() + rest.size()) return false;
    c.*k.field = value;
    return true;
  }
  return false;
}

}  // namespace redlock::sim
