// Decides whether an acquire is too late for its time limit, and why (A9). It also decides when a
// waiter that is running out of time makes way for others (W16, W17).

#ifndef REDLOCK_LIB_CORE_WAITING_LATENESS_H
#define REDLOCK_LIB_CORE_WAITING_LATENESS_H

#include <span>

#include "core/safety/ballot.h"
#include "core/safety/lease_config.h"

namespace redlock::core {

struct wait_span {
  time_point start{};
  time_point end = never;

  [[nodiscard]] bool is_half_over(time_point now) const noexcept { return now - start > end - now; }
};

// The time that lock_options::give_up_after leaves an acquire, from the start of the user's call.
struct time_limit : wait_span {
  bool has_started_late = false;  // True if the loop took the call after half of its time (A5).

  [[nodiscard]] bool is_set() const noexcept { return end != never; }
};

// How far the set is that an acquire belongs to. The defaults describe a single resource.
struct set_progress {
  bool has_begun = false;    // True if one of its resources has been attempted.
  bool is_fenced = false;    // Such a set takes another round to give all resources one fence.
  bool has_setback = false;  // True if a resource was refused, or a renewal has failed.
  std::size_t resources_after = 0;  // How many it must still get after this one.
};

// How fast one node answers.
struct node_pace {
  nanoseconds recent;   // The round trip to expect.
  nanoseconds last;     // The latest round trip.
  nanoseconds silence;  // For how long it has owed a reply without sending any; 0 if it owes none.
  nanoseconds suspicion;  // The silence after which it is suspected (A6).
};

struct lateness_facts {
  const lease_config& config;
  time_limit limit;
  time_point now;
  // True if the acquire ends now in any case, so that only the cause is in question.
  bool must_end = false;

  std::span<const node_pace> nodes;
  node_set eligible;  // The nodes that can vote on an acquire.
  // The votes on the open attempt, if there is one. The other nodes have a fault unless eligible.
  ballot votes;
  node_set owing = {};  // The nodes from which the acquire, or else its manager, awaits a reply.

  // The extra round trips that the rounds of a busy manager may take.
  double margin = 0;
  bool joins_first = false;  // True if the acquire must join a queue before its attempt (W5).
  set_progress set = {};

  // True if the acquire has waited for admission or for the loop, or others wait for admission.
  bool is_overloaded = false;
  bool acquires = true;       // False for an adoption or a renewal, which waits for no holder.
  bool is_held_here = false;  // True if the manager's own leases leave no room.
  // True if the acquire has waited behind others, and the lock was last seen held (W15).
  bool is_behind_holder = false;
  // The error of the last attempt that was not cut short, if it still explains the wait.
  std::optional<errc> last_result = {};
};

enum class late_cause : std::uint8_t {
  none,          // There is time for an attempt.
  own_lease,     // The manager's own leases hold the lock.
  last_result,   // See lateness_facts.
  outage,        // Too many nodes cannot vote, or are silent or slow.
  refusal,       // A quorum has replied to the open attempt, and some have refused it.
  others_first,  // See lateness_facts::is_behind_holder.
  setback,       // An earlier failure of the acquire's set.
  overload,      // The nodes answer, but the manager is too busy.
};

struct lateness {
  late_cause cause;
  ballot votes;  // The evidence for an outage or a refusal.
};

[[nodiscard]] lateness judge_lateness(const lateness_facts& facts) noexcept;

struct leave_facts {
  time_point wait_end = never;
  time_point limit_end = never;
  nanoseconds to_quorum{0};  // The round trip of the fastest quorum; 0 if unknown.
  nanoseconds to_lead{0};
  set_progress set = {};
};

// When a waiter leaves the lead's queue, since a later wake-up could not lead to a grant (W16).
struct leave_plan {
  time_point at = never;
  // True if its time limit is about as near as the end of its wait, so that it may fail early (A9).
  bool may_give_up = false;
};

[[nodiscard]] leave_plan plan_leave(const leave_facts& facts) noexcept;

// True if the oldest waiter of an overloaded local queue lets the newest go first (W17). It must
// have used half of its time, and the newest must have twice as much left. So a stream of short
// waits cannot starve a long one.
[[nodiscard]] bool lets_newer_go_first(const wait_span& oldest, const wait_span& newest,
                                       time_point now) noexcept;

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_LATENESS_H
