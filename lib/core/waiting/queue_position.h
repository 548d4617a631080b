// queue_position: the place of one operation in the queue for its resource, among those of other
// clients, and the operation that it hands the lock on to (rules W). A part of the operation. All
// of it is advice: a grant needs only the votes of a quorum.
//
//                 refused, and a quorum answered              called
//     attempting ────────────────────────────────▶ listed ─────────────▶ attempting, called
//         ▲                                          │                        │
//         └── the key is free, or no news for long ──┘        no quorum answered: hands it on

#ifndef REDLOCK_LIB_CORE_WAITING_QUEUE_POSITION_H
#define REDLOCK_LIB_CORE_WAITING_QUEUE_POSITION_H

#include "core/safety/jitter.h"
#include "core/safety/types.h"

namespace redlock::core {

class queue_position {
 public:
  explicit queue_position(const operation_id& who) noexcept : looks_out_(who[1] % lookouts == 0) {}

  // What the operation knows when it calls a function below.
  struct scene {
    const node_view& nodes;
    std::size_t quorum;
    bool is_fair;    // terms::fair
    bool may_queue;  // it waits, and there is a lead
    lock_mode mode;
    attempt_id attempt;  // the last
    time_point now;
    jitter& random;
    outbox& out;
  };
  // The pause between two attempts. A place in the queue makes it longer, a call makes it shorter.
  struct pause {
    time_point& until;
    time_point latest;  // leaves time for a last attempt
    nanoseconds node_timeout;
    bool has_limit;          // on attempts: the policy times them, whatever the queue says
    bool votes_were_split;   // others got some of the votes in the last attempt
    time_point answered_by;  // when nodes that have not answered the last attempt count as silent
    time_point attempted_at{};  // the start of the last attempt
    bool has_flag = false;      // on some node (E3)
    bool was_outvoted = false;  // refusals alone defeated the last attempt
  };

  // ---- as it waits ----
  void on_attempt() noexcept;
  void on_vote(const reply& r, bool is_lead) noexcept;  // also a late one
  void on_attempt_lost(errc why, const scene& s, const pause& p) noexcept;
  // The attempt was refused, and the next one follows without a pause.
  void keep_turn(const scene& s) noexcept;
  void on_joined(const reply& r, bool pauses, const scene& s, const pause& p) noexcept;
  void on_lead_changed(bool pauses, const scene& s, const pause& p) noexcept;
  void on_prompt() noexcept { is_prompted_ = !is_next_ && !listed_.empty(); }
  void on_wakeup(const wakeup& c, bool pauses, const scene& s, const pause& p) noexcept;
  void join(const scene& s, const pause& p) noexcept;
  void join_when_due(const scene& s, const pause& p) noexcept;
  void on_granted(const scene& s) noexcept;
  void on_given_up(const scene& s) noexcept;
  void leave_queues(const scene& s, bool is_granted = false) noexcept;

  [[nodiscard]] bool is_called() const noexcept { return called_; }  // and takes the kept keys
  // It was woken, or found the lock free as the first in the queue (W4).
  [[nodiscard]] bool has_turn() const noexcept { return called_ || call_ || has_turn_; }
  [[nodiscard]] bool is_other_mode_next() const noexcept { return called_ && is_other_mode_next_; }
  [[nodiscard]] bool is_listed(node_id n) const noexcept { return listed_.contains(n); }
  [[nodiscard]] time_point wake(time_point attempt_at, bool may_queue,
                                time_point answered_by) const noexcept;

  // ---- as it releases ----
  void expect_others(node_set at) noexcept { others_at_ = at, expects_others_ = !at.empty(); }
  void learn_of_others(node_set at) noexcept { reserved_ = reserved_ | at; }
  [[nodiscard]] bool has_met_others() const noexcept { return others_; }
  [[nodiscard]] bool knows_others() const noexcept { return others_ || expects_others_; }
  [[nodiscard]] node_set others_at() const noexcept { return others_at_; }
  // `holds` is false for a release by token: nobody knows whether the lock was held until now, so
  // there is nothing to hand on.
  void on_release(bool holds, time_point confirmed_at, const scene& s) noexcept;
  [[nodiscard]] bool overtook() const noexcept { return overtook_; }
  [[nodiscard]] bool suspects_stale_key() const noexcept { return suspects_stale_key_; }
  [[nodiscard]] queueing of_release(node_id n) const noexcept;
  [[nodiscard]] milliseconds handed_for() const noexcept { return milliseconds{handed_for_ms_}; }
  void on_released(const reply& r) noexcept;
  // The node whose answer tells whether somebody was called.
  [[nodiscard]] std::optional<node_id> caller() const noexcept {
    return knows_others() ? caller_ : std::nullopt;
  }
  // The nodes that keep a key for nobody, which they must drop.
  [[nodiscard]] node_set on_release_settled(node_set released, const scene& s) noexcept;

 private:
  // One in so many releases looks for waiters on other nodes.
  static constexpr std::uint64_t lookouts = 8;

  void join(queueing how, const scene& s, const pause& p) noexcept;
  round_id ask_to_join(node_id n, queueing how, const scene& s) noexcept;
  [[nodiscard]] command next_join(node_id n, queueing how, const scene& s) const noexcept;
  void note_join(const command& c) noexcept;
  [[nodiscard]] bool was_woken_by_lead(const scene& s) const noexcept;
  bool rejoin_before_rollback(const scene& s) noexcept;
  void look_elsewhere(const scene& s) noexcept;
  [[nodiscard]] static bool gives_way(const wakeup& c, const scene& s) noexcept;
  [[nodiscard]] time_point earliest_attempt(const pause& p) const noexcept;
  void hand_on(const scene& s) noexcept;
  void choose_caller(const node_view& nodes) noexcept;

  enum class wish : std::uint8_t { none, last, first };
  bool others_ : 1 = false;          // it has met others that want the lock
  bool expects_others_ : 1 = false;  // an earlier operation of this manager has
  bool is_prompted_ : 1 = false;     // since it last joined
  // A join may have crossed a wake-up, and added the entry again that the wake-up removed (W9).
  bool may_have_rejoined_ : 1 = false;
  bool is_rejoining_ : 1 = false;         // the same, for the join that has no reply yet
  bool has_tried_flag_ : 1 = false;       // it has made an attempt only to set one
  bool has_turn_ : 1 = false;             // in this attempt
  bool was_refused_by_lead_ : 1 = false;  // in this attempt
  bool has_reservation_ : 1 = false;      // perhaps, from the wake-up of this attempt
  bool is_next_ : 1 = false;              // in the next attempt
  bool is_other_mode_next_ : 1 = false;   // by the last wake-up
  bool overtook_ : 1 = false;             // on release (W13)
  bool suspects_stale_key_ : 1 = false;   // on release (W3)
  bool called_ : 1 = false;         // this attempt was called: it may take the keys kept for it
  bool heard_calls_ : 1 = false;    // its lead could call it when it last joined
  bool was_followed_ : 1 = false;   // its release called somebody
  bool hands_on_ : 1 = false;       // on release: its keys are kept for whoever is called
  bool is_fair_ : 1 = false;        // on release
  bool looks_out_ : 1;              // for waiters on other nodes, though it knows of none
  bool call_ = false;               // it was called since the attempt began
  bool looks_ = false;              // it has joined before, and only looks
  bool lead_changed_ = false;       // since it last joined
  wish wish_ = wish::none;          // to join, once a quorum has answered the attempt
  std::uint8_t calls_ = 0;          // in all
  std::uint8_t calls_in_vain_ = 0;  // in a row
  std::uint8_t tries_in_vain_ = 0;  // in a row, at a key that was free on the lead
  std::uint8_t handed_on_ = 0;      // calls in a row that it could not follow
  node_id looked_at_ = 0;           // the last node where others might wait
  std::optional<node_id> caller_;   // through whose queue it was called, or calls the next one
  node_set others_at_;
  node_set heard_;                   // have answered the attempt
  node_set reserved_;                // refused the attempt with a reservation
  node_set listed_;                  // where it may stand in a queue
  std::uint32_t ahead_ = 0;          // of it in the queue, when it last asked
  round_id asked_ = 0;               // the join that the lead has not answered yet
  round_id last_join_ = 0;           // anywhere
  std::uint32_t handed_for_ms_ = 0;  // from handed_since_ until it was released
  time_point look_at_ = never;       // pausing: when to join again
  time_point out_until_{};           // it joins no queue before
  time_point handed_since_ = never;  // without a break, if it was called
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_QUEUE_POSITION_H
