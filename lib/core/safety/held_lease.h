// held_lease: the validity of a granted lease, its renewals and refills, and its loss (rules N).
//
//                    stop_margin is reached              valid_until is reached
//     grant() ► held ───────────────────────► expiring ─────────────────────────► lost
//                │ ▲ renewals, refills                                              ▲
//                ├─┘                                                                │
//                └── out of time, or no quorum can have the key (N3, D4) ───────────┘
//
// Only grant() and a renewal that a quorum has confirmed move valid_until().

#ifndef REDLOCK_LIB_CORE_SAFETY_HELD_LEASE_H
#define REDLOCK_LIB_CORE_SAFETY_HELD_LEASE_H

#include <vector>

#include "core/safety/quorum_round.h"
#include "core/safety/types.h"

namespace redlock::core {

// key_tracker: which nodes are known to have a lease's key, and which are due for a refill (N2, N8,
// N9).
class key_tracker {
 public:
  explicit key_tracker(std::size_t nodes) : confirmed_(nodes) {}

  // The node has confirmed that the key lasts until `until`.
  void confirm(node_id n, time_point until) noexcept;
  // The node's confirmations are void (D1, D4).
  void void_confirmations(node_id n) noexcept;
  [[nodiscard]] node_set confirmed_until(time_point t) const noexcept;

  // A round has succeeded without these nodes. Each gets one refill (N2).
  void on_success(node_set missed) noexcept;
  // Such a refill has failed, or the node has a new connection. It gets extra refills (N8).
  void on_refill_failed(node_id n, time_point now) noexcept;
  void on_reconnected(node_id n) noexcept;
  [[nodiscard]] time_point extra_refills_at() const noexcept { return extra_refills_at_; }

  node_set kept;        // have had the key since a yes that counted, without a refill (N9)
  node_set refill_due;  // missed the last successful round, and were not refilled since
  node_set missing;     // may lack the key in spite of that refill

 private:
  std::uint8_t doublings_ = 0;
  time_point extra_refills_at_{};
  std::vector<time_point> confirmed_;
};

class held_lease {
 public:
  held_lease(lock_context& context, quorum_round& round)
      : context_(context), round_(round), keys_(context.config->nodes) {}

  // The open round has won the lock.
  void grant(time_point until, outbox& out) noexcept;

  // REQUIRES for these: the lease is held. lock_fsm.h describes them.
  void advance(time_point now, outbox& out) noexcept;
  void renew(time_point now, outbox& out) noexcept;
  void set_renewal_ttl(milliseconds ttl) noexcept;
  void raise_fence(std::uint64_t fence, time_point now) noexcept;
  void on_config_changed(time_point now) noexcept;
  void on_nodes_changed(time_point now) noexcept;
  void on_late_reply(const reply& r, time_point now) noexcept;
  void lose(time_point now, outbox& out) noexcept;
  [[nodiscard]] time_point next_timer() const noexcept;
  [[nodiscard]] bool wants_refill(const command& c) const noexcept;
  [[nodiscard]] bool lacks_nodes() const noexcept;

  void refill(time_point now, outbox& out) noexcept;  // does nothing unless it may_extend()
  // Whether a renewal or refill may be sent, or counted, at `now` (N1, N5, R5).
  [[nodiscard]] bool may_extend(time_point now) const noexcept;
  // Whether a yes to a renewal or refill counts as a vote (N9). Empty if its round is outdated.
  [[nodiscard]] std::optional<bool> trusts(const reply& yes) const noexcept;

  [[nodiscard]] time_point valid_until() const noexcept { return valid_until_; }
  [[nodiscard]] time_point confirmed_at() const noexcept { return confirmed_at_; }
  [[nodiscard]] std::size_t nodes_held() const noexcept {
    return keys_.confirmed_until(valid_until_).size();
  }
  // A lost lease is released by then, even if the holder's code never lets the stop signal finish.
  [[nodiscard]] time_point release_lost_at() const noexcept { return release_lost_at_; }
  [[nodiscard]] key_tracker& keys() noexcept { return keys_; }

 private:
  void on_success() noexcept;
  void confirm(node_id n, time_point until) noexcept;
  void schedule_renewal() noexcept;
  void open_renewal(time_point now, outbox& out) noexcept;
  void restart_renewal(time_point now, outbox& out) noexcept;
  void check_renewal(time_point now, outbox& out) noexcept;
  void finish_renewal(time_point now, outbox& out) noexcept;
  void send_refill(command c, outbox& out) noexcept;
  [[nodiscard]] bool may_renew_without_the_silent() const noexcept;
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
  [[nodiscard]] round_id success_round() const noexcept { return refill_round_ - 1; }

  lock_context& context_;
  quorum_round& round_;
  key_tracker keys_;
  time_point valid_until_{};
  time_point confirmed_at_{};  // the start of the last successful round
  time_point renew_at_ = never;
  time_point hold_end_ = never;  // N7
  time_point release_lost_at_ = never;
  milliseconds renewal_ttl_{0}, longest_ttl_{0};
  round_id refill_round_ = 0;  // the id of the refills that follow that round
  bool lacks_quorum_ = false;  // too few nodes are up to renew
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_HELD_LEASE_H
