// coverage: what happened in a set of worlds. A simulator that meets no fault finds no fault: what
// was never reached is listed.

#ifndef REDLOCK_TESTS_SIM_COVERAGE_H
#define REDLOCK_TESTS_SIM_COVERAGE_H

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/lock_operation.h"
#include "core/words.h"
#include "sim/checks.h"

namespace redlock::sim {

// What guards are about, as clients meet it. The names are printed.
enum class watched : std::uint8_t {
  vote_refused,  // by a node that could have been asked
  restarted,
  promoted,
  unverified,
  stepped,     // a clock, forward
  voided,      // … by the look behind a vote
  waited_out,  // a guard ended, and its node is asked again
  duplicate,   // a node is the same server as one before it
  overdue,     // an attempt or adoption won its quorum too late (G8)
  discounted,  // a renewal vote was requested too early (N9)
  extended,    // a refill found the key that an unverified node has kept (N9)
};
inline constexpr std::array<std::string_view, 11> watched_words{
    "vote_refused", "restarted", "promoted", "unverified", "stepped",  "voided",
    "waited_out",   "duplicate", "overdue",  "discounted", "extended",
};

// What happens to those who wait in a queue. The names are printed.
enum class queueing_event : std::uint8_t {
  told,       // of its turn
  in_vain,    // a wake-up that nobody gets whom the node thinks it told
  took_over,  // a key that was handed on
  silent      // a node that leads nobody for that
};
inline constexpr std::array<std::string_view, 4> turn_words{"told", "in_vain", "took_over",
                                                            "silent"};

// What happens to a lock that several may hold. The names are printed.
enum class sharing : std::uint8_t {
  readers,    // at the same time
  one_owner,  // entered again
  permits,    // of one semaphore
  sets,       // of several resources
  flagged,    // somebody is kept out by a writer who waits
  deadlock    // two would wait for each other
};
inline constexpr std::array<std::string_view, 6> sharing_words{"readers", "one_owner", "permits",
                                                               "sets",    "flagged",   "deadlock"};

// The batches that servers get (rules B). The first six are protocol::batch_kind.
enum class batching : std::uint8_t {
  acquires,
  renewals,
  releases,
  entry_acquires,
  entry_renewals,
  entry_releases,
  rejected,
  item_failed
};
inline constexpr std::array<std::string_view, 8> batching_words{
    "acquires",       "renewals",       "releases", "entry_acquires",
    "entry_renewals", "entry_releases", "rejected", "item_failed"};

// Rare cases in which a bug was once found. regression_test.cc must reach each. The names are
// printed.
enum class corner : std::uint8_t {
  overtaken_without_lead,             // by a grant whose quorum lacks the lead (W13)
  look_before_join,                   // a subscribed waiter looks at another node first (W10)
  late_yes_to_reopened_attempt,       // and the next attempt is refused without a yes (G7, A4)
  wait_ends_unsent_reopened_attempt,  // G4, A4
  outage_ends_before_admission,       // in the instant in which its wait is seen to be over (A3)
  holder_presumed_after_slow_win,     // the last attempt had a quorum, but too late (W15)
  join_reply_after_the_wait,          // while the last attempt has yet to start (W15)
  yes_released_a_ttl_late,            // the release had been given up (R2)
  acquire_unsent_on_fresh_node,       // after a pause, and the failure shows it (A4)
  outage_shows_refused_reentry,       // on a node where the lock was free (E6)
  release_waits_for_window,           // A2
  release_lost_while_vote_is_up,      // on another server (R2, V8)
  step_after_shorter_renewal,         // the lease stays held on its earlier validity (D4)
};
inline constexpr auto corner_words = std::to_array<std::string_view>(
    {"overtaken_without_lead", "look_before_join", "late_yes_to_reopened_attempt",
     "wait_ends_unsent_reopened_attempt", "outage_ends_before_admission",
     "holder_presumed_after_slow_win", "join_reply_after_the_wait", "yes_released_a_ttl_late",
     "acquire_unsent_on_fresh_node", "outage_shows_refused_reentry", "release_waits_for_window",
     "release_lost_while_vote_is_up", "step_after_shorter_renewal"});
static_assert(static_cast<std::size_t>(corner::step_after_shorter_renewal) + 1 ==
              corner_words.size());

// What befalls a world. The names are printed.
enum class fault : std::uint8_t {
  delayed,
  cut,
  cut_reply,
  batch_error,
  executed_late,
  lost,
  hung,
  block,
  part,
  stop_node,
  slow_node,
  refuse,
  fail_lookup,
  lose_flows,
  crash_node,
  flush_scripts,
  out_of_memory,
  errors,
  replica,
  deny,
  stranger,
  stuck_key,
  clock_back,
  suspend,
  pause,
  die,
  cut_wakeups,
  lose_wakeups,
  lose_queue,
  fragment,
  deny_queues,
  restart_client,
  rollout,
  amnesia,
  failover,
  flush_all,
  evict,
  lose_key,
  overwrite,
  clock_forward,
  aimed,
  snapshot,
  erase_promotion,
  split_brain,
  returning_owner,
  migration,
  other_shards,  // a cluster gains or loses a shard
  stale_name,
  forced_failover,
  several_leaders,
  early_failback,  // a failover's leader hears that its old master is the master again
  long_pause,      // of a client, for longer than a guard
  long_stop,       // the same of a server
  slow_load,
  durable_restart,
  replace_server,
  widespread,  // one fault hits several servers at once
  ttl_limit_change,
  wall_ahead,  // a client's wall clock, by more than a guard
  wall_behind,
  paused_failover,
  slots_moved,  // a migration has completed
};
inline constexpr std::array<std::string_view, 62> fault_words{"delayed",
                                                              "cut",
                                                              "cut_reply",
                                                              "batch_error",
                                                              "executed_late",
                                                              "lost",
                                                              "hung",
                                                              "block",
                                                              "part",
                                                              "stop_node",
                                                              "slow_node",
                                                              "refuse",
                                                              "fail_lookup",
                                                              "lose_flows",
                                                              "crash_node",
                                                              "flush_scripts",
                                                              "out_of_memory",
                                                              "errors",
                                                              "replica",
                                                              "deny",
                                                              "stranger",
                                                              "stuck_key",
                                                              "clock_back",
                                                              "suspend",
                                                              "pause",
                                                              "die",
                                                              "cut_wakeups",
                                                              "lose_wakeups",
                                                              "lose_queue",
                                                              "fragment",
                                                              "deny_queues",
                                                              "restart_client",
                                                              "rollout",
                                                              "amnesia",
                                                              "failover",
                                                              "flush_all",
                                                              "evict",
                                                              "lose_key",
                                                              "overwrite",
                                                              "clock_forward",
                                                              "aimed",
                                                              "snapshot",
                                                              "erase_promotion",
                                                              "split_brain",
                                                              "returning_owner",
                                                              "migration",
                                                              "other_shards",
                                                              "stale_name",
                                                              "forced_failover",
                                                              "several_leaders",
                                                              "early_failback",
                                                              "long_pause",
                                                              "long_stop",
                                                              "slow_load",
                                                              "durable_restart",
                                                              "replace_server",
                                                              "widespread",
                                                              "ttl_limit_change",
                                                              "wall_ahead",
                                                              "wall_behind",
                                                              "paused_failover",
                                                              "slots_moved"};

class coverage {
 public:
  using count = std::uint64_t;

  void saw(fault f) noexcept { ++faults_[static_cast<std::size_t>(f)]; }
  void saw(watched w) noexcept { ++watched_[static_cast<std::size_t>(w)]; }
  void saw(queueing_event t) noexcept { ++turns_[static_cast<std::size_t>(t)]; }
  void saw(sharing s) noexcept { ++sharings_[static_cast<std::size_t>(s)]; }
  void saw(batching b) noexcept { ++batches_[static_cast<std::size_t>(b)]; }
  void saw(corner c) noexcept { ++corners_[static_cast<std::size_t>(c)]; }
  void saw_judged(check c) noexcept { ++judged_[static_cast<std::size_t>(c)]; }
  void saw_exempt(check c, exemption why) noexcept {
    ++exempt_[static_cast<std::size_t>(c)][static_cast<std::size_t>(why)];
  }
  void saw_free(std::int64_t span) noexcept { free_ = std::max(free_, span); }
  void saw_overtaken(std::uint64_t by) noexcept { overtaken_ = std::max(overtaken_, by); }
  void saw(core::event n) noexcept { ++news_[static_cast<std::size_t>(n)]; }
  void saw(core::lock_operation::state from, core::lock_operation::state to) noexcept {
    ++moves_[static_cast<std::size_t>(from)][static_cast<std::size_t>(to)];
  }
  void saw(core::verb v, answer a) noexcept {
    ++answers_[static_cast<std::size_t>(v)][static_cast<std::size_t>(a)];
  }
  void saw_world(count events) noexcept {
    ++worlds_;
    events_ += events;
  }

  void saw_covered_world() noexcept { ++covered_worlds_; }
  void saw_judged_if_covered(check c) noexcept { ++covered_judged_[static_cast<std::size_t>(c)]; }

  coverage& operator+=(const coverage& o) noexcept;

  [[nodiscard]] count worlds() const noexcept { return worlds_; }
  [[nodiscard]] count covered_worlds() const noexcept { return covered_worlds_; }
  [[nodiscard]] count of(fault f) const noexcept { return faults_[static_cast<std::size_t>(f)]; }
  [[nodiscard]] count of(core::event n) const noexcept {
    return news_[static_cast<std::size_t>(n)];
  }
  [[nodiscard]] count of(corner c) const noexcept { return corners_[static_cast<std::size_t>(c)]; }
  [[nodiscard]] count judged(check c) const noexcept {
    return judged_[static_cast<std::size_t>(c)];
  }
  [[nodiscard]] count judged_if_covered(check c) const noexcept {
    return covered_judged_[static_cast<std::size_t>(c)];
  }
  [[nodiscard]] count of(exemption why) const noexcept;  // in all checks

  // For people, several lines.
  [[nodiscard]] std::string summary() const;

  // What there is and was not reached: "fault hung", "move held -> lost", "acquire: replica".
  [[nodiscard]] std::vector<std::string> missing() const;

 private:
  [[nodiscard]] std::string check_summary() const;

  count worlds_ = 0, covered_worlds_ = 0, events_ = 0;
  std::array<count, fault_words.size()> faults_{};
  std::array<count, watched_words.size()> watched_{};
  std::array<count, turn_words.size()> turns_{};
  std::array<count, sharing_words.size()> sharings_{};
  std::array<count, batching_words.size()> batches_{};
  std::array<count, corner_words.size()> corners_{};
  std::array<count, check_count> judged_{}, covered_judged_{};
  std::array<std::array<count, exemption_words.size()>, check_count> exempt_{};
  std::int64_t free_ = 0;  // the longest that it was free while somebody waited, after all faults
  count overtaken_ = 0;    // how often one of an orderly queue was, at most
  std::array<count, 9> news_{};
  std::array<std::array<count, 10>, 10> moves_{};
  std::array<std::array<count, answer_words.size()>, core::verb_words.size()> answers_{};
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_COVERAGE_H
