// How a release hands the lock over to a waiter (W2, W3, W10, W11, W13).

#ifndef REDLOCK_LIB_CORE_WAITING_HANDOVER_H
#define REDLOCK_LIB_CORE_WAITING_HANDOVER_H

#include "core/safety/request_port.h"
#include "core/waiting/node_view.h"

namespace redlock::core {

// How long a key stays reserved for a woken waiter. It is longer than most waiters' round trips.
inline constexpr milliseconds reserved_for{100};

// After this long of continuous hand-overs, clients that do not queue get a chance (W11).
inline constexpr nanoseconds streak_max = std::chrono::seconds{1};

// What an operation has learned about other waiters.
struct known_waiters {
  time_point streak_start = never;  // when the hand-overs that woke it began
  node_set waiters_at = {};         // where others were last seen waiting
  node_set reserved = {};           // refused its last attempt with a reservation
  std::optional<node_id> woken_by = {};
  bool has_met_others = false;
  bool expects_others = false;  // an earlier operation of this manager has met some
  bool was_refused_by_lead = false;

  void expect_others(node_set at) noexcept {
    waiters_at = at;
    expects_others = !at.empty();
  }
  [[nodiscard]] bool knows_others() const noexcept { return has_met_others || expects_others; }
};

struct release_facts {
  bool is_fair = true;
  bool was_held = true;  // false for a release by token, which has nothing to hand over
  bool has_unused_wakeup = false;
  bool counts_everywhere = false;  // it counts the waiters on all nodes, even if it knows of none
  time_point confirmed_at{};       // the start of the lease's last successful round
  time_point now{};
};

// The default wakes nobody and reserves nothing.
struct handover_plan {
  std::uint32_t streak_ms = 0;
  std::optional<node_id> wake_node = {};  // the node that wakes the next waiter
  queueing on_wake_node = queueing::none;
  queueing on_others = queueing::none;
  bool expects_waiter : 1 = false;      // on the waker
  bool awaits_wake_node : 1 = false;    // the release is not over before that node has replied
  bool overtook : 1 = false;            // W13
  bool suspects_stale_key : 1 = false;  // W3
};

[[nodiscard]] handover_plan plan_handover(const known_waiters& seen, const node_view& nodes,
                                          const release_facts& facts) noexcept;

// Follows a plan through one release: the hints of its commands, their replies, and the end.
class handover {
 public:
  // Returns the nodes whose replies the release should wait for.
  [[nodiscard]] node_set begin(const handover_plan& plan, known_waiters& seen) noexcept;
  [[nodiscard]] queue_hints hints_for(const command& release, bool had_turn) const noexcept;
  void on_reply(const reply& r, known_waiters& seen) noexcept;
  // Returns the nodes whose reservations no waiter will use. `queues`: the nodes that can keep one.
  [[nodiscard]] node_set end(known_waiters& seen, node_set queues,
                             request_port& port) const noexcept;

 private:
  [[no_unique_address]] handover_plan plan_;
  bool has_woken_next_ = false;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_HANDOVER_H
