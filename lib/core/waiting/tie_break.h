// tie_break: decides whether a refused attempt was a split vote, and when to try again (G7).
//
// Rivals that share the votes all roll back. Each has seen the others' tokens in the refusals, so
// they agree on an order without talking to each other, and retry one after the other.

#ifndef REDLOCK_LIB_CORE_WAITING_TIE_BREAK_H
#define REDLOCK_LIB_CORE_WAITING_TIE_BREAK_H

#include <array>
#include <optional>

#include "core/safety/messages.h"

namespace redlock::core {

// Stands for the value of a key: equal for equal values, and ordered alike by all clients.
using holder_id = std::uint64_t;
constexpr holder_id holder_id_of(const operation_id& id, attempt_id attempt) noexcept {
  return id[0] + attempt;
}

// The limits of a tie-break, for one lock (G7) and for a set (S4).
inline constexpr std::uint32_t tie_retries_max = 4;
inline constexpr int tie_timeouts_max = 4;
// Shorter round trips are lost in scheduling noise.
inline constexpr nanoseconds tie_round_trip_min = milliseconds{1};

// Whether `wait` may end before the ordinary retries of a waiter have resolved a split vote.
[[nodiscard]] constexpr bool needs_tie_break(nanoseconds wait, nanoseconds round_trip,
                                             nanoseconds timeout) noexcept {
  return wait <= 32 * round_trip && wait < tie_timeouts_max * timeout;
}

class tie_break {
 public:
  // `timeout`: the node time-out. `start`: of the first attempt.
  tie_break(holder_id self, std::size_t quorum, nanoseconds timeout, time_point start) noexcept;

  // `is_same_try`: it asks for another slot of a semaphore (E7).
  void on_attempt(bool is_same_try, time_point now) noexcept;
  // A reply to the latest attempt, before or after that was decided.
  void on_vote(const reply& r, time_point now) noexcept;
  // A yes to any attempt, however late: that key may have been in a rival's way.
  void on_won_vote() noexcept { has_won_vote_ = true; }
  // The try was refused and rolled back: counting its late votes begins.
  void on_refused(time_point now) noexcept;

  // From on_refused() on, the operation runs until deadline() instead of the end of its wait.
  [[nodiscard]] bool is_active() const noexcept { return is_active_; }
  [[nodiscard]] time_point deadline() const noexcept { return deadline_; }
  [[nodiscard]] nanoseconds round_trip() const noexcept { return round_trip_; }

  [[nodiscard]] bool is_counting() const noexcept { return counts_until_ != never; }
  [[nodiscard]] time_point counts_until() const noexcept { return counts_until_; }
  // Whether no late vote could lead to a retry.
  [[nodiscard]] bool is_refusal_final() const noexcept;
  // Ends the counting. Returns when to try again; `nullopt` if the refusal stands.
  [[nodiscard]] std::optional<time_point> decide(time_point now) noexcept;

 private:
  [[nodiscard]] node_set held_by(holder_id rival) const noexcept;
  [[nodiscard]] std::uint32_t rivals_ahead() const noexcept;

  holder_id self_;
  std::size_t quorum_;
  nanoseconds timeout_;
  time_point deadline_;
  time_point attempt_start_;
  time_point counts_until_ = never;
  nanoseconds round_trip_{0};        // of the slowest vote of this attempt
  nanoseconds usual_round_trip_{0};  // of the slowest node
  node_set refused_;
  std::array<holder_id, nodes_max> holders_{};  // where refused
  std::uint32_t retries_ = 0;
  bool has_won_vote_ = false;
  bool has_changed_permit_ = false;
  bool is_active_ = false;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_TIE_BREAK_H
