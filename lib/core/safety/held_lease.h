// held_lease: decides how long a granted lease is valid, when it is renewed and refilled, and when
// it is lost (N1 to N9).
//
//                    stop_margin is reached              valid_until is reached
//     grant() ► held ───────────────────────► expiring ─────────────────────────► lost
//                │ ▲ renewals, refills                                              ▲
//                ├─┘                                                                │
//                └── out of time, or no quorum can have the key (N3, D4) ───────────┘
//
// Only the grant, and a renewal that a quorum has confirmed, can move valid_until().

#ifndef REDLOCK_LIB_CORE_SAFETY_HELD_LEASE_H
#define REDLOCK_LIB_CORE_SAFETY_HELD_LEASE_H

#include <memory>

#include "core/safety/quorum_round.h"
#include "core/safety/types.h"

namespace redlock::core {

// key_tracker: records which nodes are known to have the lease's key, and which need a refill.
class key_tracker {
 public:
  explicit key_tracker(std::size_t nodes)
      : nodes_(static_cast<std::uint8_t>(nodes)),
        confirmed_(std::make_unique<time_point[]>(nodes)) {}

  // Node n has confirmed that its key lasts at least until `until`.
  void confirm(node_id n, time_point until) noexcept;
  // Forgets the confirmations of node n, because its clock has stepped (D4) or because it is the
  // same server as another node (D1).
  void void_confirmations(node_id n) noexcept;
  // Returns the nodes whose key is confirmed to last until `t`.
  [[nodiscard]] node_set confirmed_until(time_point t) const noexcept;

  // A node that may have forgotten a vote can still count for a key that it has *kept* (N9). Each
  // yes must then arrive before the previous confirmation ends, so that no rival can have got the
  // node's vote in between. The first yes of that series must have been beyond doubt, or 5 s ago.

  // True if node n has kept the key for a yes that arrives at `now`, to a command from `sent`.
  [[nodiscard]] bool has_kept(node_id n, time_point sent, time_point now) const noexcept {
    return is_unbroken(n, now) && (!waiting_.contains(n) || sent >= wait_end_);
  }
  // Node n has said yes to a renewal or refill. Call this before confirm(). If the yes begins a new
  // series and is not trusted, the node waits for `wait`.
  void on_yes(node_id n, bool is_trusted, time_point now, nanoseconds wait) noexcept;
  void on_key_missing(node_id n) noexcept {
    kept.erase(n);
    lacking_.insert(n);
  }

  // A round has succeeded without the nodes in `missed`. Each of them gets one refill (N2).
  void on_success(node_set missed) noexcept;
  // Marks node n for extra refills, because a refill has failed there (N8).
  void on_refill_failed(node_id n, time_point now) noexcept;
  // Marks node n for extra refills, because the client has reconnected to it (N8).
  void on_reconnected(node_id n) noexcept;
  // The earliest time for the next extra refills.
  [[nodiscard]] time_point extra_refills_at() const noexcept { return extra_refills_at_; }

  // The nodes that gave a vote that counted, and have had the key ever since. A node leaves this
  // set when it is sent a refill that could set the key anew (N9).
  node_set kept;
  // The nodes that missed the last successful round, and have not been refilled since.
  node_set refill_due;
  node_set missing;  // The nodes that may lack the key, and so get extra refills.

 private:
  [[nodiscard]] bool is_unbroken(node_id n, time_point now) const noexcept {
    return now < confirmed_[n] && !lacking_.contains(n);
  }

  node_set lacking_;  // The nodes that have lacked the key since their last yes.
  node_set waiting_;  // The nodes whose key counts as kept only from wait_end_ on.
  std::uint8_t nodes_;
  std::uint8_t doublings_ = 0;  // How often the pause between extra refills has doubled.
  time_point extra_refills_at_{};
  time_point wait_end_{};
  // For each node, until when its key is confirmed. A vector would make each lease larger.
  std::unique_ptr<time_point[]> confirmed_;
};

class held_lease {
 public:
  held_lease(lock_context& context, quorum_round& round)
      : context_(context), round_(round), keys_(context.config->nodes) {}

  // Starts the lease, after the open round has won the lock.
  void grant(time_point until, outbox& out) noexcept;

  // These four functions implement the lock_fsm functions of the same names for a held lease.
  // REQUIRES: the lease is held.
  void advance(time_point now, outbox& out) noexcept;
  void renew(time_point now, outbox& out) noexcept;
  void set_renewal_ttl(milliseconds ttl) noexcept;
  void raise_fence(std::uint64_t fence, time_point now) noexcept;
  // Applies the new settings after lock_fsm::set_config(). REQUIRES: the lease is held.
  void on_config_changed(time_point now) noexcept;
  // Lets a waiting renewal use the nodes that are back. REQUIRES: the lease is held.
  void on_nodes_changed(time_point now) noexcept;
  // Notes how long a reply to the open renewal has taken.
  void on_vote(const reply& r, time_point now) noexcept;
  // Takes a reply to a refill, or to a round that has already closed.
  void on_late_reply(const reply& r, time_point now) noexcept;
  void lose(time_point now, outbox& out) noexcept;
  // The stop signal of the lost lease has fired, so only valid_until() still delays its release.
  void on_stop_signalled() noexcept;
  [[nodiscard]] time_point next_timer() const noexcept;
  // True if the last renewal has failed, and the lease can still start another.
  [[nodiscard]] bool awaits_retry() const noexcept {
    return context_.state == lock_state::held && !round_.is_open() &&
           round_.id() != success_round() && !round_.is_key_lost();
  }
  // True if this queued refill should still be written.
  [[nodiscard]] bool wants_refill(const command& c) const noexcept;
  // True if the lease has a renewal or a refill to make as soon as a node reconnects.
  [[nodiscard]] bool lacks_nodes() const noexcept;

  // Sends the refills that are due, unless may_extend() is false.
  void refill(time_point now, outbox& out) noexcept;
  // True if the lease may send a renewal or refill at `now`, and count the votes on it. False once
  // the stop signal is due, or the lease is lost or released (N1, N5, R5).
  [[nodiscard]] bool may_extend(time_point now) const noexcept;
  // Decides whether a yes to a renewal or refill counts as a vote, given the node's guard (N9). The
  // result is empty if the command is older than the last successful round.
  [[nodiscard]] std::optional<bool> trusts(const reply& yes, time_point now) const noexcept;

  [[nodiscard]] time_point valid_until() const noexcept { return valid_until_; }
  [[nodiscard]] time_point confirmed_at() const noexcept { return confirmed_at_; }
  // The nodes whose key is confirmed to last as long as the lease, and their number.
  [[nodiscard]] node_set confirmed_nodes() const noexcept {
    return keys_.confirmed_until(valid_until_);
  }
  [[nodiscard]] std::size_t nodes_held() const noexcept { return confirmed_nodes().size(); }
  // When a lost lease is released, unless its holder releases it earlier. This is valid_until()
  // once the stop signal has fired. Before that it is a TTL later, in case the signal never fires.
  [[nodiscard]] time_point release_lost_at() const noexcept { return release_lost_at_; }
  // True if the lease is lost, and its stop signal has fired.
  [[nodiscard]] bool is_signalled() const noexcept { return release_lost_at_ == valid_until_; }
  [[nodiscard]] key_tracker& keys() noexcept { return keys_; }

 private:
  void on_success() noexcept;
  void confirm(node_id n, time_point until) noexcept;
  void schedule_renewal() noexcept;
  void open_renewal(time_point now, outbox& out, bool follows_reconnect = false) noexcept;
  void restart_renewal(time_point now, outbox& out) noexcept;
  void check_renewal(time_point now, outbox& out) noexcept;
  void finish_renewal(time_point now, outbox& out) noexcept;
  void send_refill(command c, outbox& out) noexcept;
  [[nodiscard]] bool may_renew_without_the_silent() const noexcept;
  [[nodiscard]] bool is_worth_waiting(time_point now) const noexcept;
  [[nodiscard]] node_set hung_with_key() const noexcept;
  [[nodiscard]] bool may_repeat_refill(node_id n) const noexcept;
  [[nodiscard]] node_set refills_to_repeat() const noexcept;
  [[nodiscard]] std::optional<time_point> start_of(const command& c) const noexcept;
  [[nodiscard]] time_point retry_at(time_point now) const noexcept;
  [[nodiscard]] milliseconds ttl_to_last(time_point from) const noexcept;

  [[nodiscard]] const lease_config& config() const noexcept { return *context_.config; }
  [[nodiscard]] bool renews() const noexcept { return config().renew_every > nanoseconds{0}; }
  [[nodiscard]] bool is_expiring() const noexcept { return context_.state == lock_state::expiring; }
  [[nodiscard]] time_point signal_at() const noexcept {
    return valid_until_ - config().stop_margin;
  }
  // The ID of the last successful round.
  [[nodiscard]] round_id success_round() const noexcept { return refill_round_ - 1; }

  lock_context& context_;
  quorum_round& round_;
  key_tracker keys_;
  time_point valid_until_{};
  time_point confirmed_at_{};    // The start of the last successful round.
  time_point renew_at_ = never;  // When the next renewal is due.
  time_point hold_end_ = never;  // When max_hold ends the lease (N7).
  time_point release_lost_at_ = never;
  // The TTL for the next renewal, and the longest TTL that this lease has used.
  milliseconds renewal_ttl_{0}, longest_ttl_{0};
  round_id refill_round_ = 0;  // The round ID of the refills after the last successful round.
  bool lacks_quorum_ = false;  // True if too few nodes were up for a renewal.
  // True if a reply to the open renewal was so slow that a new round, at the same speed, would not
  // finish before the stop signal.
  bool has_slow_reply_ = false;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_HELD_LEASE_H
