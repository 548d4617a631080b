// fault_profile: what kind of world it is. Which faults exist in it, and how strong they are, is
// itself drawn from the seed, so that worlds differ in kind: a fault hides less where others are
// absent.
//
// Every field is a knob: an integer that has a name, and a value at which it does nothing. That is
// enough to print a world, to take one from the command line, and to shrink one.

#ifndef REDLOCK_TESTS_SIM_FAULT_PROFILE_H
#define REDLOCK_TESTS_SIM_FAULT_PROFILE_H

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/lock_operation.h"
#include "sim/checks.h"
#include "sim/skewed_clock.h"

namespace redlock::sim {

using knob_value = std::int64_t;
struct knob;

// The values of the knob `deployments`. `mixed` is a cluster with one vote and two Sentinel groups.
enum class deployment_kind : std::uint8_t {
  standalone,
  one_group,
  cluster_as_node,
  whole_cluster,
  mixed,
  three_groups
};

struct fault_profile {
  knob_value covered = 0;  // it has only the faults that the promise lists (covered_worlds.h)

  // What there is, and what is asked for.
  knob_value nodes = 1;
  knob_value unanimous = 0;  // the quorum is all of them
  knob_value clients = 1;
  knob_value claims = 1;  // of each client
  knob_value users = 1;   // of each client at once, in one line
  knob_value ttl_ms = 100;
  knob_value node_timeout_ms = 20;
  knob_value wait_ms = 0;  // -1: for ever
  knob_value attempts = 0;
  knob_value policy = 0;
  knob_value renews = 0;       // by itself, at a third of the ttl
  knob_value max_hold_ms = 0;  // 0: none
  knob_value stop_margin_ms = 0;
  knob_value min_validity_ms = 1;
  knob_value hand_over = 0;       // of 1000 acts on a lease: its token goes to another client
  knob_value stale_tokens = 0;    // of 1000 released tokens, those that a client then adopts
  knob_value short_ttl_ms = 0;    // 0: ttl_ms; of half the clients
  knob_value max_ttl_ms = 0;      // that any client may ask for (D6); less than ttl_ms: that
  knob_value hold_ms = 100;       // how long a user keeps it, at most, between two actions
  knob_value cancels = 300;       // of 1000 actions during a wait; a third of that if it has no end
  knob_value spread_us = 50'000;  // of the users' first acquires
  knob_value odd_options = 0;     // of 1000 clients, for each of some rarely used options
  knob_value extremes = 0;        // of 1000 options, those drawn from their whole range
  knob_value short_waits = 0;     // of 1000 acquires, those with a wait of up to five node timeouts
  knob_value burst = 0;           // without pauses, nothing may fail for want of a quorum
  knob_value persistent = 0;      // users go on until the faults stop, and then need one more grant
  knob_value rollouts = 0;        // changes of the node list
  knob_value ttl_limit_ms = 0;    // not 0: the nodes' ttl_limit moves between this and ttl_ms (D11)
  knob_value keeps_lost = 0;      // of 1000 acts on a lost lease, those that leave it as it is

  // The library's internal limits, which small worlds reach only if they are small too.
  knob_value attempt_limit_ms = 5'000;  // G8
  knob_value watchers = 1'000;          // the slice of each kind of work in one iteration (A5)
  knob_value window = 256;              // A2
  knob_value suspicion_ms = 0;          // A6; 0: the node timeout counts as an explicit one
  knob_value batch_items = 64;
  knob_value unindexed = 8;  // holders in a hash without an index (E8)

  // The queue.
  knob_value fair = 0;
  knob_value contended = 0;  // no faults, and users that want the lock again at once
  knob_value script_us = 0;  // not 0: a crowd of waiters, and servers that take so long for a call
  knob_value wakeups = 0;    // waiters listen for them
  knob_value unfair = 0;     // of 1000 clients, those that do not queue
  knob_value disagree = 0;   // of 1000 clients, those that choose other leads
  knob_value lose_wakeups = 0;  // of 1000
  // For some seconds after all other faults have stopped:
  knob_value sick = 0;   // of 1000 clients, those that reach the lead and no quorum
  knob_value stale = 0;  // the lead has a key that nobody holds

  // Sentinel and Cluster. See fitted_to_topology() for the knobs that they override.
  knob_value deployments = 0;
  knob_value shards = 2;
  knob_value sentinels = 1;
  knob_value one_name = 0;               // clients list one name for them (V10)
  knob_value witness_window_ms = 3'000;  // V4
  knob_value gossip_ms = 0;              // how late a server learns of a change, at most
  knob_value failover_ms = 0;      // how long a promotion, a sync or a hello of Sentinels can take
  knob_value short_lived = 0;      // clients that start a new lock_manager for each acquire
  knob_value forced_failover = 0;  // weight: as `split`, but all clients reach both masters
  knob_value split = 0;            // weight: a master is replaced, and lives on
  knob_value paused_failover = 0;  // weight: a paused master is replaced, and resumes
  knob_value migration = 0;        // weight: maintenance that loses no key
  knob_value stale_name = 0;       // weight: a name leads to another member for a while

  // The network. Delays are at most so long; the rest is cases per thousand messages.
  knob_value delay_us = 0;
  knob_value zone_us = 0;   // the fixed delay between two of the three zones, one way
  knob_value far_us = 0;    // added to it for the first client
  knob_value fragment = 0;  // writes and replies that are split
  knob_value slow = 0;      // take slow_ms at most instead
  knob_value slow_ms = 0;
  knob_value cut = 0;  // requests with which the connection breaks
  // Executed requests with which the connection breaks. Four times as many batches end in an error.
  knob_value cut_reply = 0;
  knob_value after_cut = 0;  // requests on a broken connection that are executed all the same, and
  knob_value late_ms = 0;    // how late, at most: also behind what is sent on the next connection
  knob_value fresh = 0;      // of 1000 connections, those whose first set-up is still under way

  // Faults that last for a while; `fault_gap_ms` between them on average, of kinds by their
  // weights.
  knob_value chaos_ms = 500;  // the phase in which faults happen
  knob_value fault_gap_ms = 0;
  knob_value fault_ms = 0;  // how long they last, at most
  knob_value down_ms = 0;   // not 0: the same for a restart or a replacement
  // Of 1000 faults, those after which the next one waits for their end, and for any guard.
  knob_value in_turn = 0;
  knob_value block = 0;  // one link, one direction
  knob_value part = 0;   // all links of some clients to some nodes, both directions
  knob_value stop_node = 0;
  knob_value slow_node = 0;
  knob_value refuse = 0;          // a server takes no new connections, and serves the others
  knob_value fail_lookup = 0;     // one client can resolve no name
  knob_value lose_flows = 0;      // a NAT forgets one client's connections to one server
  knob_value crash_node = 0;      // and restart with its memory
  knob_value replace_server = 0;  // by an empty one, which starts after the old one has ended
  knob_value crash_client = 0;    // never the last one
  knob_value flush_scripts = 0;
  knob_value out_of_memory = 0;
  knob_value errors = 0;  // LOADING, BUSY, MISCONF
  knob_value replica = 0;
  knob_value deny = 0;       // the next set-ups of a connection are refused
  knob_value stranger = 0;   // another program takes a free key, with an expiry
  knob_value stuck_key = 0;  // a key of another type, or without expiry, where there was none
  knob_value clock_back = 0;
  knob_value suspend = 0;  // a client's machine sleeps: longer than the ttl, and connections die
  knob_value cut_wakeups = 0;  // one client's connection for them, to one node
  knob_value deny_queues = 0;  // one client loses its right to them on one node
  knob_value restart_client = 0;
  knob_value lose_queue = 0;  // of one node
  // Of 1000 votes, those whose node gets one of these faults while the round's other requests wait.
  knob_value aimed = 0;
  // Of 1000 renewals that find no key, those after which a server that has it forgets it (amnesia).
  knob_value disown = 0;
  knob_value widespread = 0;  // of 1000 faults of a server, those that hit most others too
  knob_value slow_loads = 0;  // of 1000 restarts, those after which the server replies LOADING

  // Clients. Cases per thousand events of a client.
  knob_value pause = 0;
  knob_value pause_ms = 0;
  knob_value die = 0;

  // The guards: what else would be outside the promise is inside with them. A step is then one that
  // can be noticed, and of so few nodes that the median is of the others.
  knob_value restart_guard = 0;
  knob_value clock_guard = 0;
  knob_value durable = 0;    // the nodes are declared so
  knob_value no_info = 0;    // of 1000 clients, those that nodes do not tell who they are
  knob_value young = 0;      // of 1000 nodes, those that have just started, or have no markers
  knob_value twins = 0;      // two nodes (D1), or two witnesses (V3), are one server
  knob_value snapshots = 0;  // of 1000 amnesias and failovers, those that bring older keys back
  knob_value erase_promotion = 0;  // of 1000 recorded promotions, those that vanish from INFO

  knob_value fenced = 0;   // grants have numbers
  knob_value sets = 0;     // of 1000 acquires, those of both resources
  knob_value readers = 0;  // of 1000 operations, those that share the lock with others who read
  knob_value owners = 0;   // of 1000 operations, those of an owner who may have several
  knob_value permits = 0;  // of a semaphore, that may be held at once
  knob_value permit_claims = 0;      // of 1000 operations, those that ask for one of them
  knob_value wrong_walls = 0;        // of 1000 clients, those whose wall clock is wrong,
  knob_value wall_error_ms = 3'000;  // and by how much, at most

  // How far the rates of clocks are off, at most.
  knob_value clock_ppm = 0;
  knob_value clock_spread_ms = wall_spread / ms;  // how far apart the servers' clocks start

  // Outside the promise, the first two only without a restart guard, and clock_forward only without
  // a clock guard. Losses of keys that no guard notices are counted against what a lease
  // withstands.
  knob_value amnesia = 0;        // weight: a node crashes and forgets
  knob_value failover = 0;       // weight: a replica that missed the key takes the node's place
  knob_value flush_all = 0;      // weight
  knob_value lose_key = 0;       // weight
  knob_value overwrite = 0;      // weight: a rude stranger
  knob_value clock_forward = 0;  // weight
  knob_value fast_nodes_ppm = 0;
  knob_value swap_nodes = 0;      // a rollout adds and removes a node in one step (D9)
  knob_value hasty_rollouts = 0;  // the next one begins before the old list's locks have expired
  knob_value strict = 0;          // judge it as if it were inside
  knob_value any_scheduler = 0;   // check nothing that depends on when attempts are made
  knob_value holders_only = 0;    // look for two holders, and at nothing that leads to them
  knob_value only_check = 0;      // knob_for() a safety check: report only that, and skip no world

  // Bugs planted in the scripts (broken_scripts.h), which the checkers must find.
  knob_value blind_release = 0;    // delete whatever key there is
  knob_value idle_release = 0;     // say deleted, and delete nothing
  knob_value any_own_attempt = 0;  // acquire takes its own base's key whatever the attempt (T2)
  knob_value any_takeover = 0;     // acquire of who was told takes any key (T2)
  knob_value shortening = 0;       // renew sets half the ttl
  knob_value blind_reading = 0;    // a reader is let in, whoever has it (E3)
  knob_value counts_permits = 0;   // each counts permits for itself (E7)
  knob_value idle_writes = 0;      // acquire and renew say yes, and leave no key
  knob_value lengthening = 0;      // renew sets twice the ttl (G6)
  knob_value stuck_counter = 0;    // every fence is 1 (F1)
  knob_value broken_client = 0;    // plant a bug in the client that `only_check` must find

  // Every fourth seed has a covered world. A third of the others have Sentinel or Cluster.
  static fault_profile drawn(std::uint64_t seed);
  static fault_profile drawn_standalone(std::uint64_t seed);
  static fault_profile drawn_with_owners(std::uint64_t seed);
  // Returns a copy with the topology's number of nodes, and without the knobs that it rules out.
  [[nodiscard]] fault_profile fitted_to_topology() const noexcept;
  [[nodiscard]] static bool is_fault(
      const knob& k) noexcept;  // of those that is_orderly() excludes

  [[nodiscard]] deployment_kind deployment() const noexcept {
    return static_cast<deployment_kind>(deployments);
  }
  [[nodiscard]] bool is_covered() const noexcept { return covered != 0; }
  [[nodiscard]] bool is_standalone() const noexcept { return deployments == 0; }
  [[nodiscard]] bool has_duplicate_node() const noexcept { return twins != 0 && is_standalone(); }
  // Whether a vote can move to another server.
  [[nodiscard]] bool changes_masters() const noexcept {
    return !is_standalone() && split + forced_failover + paused_failover + failover + migration > 0;
  }
  // What V7 adds to every guard.
  [[nodiscard]] core::milliseconds succession_wait() const noexcept {
    return core::milliseconds{is_standalone() ? 0 : witness_window_ms};
  }
  // The longest guard, with twice its drift.
  [[nodiscard]] ns guard_length() const noexcept {
    return (longest_ttl() + succession_wait()).count() * ms / 50 * 51;
  }
  // When every vote must be back, and every persistent user done. The guards of a covered world are
  // not shrunk, and a new client may have to wait for one of its own.
  [[nodiscard]] real recovers_by() const noexcept {
    return (chaos_ms + 15'000) * ms + (is_covered() ? 2 * guard_length() : 0);
  }
  [[nodiscard]] bool checks_recovery() const noexcept {
    return persistent != 0 && checks_operations();
  }

  // One way, without faults.
  [[nodiscard]] ns delay_max() const noexcept { return (delay_us + zone_us + far_us) * us; }
  [[nodiscard]] core::milliseconds longest_ttl() const noexcept {
    return core::milliseconds{std::max(ttl_ms, max_ttl_ms)};
  }
  // Whether guards see all restarts with a loss, and all steps.
  [[nodiscard]] bool notices_restarts() const noexcept {
    // A durable node that was promoted, and is restarted before anybody has met it, has its vote.
    const bool rightly_durable = amnesia + disown == 0 && (failover == 0 || crash_node == 0);
    return restart_guard != 0 && (durable == 0 || rightly_durable);
  }
  [[nodiscard]] bool notices_steps() const noexcept {
    // With a single entry in the node list, a server's clock is compared with the client's own.
    const bool has_measure =
        (nodes > 1 && deployment() != deployment_kind::whole_cluster) || wrong_walls == 0;
    return clock_guard != 0 && clock_back == 0 && has_measure;
  }
  [[nodiscard]] bool loses_unnoticed() const noexcept {
    const bool forgets = amnesia + disown + failover + replace_server > 0 && !notices_restarts();
    const bool notices_flushes = !is_standalone() && notices_restarts();  // V5
    return forgets || (flush_all > 0 && !notices_flushes) || lose_key + overwrite > 0;
  }
  [[nodiscard]] bool clocks_go_wrong() const noexcept {
    return (clock_forward > 0 && !notices_steps()) || fast_nodes_ppm > 0;
  }
  // Whether the promise holds without counting.
  [[nodiscard]] bool within_promise() const noexcept {
    return strict != 0 || (!loses_unnoticed() && !clocks_go_wrong());
  }
  // Whether a key stands for as long as it should, so that a holder always has a quorum of them.
  [[nodiscard]] bool keys_stand() const noexcept {
    const bool guarded = restart_guard + clock_guard > 0;
    const bool calm = amnesia + disown + failover + replace_server + clock_forward == 0 &&
                      (is_standalone() || (!changes_masters() && flush_all == 0));
    return within_promise() && (calm || (strict != 0 && !guarded));
  }
  // Whether without faults an attempt ends well in time, also one that asks the lead first.
  [[nodiscard]] bool is_quick() const noexcept {
    return delay_max() * 5 <= std::min(node_timeout_ms, attempt_limit_ms) * ms &&
           std::max(min_validity_ms, stop_margin_ms) <= ttl_ms / 2;
  }
  // Whether nothing ever hinders those who wait from being served in order.
  [[nodiscard]] bool is_orderly() const noexcept;
  [[nodiscard]] bool is_overloaded() const noexcept { return window < 256 || script_us != 0; }
  // Whether the checks of single operations and of waiting apply. They assume usual options.
  [[nodiscard]] bool checks_operations() const noexcept { return any_scheduler + extremes == 0; }
  [[nodiscard]] bool reports_all() const noexcept { return holders_only + only_check == 0; }
  [[nodiscard]] bool reports(check c) const noexcept {
    return reports_all() || only_check == knob_for(c) ||
           (holders_only != 0 && (c == check::exclusion || c == check::lease));
  }
  [[nodiscard]] bool has_planted_bug() const noexcept {
    return strict + blind_release + idle_release + any_own_attempt + any_takeover + shortening +
               blind_reading + counts_permits + idle_writes + lengthening + stuck_counter +
               broken_client >
           0;
  }
  // Whether several may hold it.
  [[nodiscard]] bool is_shared() const noexcept { return readers + owners + permit_claims > 0; }
  // R2 remembers a release until the key must have expired. It takes a request to be executed
  // within a node time-out after the loss of its connection; one that comes later leaves a key for
  // a ttl.
  [[nodiscard]] bool cleans_up() const noexcept;
};

struct knob {
  std::string_view name;
  knob_value fault_profile::*field;
  knob_value calm;  // does nothing, or is the least there is
};

[[nodiscard]] std::span<const knob> knobs() noexcept;

// "nodes=5 ttl_ms=200 …": what is not calm.
[[nodiscard]] std::string describe(const fault_profile& c);

// Sets one knob, "nodes=5". False if there is none of that name, or no number.
[[nodiscard]] bool set_knob(fault_profile& c, std::string_view assignment);

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_FAULT_PROFILE_H
