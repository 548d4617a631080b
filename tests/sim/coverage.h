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

// The batches that servers get (rules B). The first three are protocol::batch_kind.
enum class batching : std::uint8_t { acquires, renewals, releases, rejected, item_failed };
inline constexpr std::array<std::string_view, 5> batching_words{"acquires", "renewals", "releases",
                                                                "rejected", "item_failed"};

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
};
inline constexpr std::array<std::string_view, 47> fault_words{"delayed",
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
                                                              "early_failback"};

class coverage {
 public:
  using count = std::uint64_t;

  void saw(fault f) noexcept { ++faults_[static_cast<std::size_t>(f)]; }
  void saw(watched w) noexcept { ++watched_[static_cast<std::size_t>(w)]; }
  void saw(queueing_event t) noexcept { ++turns_[static_cast<std::size_t>(t)]; }
  void saw(sharing s) noexcept { ++sharings_[static_cast<std::size_t>(s)]; }
  void saw(batching b) noexcept { ++batches_[static_cast<std::size_t>(b)]; }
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

  coverage& operator+=(const coverage& o) noexcept;

  [[nodiscard]] count worlds() const noexcept { return worlds_; }
  [[nodiscard]] count of(fault f) const noexcept { return faults_[static_cast<std::size_t>(f)]; }
  [[nodiscard]] count of(core::event n) const noexcept {
    return news_[static_cast<std::size_t>(n)];
  }

  // For people, several lines.
  [[nodiscard]] std::string summary() const;

  // What there is and was not reached: "fault hung", "move held -> lost", "acquire: replica".
  [[nodiscard]] std::vector<std::string> missing() const;

 private:
  count worlds_ = 0, events_ = 0;
  std::array<count, fault_words.size()> faults_{};
  std::array<count, watched_words.size()> watched_{};
  std::array<count, turn_words.size()> turns_{};
  std::array<count, sharing_words.size()> sharings_{};
  std::array<count, batching_words.size()> batches_{};
  std::int64_t free_ = 0;  // the longest that it was free while somebody waited, after all faults
  count overtaken_ = 0;    // how often one of an orderly queue was, at most
  std::array<count, 9> news_{};
  std::array<std::array<count, 10>, 10> moves_{};
  std::array<std::array<count, answer_words.size()>, core::verb_words.size()> answers_{};
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_COVERAGE_H
