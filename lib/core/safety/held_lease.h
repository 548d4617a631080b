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

#include "core/safety/key_tracker.h"
#include "core/safety/quorum_round.h"

namespace redlock::core {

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
  void settle_renewal(time_point now, outbox& out) noexcept;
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
