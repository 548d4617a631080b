// waiter_fsm: one operation's place in the queues on the nodes (W4 to W10, W14). It only advises
// when to make the next attempt.
//
//                    it fails               a quorum has replied: join
//     attempting ───────────────► refused ─────────────────────────────► queued ◄─┐ poll
//        ▲   │                       ▲ no quorum: pass the turn on        ▲ │ │ └─┘
//        │   │ it fails, although    │                                    │ │ │
//        │   └─ it was woken ──► turn_failed ── a quorum: join in front ──┘ │ │
//        ├──────────────── the key is free, or the queue does not move ─────┘ │
//        └───────────────────────── woken ◄── a wake-up, in any state ────────┘

#ifndef REDLOCK_LIB_CORE_WAITING_WAITER_FSM_H
#define REDLOCK_LIB_CORE_WAITING_WAITER_FSM_H

#include "core/safety/request_port.h"
#include "core/waiting/handover.h"

namespace redlock::core {

// It is this operation's turn, says the queue of a node (W2).
struct wakeup {
  node_id from = 0;
  bool has_token = true;            // the keys are reserved for it; otherwise they are free
  bool is_contested = false;        // a writer, perhaps in no queue, has left its flag (E3)
  bool is_other_mode_next = false;  // in the queue, behind those woken with it (E5)
  nanoseconds streak{0};            // how long hand-overs have continued (W11)
  permit_id free_permit = 0;        // of a semaphore: one that is free there
};

// How long a waiter near the front of the queue pauses between two polls (W6). `ahead` is the
// number of waiters before it, and `key_left` the TTL of the holder's key, or 0 if unknown.
[[nodiscard]] nanoseconds poll_after(std::uint32_t ahead, bool is_subscribed, nanoseconds key_left,
                                     std::uint64_t random) noexcept;

class waiter_fsm {
 public:
  enum class state : std::uint8_t { attempting, refused, turn_failed, queued, woken };

  // The pause between two tries.
  struct context {
    request_port& port;
    const node_view& nodes;
    const ballot& last_votes;  // of the attempt before
    time_point retry_at;
    time_point retry_limit;  // leaves time for a last attempt
    bool is_pausing;         // if not, an attempt is under way or follows at once
    bool may_queue;          // it waits, and there is a lead
    bool has_limit;          // on attempts, so that the retry policy times them
    bool has_flag;           // on some node (E3)
  };

  // These return when the next attempt is due.
  [[nodiscard]] time_point on_attempt_failed(errc why, context c) noexcept;
  [[nodiscard]] time_point on_joined(const reply& r, const context& c) noexcept;
  [[nodiscard]] time_point on_wakeup(const wakeup& w, const context& c) noexcept;
  [[nodiscard]] time_point on_lead_changed(context c) noexcept;
  [[nodiscard]] time_point join_when_due(const context& c) noexcept;
  [[nodiscard]] time_point join(queueing how, const context& c) noexcept;
  // When to call join_when_due(). `answered_by`: the deadline of the last attempt.
  [[nodiscard]] time_point next_timer(bool may_queue, time_point answered_by) const noexcept;

  void on_attempt() noexcept;
  void on_vote(const reply& r, bool is_lead) noexcept;  // also a late one
  // The attempt was refused, and the next one follows without a pause.
  void keep_turn(const context& c) noexcept;
  void on_prompt() noexcept { is_prompted_ = !is_first_ && !listed_.empty(); }
  void on_finished(request_port& port, bool was_granted) noexcept;

  [[nodiscard]] state where() const noexcept { return state_; }
  [[nodiscard]] bool was_woken() const noexcept { return turn_ == turn::woken; }  // for its attempt
  [[nodiscard]] bool has_turn() const noexcept {
    return turn_ != turn::none || state_ == state::woken;
  }
  [[nodiscard]] bool is_other_mode_next() const noexcept {
    return was_woken() && is_other_mode_next_;
  }
  [[nodiscard]] bool is_listed(node_id n) const noexcept { return listed_.contains(n); }

  known_waiters others;

 private:
  // Why the latest attempt may take reservations (W4).
  enum class turn : std::uint8_t { none, first_in_queue, woken };

  bool send_join(node_id n, queueing how, const context& c, bool before_rollback = false) noexcept;
  void end_failed_turn(const context& c) noexcept;
  [[nodiscard]] bool may_join(const context& c) const noexcept;
  void join_elsewhere(const context& c) noexcept;
  void leave_queues(request_port& port, bool was_granted = false) noexcept;
  void pass_turn(request_port& port) noexcept;
  [[nodiscard]] time_point on_key_free(const reply& r, const context& c) noexcept;
  [[nodiscard]] time_point on_key_taken(const reply& r, const context& c) noexcept;
  [[nodiscard]] bool was_woken_by_lead(const context& c) const noexcept;
  [[nodiscard]] bool has_heard_quorum(const context& c) const noexcept;
  [[nodiscard]] time_point earliest_attempt(const context& c) const noexcept;

  time_point poll_at_ = never;
  time_point stays_out_until_{};  // of the queues (W8)
  node_set heard_;                // have replied to the attempt
  node_set listed_;               // may have its queue entry
  std::uint32_t last_join_ = 0;
  std::uint32_t awaited_join_ = 0;      // that the lead has not answered
  std::optional<std::uint32_t> ahead_;  // waiters, by the last reply since it joined anew
  // In milliseconds and narrow, since every lease has them.
  std::uint32_t joined_at_ = 0;   // when the awaited join was sent; wraps around
  std::uint16_t reply_time_ = 0;  // of the last join, or of the slowest node at a later refusal
  state state_ = state::attempting;
  turn turn_ = turn::none;
  node_id last_other_queue_ = 0;        // the last node that join_elsewhere() asked
  std::uint8_t wakeups_ = 0;            // in all
  std::uint8_t failed_turns_ = 0;       // in a row
  std::uint8_t passed_turns_ = 0;       // in all
  std::uint8_t quick_retries_ = 0;      // in a row, for a key that seemed free or split
  bool is_first_ : 1 = false;           // in the queue, with the key free
  bool is_prompted_ : 1 = false;        // since it last joined (W9)
  bool is_rejoining_ : 1 = false;       // the awaited join may cross a wake-up (W9)
  bool may_have_rejoined_ : 1 = false;  // a join has added the entry that a wake-up removed
  bool was_subscribed_ : 1 = false;     // when it last joined
  bool has_new_lead_ : 1 = false;       // since it last joined
  bool has_tried_flag_ : 1 = false;     // it has made an attempt only to set one
  bool has_reservation_ : 1 = false;    // perhaps, from the wake-up for its attempt
  bool is_other_mode_next_ : 1 = false;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_WAITER_FSM_H
