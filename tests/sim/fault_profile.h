// fault_profile: the settings of one world. The seed decides which kinds of fault the world has,
// and how strong they are. Each world has only some kinds, since one fault can hide another.
//
// Every field is a knob: a named integer. So a world can be printed, given on the command line, and
// shrunk. Most knobs do nothing at their default. Many are of one of three kinds:
//
//   A switch is on if it is not 0.
//   A per mille knob says in how many of 1000 cases something happens.
//   A weight is a fault's share of all faults: its chance is its weight divided by their sum.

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
  knob_value covered = 0;  // Switch: only faults that the promise lists (covered_worlds.h).

  // The clients, their options and their workload. A world has two resources.
  knob_value nodes = 1;
  knob_value unanimous = 0;  // Switch: the quorum is all nodes.
  knob_value clients = 1;
  knob_value claims = 1;  // The number of acquires that each client makes.
  knob_value users = 1;   // The number of each client's threads.
  knob_value ttl_ms = 100;
  knob_value node_timeout_ms = 20;
  knob_value wait_ms = 0;      // -1 means for ever.
  knob_value attempts = 0;     // lock_options::max_attempts.
  knob_value policy = 0;       // A retry_policy, by its number.
  knob_value renews = 0;       // Switch: leases renew themselves after a third of the TTL.
  knob_value renew_ms = 0;     // If not 0, they do so at this interval instead.
  knob_value max_hold_ms = 0;  // 0 means no limit.
  knob_value stop_margin_ms = 0;
  knob_value min_validity_ms = 1;
  // Per mille of leases that are detached, or ended by release_after(), instead of being released.
  knob_value hand_over = 0;
  knob_value stale_tokens = 0;  // Per mille of released tokens that a client later tries to adopt.
  knob_value short_ttl_ms = 0;  // If not 0, half the clients use this in place of ttl_ms.
  knob_value max_ttl_ms = 0;    // options::max_ttl (D6). Clients use the larger of this and ttl_ms.
  knob_value hold_ms = 100;     // The longest time between two actions of a holder.
  // Per mille of a waiter's actions that cancel its acquire. For an endless wait, the rate is a
  // third of this.
  knob_value cancels = 300;
  knob_value spread_us = 50'000;  // The users' first acquires are spread over this time.
  // Per mille of clients that get a rare setting, such as a tiny max_locks or no right to load
  // scripts. Each setting is drawn separately.
  knob_value odd_options = 0;
  knob_value extremes = 0;     // Per mille of options that are drawn from their whole range.
  knob_value short_waits = 0;  // Per mille of acquires that wait for at most five node timeouts.
  // Per mille of acquires and adoptions with a give_up_after, of up to ten node timeouts.
  knob_value time_limits = 0;
  // Switch: the world tests a burst of acquires. Unless clients can pause, no acquire may then fail
  // with no_quorum.
  knob_value burst = 0;
  // Switch: users keep acquiring until the faults stop, and must then get one more grant.
  knob_value persistent = 0;
  knob_value rollouts = 0;  // The number of changes of the node list.
  // If not 0, rollouts switch the nodes' ttl_limit between this value and ttl_ms (D11).
  knob_value ttl_limit_ms = 0;
  knob_value keeps_lost = 0;  // Per mille of a user's actions that keep a lost lease unreleased.

  // The library's internal limits. A small world reaches them only if they are small too.
  knob_value attempt_limit_ms = 5'000;  // The longest time that an attempt may take (G8).
  // The most acquires, attempts or timers that one iteration of the event loop handles (A5).
  knob_value watchers = 1'000;
  knob_value window = 256;  // The first size of a send window (A2).
  // The shortest silence after which a node is suspected (A6). 0 turns early suspicion off.
  knob_value suspicion_ms = 0;
  knob_value batch_items = 64;  // The most commands in one batch.
  knob_value unindexed = 8;     // The most holders in a hash that has no index (E8).

  // The queue.
  knob_value fair = 0;       // Switch: options::fairness.
  knob_value contended = 0;  // Switch: there are no faults, and users acquire again at once.
  // If not 0, each script takes this long, and there are hundreds of waiters.
  knob_value script_us = 0;
  knob_value wakeups = 0;  // Switch: options::wakeups.
  knob_value unfair = 0;   // Per mille of clients that do not join the queue.
  // Per mille of clients that see altered run IDs, and so may choose another lead.
  knob_value disagree = 0;
  knob_value lose_wakeups = 0;  // Per mille of wake-ups that are lost.
  // The faults `sick` and `stale` apply for some seconds after all other faults have stopped.
  knob_value sick = 0;   // Per mille of clients that can reach only the lead.
  knob_value stale = 0;  // Switch: the lead has a key that no client holds.

  // Sentinel and Cluster. See fitted_to_topology() for the knobs that they override.
  knob_value deployments = 0;  // A deployment_kind, by its number.
  knob_value shards = 2;
  knob_value sentinels = 1;
  knob_value one_name = 0;               // Switch: clients list one name for all Sentinels (V10).
  knob_value witness_window_ms = 3'000;  // The length of the witness window (V4).
  knob_value gossip_ms = 0;              // The longest time before a server learns of a change.
  // The longest time that a promotion, a replica's sync or a Sentinel's hello message takes.
  knob_value failover_ms = 0;
  knob_value short_lived = 0;  // The number of clients that start a new manager for each acquire.
  knob_value forced_failover = 0;  // Weight: as `split`, but all clients reach both masters.
  knob_value split = 0;            // Weight: a master is replaced, but keeps running.
  knob_value paused_failover = 0;  // Weight: a paused master is replaced, and then resumes.
  knob_value migration = 0;        // Weight: maintenance that loses no key, such as moving a slot.
  knob_value stale_name = 0;       // Weight: a host name leads to another server for a while.

  // The network.
  knob_value delay_us = 0;  // The longest random delay of a message.
  knob_value zone_us = 0;   // The fixed one-way delay between two of the three zones.
  knob_value far_us = 0;    // An extra one-way delay, for the first client only.
  knob_value fragment = 0;  // Per mille of writes and replies that arrive in pieces.
  knob_value slow = 0;      // Per mille of messages that are delayed by up to slow_ms.
  knob_value slow_ms = 0;
  knob_value cut = 0;  // Per mille of requests that break their connection when they are sent.
  // Per mille of requests that break their connection after the server has run them. The reply to a
  // batch is replaced by an error at four times this rate.
  knob_value cut_reply = 0;
  // When a connection breaks, each request in transit still runs with this per mille chance.
  knob_value after_cut = 0;
  // The longest delay of such a request. Requests on the next connection can overtake it.
  knob_value late_ms = 0;
  // Per mille of first connections that are slow, and so may not be ready when the users begin.
  knob_value fresh = 0;

  // Faults that last for a while.
  knob_value chaos_ms = 500;    // Faults occur during this time, from the world's start.
  knob_value fault_gap_ms = 0;  // The average time between two faults.
  knob_value fault_ms = 0;      // The longest time that a fault lasts.
  knob_value down_ms = 0;       // If not 0, this replaces fault_ms for a restart or a replacement.
  // Per mille of faults that wait until the previous fault, and any guard that it caused, is over.
  knob_value in_turn = 0;
  // The weights of these faults.
  knob_value block = 0;      // The path from one client to one server is blocked, in one direction.
  knob_value part = 0;       // About half of all paths are blocked, in both directions.
  knob_value stop_node = 0;  // A server's process is paused.
  knob_value slow_node = 0;  // A server replies slowly.
  knob_value refuse = 0;     // A server refuses new connections, but serves the existing ones.
  knob_value fail_lookup = 0;     // One client can resolve no name.
  knob_value lose_flows = 0;      // A NAT forgets one client's connections to one server.
  knob_value crash_node = 0;      // A server crashes, and restarts with its keys.
  knob_value replace_server = 0;  // A server ends, and then an empty one starts at its address.
  knob_value crash_client = 0;    // A client dies, unless it is the last one.
  knob_value flush_scripts = 0;   // A server empties its script cache.
  knob_value out_of_memory = 0;   // A server refuses writes with OOM.
  knob_value errors = 0;          // A server replies LOADING, BUSY or MISCONF.
  knob_value replica = 0;         // A server is a replica for a while.
  knob_value deny = 0;            // A server refuses one client's logins.
  knob_value stranger = 0;        // Another program sets the key of a free lock, with an expiry.
  knob_value stuck_key = 0;       // Like `stranger`, but the key never expires and may be a list.
  knob_value clock_back = 0;      // A server's clock steps back, by up to a TTL.
  knob_value suspend = 0;      // A client's host sleeps for over a TTL, and its connections break.
  knob_value cut_wakeups = 0;  // One client's wake-up connection to one node breaks.
  knob_value deny_queues = 0;  // One client loses its right to the queues of one node.
  knob_value restart_client = 0;  // A client replaces its manager with a new one.
  knob_value lose_queue = 0;      // A server loses its queues.

  // Per mille of yes votes that trigger a fault. During an attempt, the voting server gets one of
  // the faults above, while the attempt's other requests are held back. A holder is instead cut off
  // from the voting server and from a random server.
  knob_value aimed = 0;
  // When a renewal finds no key on one server, another server that has the key restarts empty with
  // this per mille chance.
  knob_value disown = 0;
  // Per mille of `split` faults that put a holder on the old master's side, and all other clients
  // on the new master's.
  knob_value aimed_splits = 0;
  // Per mille of forced failovers of a Sentinel group that are undone while their leader still
  // waits for a slow replica.
  knob_value failbacks = 0;
  // Per mille of attempts with a low hint whose client dies before it can correct the fence (F1).
  // Also per mille of `amnesia` faults that let a short-lived client make the next attempt.
  knob_value uncorrected = 0;
  // Per mille of server pauses, restarts and replacements that hit most other servers too.
  knob_value widespread = 0;
  knob_value slow_loads = 0;  // Per mille of restarts after which the server first replies LOADING.

  // Faults of a client's process.
  knob_value pause = 0;  // Per mille of loop iterations that pause the client for up to pause_ms.
  knob_value pause_ms = 0;
  // Per mille of replaced managers whose successor pauses for up to pause_ms while it connects.
  knob_value paused_starts = 0;
  knob_value die = 0;  // Per mille of loop iterations in which the client dies.

  // The guards, which keep locks exclusive through lost keys and clock steps. With the clock guard,
  // each clock step is large enough to be noticed, and hits only a minority of the nodes.
  knob_value restart_guard = 0;  // Switch: options::restart_guard.
  knob_value clock_guard = 0;    // Switch: options::clock_guard.
  knob_value durable = 0;        // Switch: the nodes' URIs have durable=1.
  knob_value no_info = 0;        // Per mille of clients to which the servers deny INFO.
  knob_value young = 0;  // Per mille of nodes that have just started, or have no markers yet.
  knob_value twins = 0;  // Switch: one server is listed twice, as a node (D1) or as a witness (V3).
  // Per mille of the faults `amnesia` and `failover` that bring older keys back.
  knob_value snapshots = 0;
  knob_value erase_promotion = 0;  // Per mille of promotions that INFO forgets once recorded.

  // The kinds of lock.
  knob_value fenced = 0;         // Switch: acquires ask for a fencing token.
  knob_value sets = 0;           // Per mille of acquires that ask for both resources.
  knob_value readers = 0;        // Per mille of acquires that ask for a shared lock.
  knob_value owners = 0;         // Per mille of acquires that have an owner, and so may re-enter.
  knob_value new_owners = 0;     // Per mille of those whose owner name is used only once.
  knob_value permits = 0;        // The number of a semaphore's permits.
  knob_value permit_claims = 0;  // Per mille of acquires that ask for a permit.

  // Clocks.
  knob_value wrong_walls = 0;        // Per mille of clients whose wall clock is wrong.
  knob_value wall_error_ms = 3'000;  // The largest error of such a clock.
  knob_value clock_ppm = 0;          // The largest error of a clock's rate, in parts per million.
  knob_value clock_spread_ms = wall_spread / ms;  // How far apart the servers' clocks start.

  // Events that can break exclusion. The restart guard protects against the first four, and the
  // clock guard against `clock_forward`. If no guard notices a loss of keys, the checks
  // demand exclusion only while a lease has enough keys left.
  knob_value amnesia = 0;         // Weight: a server crashes, and restarts without its keys.
  knob_value failover = 0;        // Weight: a replica that lacks the key takes a server's place.
  knob_value flush_all = 0;       // Weight: a server loses all its keys, but keeps running.
  knob_value evict = 0;           // Weight: a server evicts other keys, its lock keys, or all keys.
  knob_value lose_key = 0;        // Weight: another program deletes a server's lock keys.
  knob_value overwrite = 0;       // Weight: another program overwrites a lock's key.
  knob_value clock_forward = 0;   // Weight: a server's clock steps forward.
  knob_value fast_nodes_ppm = 0;  // All servers' clocks run this much faster, in parts per million.
  knob_value swap_nodes = 0;      // Switch: a rollout adds and removes a node in one step (D9).
  // Switch: a rollout begins before the locks of the previous node list have expired.
  knob_value hasty_rollouts = 0;

  // Switches that change which checks apply.
  knob_value strict = 0;         // The checks treat all faults as if the promise covered them.
  knob_value any_scheduler = 0;  // Checks that depend on the timing of attempts are off.
  // The checks that only fixed seeds judge report no violation. See `timing_checks`.
  knob_value no_exact_checks = 0;
  // The only violation is a second holder. The earlier mistakes that lead to it are not reported.
  knob_value holders_only = 0;
  knob_value promise_only = 0;  // Of the named checks, only `promise_checks` report violations.
  // Set this to knob_for(c) to select the safety check `c`. Only that check then reports
  // violations, and it runs even in worlds that would skip it.
  knob_value only_check = 0;

  // Switches that plant a bug in the scripts (broken_scripts.h), which the checkers must find.
  knob_value blind_release = 0;  // A release deletes the key, whatever its token.
  knob_value idle_release = 0;   // A release says yes, but deletes nothing.
  // An acquire replaces the key of any attempt of its own operation, even a later one (T2).
  knob_value any_own_attempt = 0;
  knob_value any_takeover = 0;    // A woken waiter's acquire replaces any key (T2).
  knob_value shortening = 0;      // A renewal sets half the TTL.
  knob_value blind_reading = 0;   // A reader is admitted beside any holder (E3).
  knob_value counts_permits = 0;  // A node grants any free permit, not the requested one (E7).
  knob_value idle_writes = 0;     // Acquires and renewals say yes, but leave no key.
  knob_value lengthening = 0;     // A renewal sets twice the TTL (G6).
  knob_value stuck_counter = 0;   // Every fence is 1 (F1).
  knob_value broken_client = 0;   // The client has the bug that `only_check` must find.

  // Every fourth seed has a covered world. A third of the others have Sentinel or Cluster.
  static fault_profile drawn(std::uint64_t seed);
  static fault_profile drawn_standalone(std::uint64_t seed);
  static fault_profile drawn_with_owners(std::uint64_t seed);
  // Returns a copy that fits the topology: `nodes` is the topology's number of nodes, and the knobs
  // that the topology rules out are 0.
  [[nodiscard]] fault_profile fitted_to_topology() const noexcept;
  // True if this knob must have its default in a world that is_orderly().
  [[nodiscard]] static bool is_fault(const knob& k) noexcept;

  [[nodiscard]] deployment_kind deployment() const noexcept {
    return static_cast<deployment_kind>(deployments);
  }
  [[nodiscard]] bool is_covered() const noexcept { return covered != 0; }
  [[nodiscard]] bool is_standalone() const noexcept { return deployments == 0; }
  [[nodiscard]] bool has_duplicate_node() const noexcept { return twins != 0 && is_standalone(); }
  // True if a failover or a migration can move a node to another server.
  [[nodiscard]] bool changes_masters() const noexcept {
    return !is_standalone() && split + forced_failover + paused_failover + failover + migration > 0;
  }
  // How much longer each guard lasts with Sentinel or Cluster. An old owner may still vote for this
  // long (V7).
  [[nodiscard]] core::milliseconds succession_wait() const noexcept {
    return core::milliseconds{is_standalone() ? 0 : witness_window_ms};
  }
  // The length of the longest guard, plus 10 % for the drift factor and 1 % for the clocks' rates.
  [[nodiscard]] ns guard_length() const noexcept {
    return (longest_ttl() + succession_wait()).count() * ms / 100 * 111;
  }
  // The time by which all nodes must vote again, and all persistent users must be done. A covered
  // world gets two guard lengths more: its guards are long, and a new client may have to wait for a
  // second guard.
  [[nodiscard]] real recovers_by() const noexcept {
    return (chaos_ms + 15'000) * ms + (is_covered() ? 2 * guard_length() : 0);
  }
  [[nodiscard]] bool checks_recovery() const noexcept {
    return persistent != 0 && checks_operations();
  }

  // The longest one-way delay of a message without faults.
  [[nodiscard]] ns delay_max() const noexcept { return (delay_us + zone_us + far_us) * us; }
  [[nodiscard]] core::milliseconds longest_ttl() const noexcept {
    return core::milliseconds{std::max(ttl_ms, max_ttl_ms)};
  }
  // True if the restart guard notices every restart that loses keys.
  [[nodiscard]] bool notices_restarts() const noexcept {
    // Clients do not guard a durable server after a restart. That is unsafe if a restart loses
    // keys, or if a restart hides a failover from all clients.
    const bool rightly_durable = amnesia + disown == 0 && (failover == 0 || crash_node == 0);
    return restart_guard != 0 && (durable == 0 || rightly_durable);
  }
  // True if the clock guard notices every clock step.
  [[nodiscard]] bool notices_steps() const noexcept {
    // With a single entry in the node list, a client compares a server's clock with its own wall
    // clock. That wall clock must then be right.
    const bool has_measure =
        (nodes > 1 && deployment() != deployment_kind::whole_cluster) || wrong_walls == 0;
    return clock_guard != 0 && clock_back == 0 && has_measure;
  }
  // True if the markers (V5) or stamps (D10) show every flush.
  [[nodiscard]] bool notices_flushes() const noexcept {
    // Some clients with odd options cannot load the trace, and a durable restart loses it.
    const bool keeps_traces = deny_queues + odd_options == 0 &&
                              (no_info == 0 || flush_scripts == 0) &&
                              (durable == 0 || crash_node == 0);
    return notices_restarts() && (!is_standalone() || keeps_traces);
  }
  [[nodiscard]] bool notices_evictions() const noexcept {
    return notices_flushes() && no_info == 0;
  }
  [[nodiscard]] bool loses_unnoticed() const noexcept {
    const bool forgets = amnesia + disown + failover + replace_server > 0 && !notices_restarts();
    return forgets || (flush_all > 0 && !notices_flushes()) ||
           (evict > 0 && !notices_evictions()) || lose_key + overwrite > 0;
  }
  [[nodiscard]] bool clocks_go_wrong() const noexcept {
    return (clock_forward > 0 && !notices_steps()) || fast_nodes_ppm > 0;
  }
  // True if the checks demand exclusion without exception. In other worlds, keys can be lost
  // unnoticed or clocks can go wrong, which may excuse a second holder.
  [[nodiscard]] bool within_promise() const noexcept {
    return strict != 0 || (!loses_unnoticed() && !clocks_go_wrong());
  }
  // True if no key vanishes before its expiry, so that a holder always has a quorum of keys.
  [[nodiscard]] bool keys_stand() const noexcept {
    const bool guarded = restart_guard + clock_guard > 0;
    const bool calm = amnesia + disown + failover + replace_server + clock_forward == 0 &&
                      flush_all + evict == 0 && !changes_masters();
    return within_promise() && (calm || (strict != 0 && !guarded));
  }
  // True if no attempt times out without a fault. The bound allows an attempt four message delays,
  // which are two round trips, and a fifth delay as a margin.
  [[nodiscard]] bool is_quick() const noexcept {
    return delay_max() * 5 <= std::min(node_timeout_ms, attempt_limit_ms) * ms &&
           std::max(min_validity_ms, stop_margin_ms) <= ttl_ms / 2;
  }
  // True if the world has no fault or option that can disturb the order of the waiters.
  [[nodiscard]] bool is_orderly() const noexcept;
  [[nodiscard]] bool is_overloaded() const noexcept { return window < 256 || script_us != 0; }
  // True if the checks of single operations and of waiting apply. They assume usual options.
  [[nodiscard]] bool checks_operations() const noexcept { return any_scheduler + extremes == 0; }
  [[nodiscard]] bool reports_all() const noexcept {
    return holders_only + promise_only + only_check == 0;
  }
  [[nodiscard]] bool reports(check c) const noexcept {
    return reports_all() || only_check == knob_for(c) ||
           (holders_only != 0 && (c == check::exclusion || c == check::lease)) ||
           (promise_only != 0 && std::ranges::count(promise_checks, c) != 0);
  }
  [[nodiscard]] bool has_planted_bug() const noexcept {
    return strict + blind_release + idle_release + any_own_attempt + any_takeover + shortening +
               blind_reading + counts_permits + idle_writes + lengthening + stuck_counter +
               broken_client >
           0;
  }
  // True if a lock can rightly have several holders.
  [[nodiscard]] bool is_shared() const noexcept { return readers + owners + permit_claims > 0; }
  // True if releases must leave no key behind. That requires that no fault delays a request by more
  // than a node timeout. A slower request could set its key after the last release, and that key
  // would stay for a TTL (R2).
  [[nodiscard]] bool cleans_up() const noexcept;
};

struct knob {
  std::string_view name;
  knob_value fault_profile::*field;
  knob_value calm;  // The default, at which the knob does nothing or is smallest.
};

[[nodiscard]] std::span<const knob> knobs() noexcept;

// Returns the knobs that differ from their defaults, as in "nodes=5 ttl_ms=200".
[[nodiscard]] std::string describe(const fault_profile& c);

// Sets one knob, as in "nodes=5". Returns false for an unknown name, or a value that is no number.
[[nodiscard]] bool set_knob(fault_profile& c, std::string_view assignment);

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_FAULT_PROFILE_H
