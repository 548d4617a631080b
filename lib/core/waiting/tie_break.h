// tie_break: decides whether a refused attempt was a split vote, and when to retry it (G7).
//
// In a split vote, each rival wins some nodes, and all roll back. Each has seen the others' tokens
// in the refusals. So they can agree on an order without talking to each other, and retry one after
// another.

#ifndef REDLOCK_LIB_CORE_WAITING_TIE_BREAK_H
#define REDLOCK_LIB_CORE_WAITING_TIE_BREAK_H

#include <array>
#include <optional>

#include "core/safety/messages.h"

namespace redlock::core {

// A number that stands for a token. A token gives the same number on every client, so that all
// rivals arrive at the same order.
using holder_id = std::uint64_t;
constexpr holder_id holder_id_of(const operation_id& id, attempt_id attempt) noexcept {
  return id[0] + attempt;
}

// A tie-break ends after this many retries or this many node timeouts, so that an acquire without a
// wait still returns soon. Sets use the same limits (G7, S4).
inline constexpr std::uint32_t tie_retries_max = 4;
inline constexpr int tie_timeouts_max = 4;
// Round trips count as at least this long, since shorter pauses would be lost in scheduling noise.
inline constexpr nanoseconds tie_round_trip_min = milliseconds{1};

// True if `wait` is so short that it may end before ordinary retries have resolved a split vote.
[[nodiscard]] constexpr bool needs_tie_break(nanoseconds wait, nanoseconds round_trip,
                                             nanoseconds timeout) noexcept {
  return wait <= 32 * round_trip && wait < tie_timeouts_max * timeout;
}

class tie_break {
 public:
  // `timeout` is the node timeout, and `start` the start of the first attempt.
  tie_break(holder_id self, std::size_t quorum, nanoseconds timeout, time_point start) noexcept;

  // `is_same_try` is true if the attempt only asks for another permit of a semaphore (E7).
  void on_attempt(bool is_same_try, time_point now) noexcept;
  // Takes a reply to the latest attempt, even one that arrives after the attempt has failed.
  void on_vote(const reply& r, time_point now) noexcept;
  // Notes that a node has said yes to one of this operation's attempts, even if the reply came
  // late. The key that the node set may have blocked a rival.
  void on_won_vote() noexcept { has_won_vote_ = true; }
  // The try was refused and rolled back. This starts the wait for its late votes.
  void on_refused(time_point now) noexcept;

  // True from on_refused() on. The operation then runs until deadline(), instead of the end of its
  // wait.
  [[nodiscard]] bool is_active() const noexcept { return is_active_; }
  [[nodiscard]] time_point deadline() const noexcept { return deadline_; }
  [[nodiscard]] nanoseconds round_trip() const noexcept { return round_trip_; }

  // True while the tie-break waits for late votes.
  [[nodiscard]] bool is_counting() const noexcept { return counts_until_ != never; }
  [[nodiscard]] time_point counts_until() const noexcept { return counts_until_; }
  // True if no late vote could lead to a retry: one rival has a quorum, or the retries are used up.
  [[nodiscard]] bool is_refusal_final() const noexcept;
  // Stops waiting for late votes. Returns when to retry, or nothing if the refusal stands.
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
  nanoseconds round_trip_{0};        // How long the slowest vote on this attempt took.
  nanoseconds usual_round_trip_{0};  // The smoothed round trip of the slowest node.
  node_set refused_;                 // The nodes that have refused this attempt.
  // For each of those nodes, the token that it reported.
  std::array<holder_id, nodes_max> holders_{};
  std::uint32_t retries_ = 0;
  bool has_won_vote_ = false;
  bool has_changed_permit_ = false;
  bool is_active_ = false;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_TIE_BREAK_H
