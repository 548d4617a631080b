// checks: the names of the counted checks, and of the reasons for which a case is not judged. The
// summary prints both, so that an exemption cannot grow unnoticed.

#ifndef REDLOCK_TESTS_SIM_CHECKS_H
#define REDLOCK_TESTS_SIM_CHECKS_H

#include <array>
#include <cstdint>
#include <string_view>

namespace redlock::sim {

// Each safety check needs a world in must_fail_test.cc.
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
  // Timing. Each of these stands for a group of checks, which report their own messages.
  operation_timing,
  call_deadline,
  call_effect,
  node_answer,
  free_lock,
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
inline constexpr auto timing_check_words = std::to_array<std::string_view>(
    {"operation_timing", "call_deadline", "call_effect", "node_answer", "free_lock", "overtaking"});
inline constexpr std::size_t check_count = safety_checks.size() + timing_check_words.size();
static_assert(static_cast<std::size_t>(check::operation_timing) == safety_checks.size());
static_assert(static_cast<std::size_t>(check::overtaking) + 1 == check_count);

// The checks that state the promise. In a covered world, exempting a case of one is a violation.
inline constexpr std::array promise_checks{check::exclusion,    check::lease,
                                           check::valid_until,  check::fence_order,
                                           check::fence_quorum, check::fence_kept};

enum class exemption : std::uint8_t {
  // The world's faults or options rule the check out.
  no_guard,        // the guard is off, or cannot notice the world's faults
  wrong_clocks,    // clocks step or drift beyond what the rule assumes
  lost_keys,       // servers lose keys
  late_commands,   // a command can arrive after its key should have expired (R2)
  other_restarts,  // a restart can be taken for the failover
  odd_options,     // extreme options, or an arbitrary scheduler
  overload,        // a call waits for as long as the nodes keep answering (A1, A2)
  // One case is excused.
  several_servers,      // more than one server set the key, so the voter is unknown
  surplus_votes,        // judged, but not remembered: the votes that counted are unknown
  restarted_twin,       // one server voted under two addresses, before and after a restart (D1)
  unverified_adoption,  // T3
  kept_key,             // N9
  inherited_key,        // it has the expiry of another master
  last_extension,       // R6
  handed_token,         // another operation may use the keys
  forgotten_releases,   // max_locks made the client give them up
  closed_unfinished,    // the operation was destroyed while it owed a release
  delayed_command,      // a pause or an aimed fault held a command back for a TTL (R2)
  // One case of a timing check is excused.
  clock_step,          // the input was a step, which a release ignores
  resend_under_way,    // A4, V8
  reconnect,           // a connection broke shortly before the call, or during it (A7)
  late_start,          // the client was paused when the call was made (A5)
  late_renewal_write,  // its timeout counts from the write (A2)
  unwritten_renewal,   // the same, before that write
  refused_reentry,     // E6
  new_master,          // it may not be connected yet (V8)
  fence_raises,        // each may add a round trip (F2)
  holding_owner,       // E6
  joining_readers,     // E3
  readers_on_a_node,   // they overlap there, but not in their clients
  room_for_both,       // the waiter's part of the lock is reserved
  idle_pause,          // the waiter has been behind one holder for 2 s, and polls less often (W6)
  failed_join,         // an error has answered its join, so it waits for its next attempt (W6)
  delayed_message,     // a message that was delayed before the faults stopped is still on its way
  distant_lead,        // the client has yet to learn of the waiter (W13)
};
inline constexpr auto exemption_words = std::to_array<std::string_view>({
    "no_guard",           "wrong_clocks",        "lost_keys",
    "late_commands",      "other_restarts",      "odd_options",
    "overload",           "several_servers",     "surplus_votes",
    "restarted_twin",     "unverified_adoption", "kept_key",
    "inherited_key",      "last_extension",      "handed_token",
    "forgotten_releases", "closed_unfinished",   "delayed_command",
    "clock_step",         "resend_under_way",    "reconnect",
    "late_start",         "late_renewal_write",  "unwritten_renewal",
    "refused_reentry",    "new_master",          "fence_raises",
    "holding_owner",      "joining_readers",     "readers_on_a_node",
    "room_for_both",      "idle_pause",          "failed_join",
    "delayed_message",    "distant_lead",
});
static_assert(static_cast<std::size_t>(exemption::distant_lead) + 1 == exemption_words.size());

// The value of the knob `only_check` that selects this check.
constexpr std::int64_t knob_for(check c) noexcept { return static_cast<std::int64_t>(c) + 1; }

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_CHECKS_H
