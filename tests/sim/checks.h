// checks: the names of the checks and of the exemptions. An exemption is a reason not to judge a
// case. The summary of redlock-sim counts both, so that an exemption cannot grow unnoticed.

#ifndef REDLOCK_TESTS_SIM_CHECKS_H
#define REDLOCK_TESTS_SIM_CHECKS_H

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

namespace redlock::sim {

// The checks are grouped by the checker that makes them. For each safety check, must_fail_test.cc
// needs a world in which that check fails.
enum class check : std::uint8_t {
  // safety_checker
  grant_quorum,
  renewal_quorum,
  fence_quorum,
  fence_kept,
  validity,
  grant_in_time,
  attempt_limit,
  renewal_in_time,
  max_hold,
  step_quorum,
  final_end,
  extension,
  release,
  token,
  ttl,
  // invariant_checker
  exclusion,
  backing,
  nodes_held,
  lease,
  key_ttl,
  leftover,
  late_key,
  // guard_checker
  restart_guard,
  clock_guard,
  renewal_after_restart,
  renewal_after_step,
  succession,
  promotion_guard,
  // fence_checker
  node_fence,
  known_fence,
  fence_order,
  // valid_until_checker
  valid_until,
  // The timing checks. Each name stands for a group of checks, which have their own messages.
  // timing/command_rules.cc
  stale_command,
  guarded_node,
  backlog,
  hung_node,
  rollback,
  // timing/round_rules.cc
  decision,
  early_timeout,
  split_vote,
  release_result,
  // timing/lease_rules.cc
  renewal_result,
  renewal_start,
  loss,
  loss_cause,
  stop_signal,
  refill,
  // contract_checker
  call_deadline,
  whole_wait,
  call_effect,
  node_answer,
  node_silence,
  // invariant_checker
  promotion_record,
  // traced_platform
  burst,
  // liveness_checker
  local_queue,
  queue_order,
  free_lock,
  // contention_checker
  waiting_cost,
  stall,
  overtaking,
};

struct safety_check {
  std::string_view name, rule, violation;
};

inline constexpr auto safety_checks = std::to_array<safety_check>({
    {"grant_quorum", "G1", "a grant without a quorum of servers that set the key"},
    {"renewal_quorum", "N1", "a renewal without a quorum of servers that extended the key"},
    {"fence_quorum", "F2", "a fence that no quorum has accepted"},
    {"fence_kept", "F3", "a lease has no fence, or a renewal changes it"},
    {"validity", "G2", "a validity beyond start + ttl - drift"},
    {"grant_in_time", "G3", "a grant with too little validity left"},
    {"attempt_limit", "G8", "a grant after the attempt limit"},
    {"renewal_in_time", "N1", "a renewal succeeds after the stop signal"},
    {"max_hold", "N7", "a validity beyond max_hold"},
    {"step_quorum", "D4", "held after a clock step without a quorum of keys that last"},
    {"final_end", "N4", "held after a loss, a release or a cancellation"},
    {"extension", "R5", "a renewal or refill after the stop signal or the end of the lease"},
    {"release", "R5", "a release of a token that may still be relied on"},
    {"token", "T1", "a command with the token of another attempt"},
    {"ttl", "D6", "a TTL of zero, or above what was asked for"},
    {"exclusion", "promise", "two holders"},
    {"backing", "promise", "a holder without a quorum of keys"},
    {"nodes_held", "N2", "nodes_held() counts nodes that do not hold"},
    {"lease", "promise", "a held lease without an operation for each resource"},
    {"key_ttl", "G6", "a key that outlives its ttl"},
    {"leftover", "R2", "a key left behind"},
    {"late_key", "R2", "a key is set for an operation that has finished"},
    {"restart_guard", "D3", "a grant needs a node that may have forgotten a lock"},
    {"clock_guard", "D4", "a grant needs a node whose clock has just gone forward"},
    {"renewal_after_restart", "N9", "a renewal needs a node whose forgotten vote may still win"},
    {"renewal_after_step", "N9", "a renewal needs a node whose expired vote may still win"},
    {"succession", "V7", "two masters of one vote count at the same time"},
    {"promotion_guard", "D7", "a client that saw the failover does not wait for the whole guard"},
    {"node_fence", "F1", "a node repeats the fence of an earlier holder"},
    {"known_fence", "F2", "a fence is no greater than an earlier one that its quorum knew"},
    {"fence_order", "F1", "a fence falls"},
    {"valid_until", "promise", "a rival gets the lock before a holder's last valid_until"},
});

// The seeds that judge a check. Fresh seeds, which differ for each commit, judge safety, the
// contracts of results, and the generous bounds on recovery. That includes all safety checks, and
// all violations that belong to no named check.
//
// An exact check predicts when the client acts, or how long it takes. Rare histories that the rules
// allow can contradict such a prediction, so only fixed seeds judge these checks.
enum class judged_by : std::uint8_t { all_seeds, fixed_seeds };

struct timing_check {
  check which;
  std::string_view name;
  judged_by seeds;
};

inline constexpr auto timing_checks = std::to_array<timing_check>({
    {check::stale_command, "stale_command", judged_by::all_seeds},
    {check::guarded_node, "guarded_node", judged_by::all_seeds},
    {check::backlog, "backlog", judged_by::all_seeds},
    {check::hung_node, "hung_node", judged_by::fixed_seeds},
    {check::rollback, "rollback", judged_by::all_seeds},
    {check::decision, "decision", judged_by::fixed_seeds},
    {check::early_timeout, "early_timeout", judged_by::fixed_seeds},
    {check::split_vote, "split_vote", judged_by::fixed_seeds},
    {check::release_result, "release_result", judged_by::all_seeds},
    {check::renewal_result, "renewal_result", judged_by::all_seeds},
    {check::renewal_start, "renewal_start", judged_by::fixed_seeds},
    {check::loss, "loss", judged_by::fixed_seeds},
    {check::loss_cause, "loss_cause", judged_by::all_seeds},
    {check::stop_signal, "stop_signal", judged_by::all_seeds},
    {check::refill, "refill", judged_by::fixed_seeds},
    {check::call_deadline, "call_deadline", judged_by::fixed_seeds},
    {check::whole_wait, "whole_wait", judged_by::all_seeds},
    {check::call_effect, "call_effect", judged_by::all_seeds},
    {check::node_answer, "node_answer", judged_by::all_seeds},
    {check::node_silence, "node_silence", judged_by::fixed_seeds},
    {check::promotion_record, "promotion_record", judged_by::all_seeds},
    {check::burst, "burst", judged_by::fixed_seeds},
    {check::local_queue, "local_queue", judged_by::all_seeds},
    {check::queue_order, "queue_order", judged_by::fixed_seeds},
    {check::free_lock, "free_lock", judged_by::fixed_seeds},
    {check::waiting_cost, "waiting_cost", judged_by::fixed_seeds},
    {check::stall, "stall", judged_by::fixed_seeds},
    {check::overtaking, "overtaking", judged_by::fixed_seeds},
});
inline constexpr std::size_t check_count = safety_checks.size() + timing_checks.size();
static_assert(static_cast<std::size_t>(check::stale_command) == safety_checks.size());
static_assert(static_cast<std::size_t>(check::overtaking) + 1 == check_count);
static_assert(std::ranges::is_sorted(timing_checks, {}, &timing_check::which));

// True if only fixed seeds judge this check.
constexpr bool is_exact(check c) noexcept {
  return std::ranges::any_of(timing_checks, [c](const timing_check& one) {
    return one.which == c && one.seeds == judged_by::fixed_seeds;
  });
}

// The checks that test the promise directly. In a covered world, any exemption from one of these
// checks is a violation.
inline constexpr std::array promise_checks{check::exclusion,    check::lease,
                                           check::valid_until,  check::fence_order,
                                           check::fence_quorum, check::fence_kept};

enum class exemption : std::uint8_t {
  // The world's faults or options break an assumption of the check.
  no_guard,        // The guard is off, or cannot detect the world's faults.
  wrong_clocks,    // Clocks step or drift more than the rule assumes.
  lost_keys,       // Servers lose keys.
  late_commands,   // A command can arrive after its key should have expired (R2).
  other_restarts,  // The client could mistake a restart for the failover.
  odd_options,     // The world has extreme options or an arbitrary scheduler.
  overload,        // Under overload, a call waits as long as the nodes reply (A1, A2).
  rollout,         // The node list changes, so the checker does not know a lease's quorum.
  no_queue,        // Clients do not queue, so a waiter may pause for as long as its options say.
  slow_network,    // Ordinary delays are long enough to time an attempt out.
  crowd,           // The check would take too long with hundreds of waiters.
  // An exact check has failed in a run that does not judge such checks.
  no_exact_checks,
  // Each of these exemptions excuses one case of a safety check.
  several_servers,  // Several servers of one node set the key, so its voter is unknown.
  // The round had more yes votes than a quorum, so it is unknown which of them the client counted.
  // The round itself is still judged, but later rounds are not compared with its votes.
  surplus_votes,
  restarted_twin,       // One server voted under two addresses, before and after a restart (D1).
  unverified_adoption,  // An adoption may count an unverified node that restarted (T3).
  kept_key,             // An unverified node has kept the key through its restart (N9).
  inherited_key,        // The key came from another master, and has that master's expiry.
  last_extension,       // release_after() leaves its keys, and may exceed the TTL (R6).
  handed_token,         // The token was detached, so another operation may use its keys.
  // The manager gave up its release to a node that was down, because more than max_locks operations
  // had ended (R2).
  forgotten_releases,
  closed_unfinished,  // The manager was closed before the node had confirmed the release.
  delayed_command,    // A pause or the knob `aimed` delayed a command for a whole TTL (R2).
  // Each of these exemptions excuses one case of a timing check.
  paused_client,  // A pause of the client explains the delay.
  // Every node owed a reply or was not connected, so a renewal may have begun without sending a
  // command (R4, A7).
  hidden_round,
  hung_without_key,  // A hung node that has not confirmed the key gets no renewal (D5).
  // A renewal replaces a command that was dropped unsent, so a hung node's backlog stays (D5).
  replaced_renewal,
  guarded_renewal,     // A yes to a renewal does not count, since its node was guarded (N9).
  clock_step,          // A clock step has voided a vote that the lease may need (D4).
  unusable_record,     // The client may be unable to read the promotion record (D7).
  reconnect,           // A connection broke shortly before the call or round, or during it (A7).
  late_start,          // The client was paused when the call was made (A5).
  late_renewal_write,  // A renewal was written late, and its timeout counts from that write (A2).
  rewritten_release,   // A release was written again, and its timeout counts from then (A2, B5).
  unwritten_renewal,   // A renewal is not written yet, so its timeout has not begun (A2).
  // A node refuses an attempt that only tries to re-enter, even if the lock is free (E6).
  refused_reentry,
  slow_node,        // The node has been slower than it can be without a fault.
  stale_name,       // A Sentinel's name has led to a server that is no Sentinel.
  new_master,       // The client may not have connected to a new master yet (V8).
  fence_raises,     // A raise of the fence is under way, or may add a round trip (F2).
  holding_owner,    // An owner that holds the lock re-enters ahead of the waiters (E6).
  joining_readers,  // Readers may join other readers until a flag stops them (E3).
  // A node admitted a reader beside another reader, whose release had not arrived yet.
  readers_on_a_node,
  // The waiter has a reservation, and can share the lock with the client that overtook it.
  room_for_both,
  idle_pause,       // A waiter polls less often once the holder has stayed the same for 2 s (W6).
  failed_join,      // After an error reply to its join, a waiter pauses longer (W6).
  delayed_join,     // A waiter awaits the reply to a join that a fault has delayed (W6).
  delayed_message,  // A message that a fault delayed is still in transit.
  distant_lead,     // The lead is far away, so the client learns of the waiter late (W13).
  // The end of a wait, or give_up_after, can cut an attempt short (G4, A9). The attempts of one try
  // share a timeout, and so do the rounds of an adoption (E7, G8).
  shared_timeout,
  first_connection,  // A new manager may still be connecting and loading scripts.
  expired_lease,     // An expiry wakes nobody, so the first waiter that polls gets the lock (W6).
  opening,           // A release has left the lock free for all (W11).
  first_stall,       // Each world may have one stall, since hand-overs are best effort (W13).
  tie_break,      // After a slow attempt, the pause before the retry of a split vote is long (G7).
  sick_client,    // The client can reach only the lead.
  unusable_node,  // The client takes a node to be down or guarded, and so does not ask it.
};
inline constexpr auto exemption_words = std::to_array<std::string_view>({
    "no_guard",
    "wrong_clocks",
    "lost_keys",
    "late_commands",
    "other_restarts",
    "odd_options",
    "overload",
    "rollout",
    "no_queue",
    "slow_network",
    "crowd",
    "no_exact_checks",
    "several_servers",
    "surplus_votes",
    "restarted_twin",
    "unverified_adoption",
    "kept_key",
    "inherited_key",
    "last_extension",
    "handed_token",
    "forgotten_releases",
    "closed_unfinished",
    "delayed_command",
    "paused_client",
    "hidden_round",
    "hung_without_key",
    "replaced_renewal",
    "guarded_renewal",
    "clock_step",
    "unusable_record",
    "reconnect",
    "late_start",
    "late_renewal_write",
    "rewritten_release",
    "unwritten_renewal",
    "refused_reentry",
    "slow_node",
    "stale_name",
    "new_master",
    "fence_raises",
    "holding_owner",
    "joining_readers",
    "readers_on_a_node",
    "room_for_both",
    "idle_pause",
    "failed_join",
    "delayed_join",
    "delayed_message",
    "distant_lead",
    "shared_timeout",
    "first_connection",
    "expired_lease",
    "opening",
    "first_stall",
    "tie_break",
    "sick_client",
    "unusable_node",
});
static_assert(static_cast<std::size_t>(exemption::unusable_node) + 1 == exemption_words.size());

// Returns the value of the knob `only_check` that selects this check.
constexpr std::int64_t knob_for(check c) noexcept { return static_cast<std::int64_t>(c) + 1; }

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_CHECKS_H
