// lock_fsm: the safety kernel of one operation. It alone decides whether a lease is held, until
// when and with which fence, and it alone sends commands that set, extend or delete a holder's key.
// It does not know when to try. Inputs are calls, outputs are values, and `now` never goes back.
//
//            start_attempt()             a quorum in time (G3, G8)
//     idle ─────────────────► acquiring ───────────────────────────► held, expiring (held_lease.h)
//       ▲                         │                                    │            │
//       └──── failed: roll back ──┘                          release() ▼            ▼
//                                                                  releasing       lost
//     abandon(), in idle or acquiring                                  │            │
//       └────────────────────────────► ended ◄── a quorum, or timeout ─┘            │
//                                        ▲                                          │
//                                        └────────────── stop_signalled() ──────────┘
//
// With a token from another lease, the operation never makes an acquire attempt (T1):
//
//     adopt:    idle ── start_attempt() ──► adopting ──► held, or detached if it fails (T3)
//     release:  idle ── release() ──► releasing
// detach() leads from held or lost to detached, and release_after() from held through releasing to
// detached. An ended operation still resends its releases until they are confirmed or the keys must
// have expired (R2).

#ifndef REDLOCK_LIB_CORE_SAFETY_LOCK_FSM_H
#define REDLOCK_LIB_CORE_SAFETY_LOCK_FSM_H

#include <string_view>

#include "core/safety/held_lease.h"
#include "util/text.h"

namespace redlock::core {

enum class lock_purpose : std::uint8_t {
  acquire,
  adopt,
  release_token,
  // Releases a value that is not in the token format. Its writer may use it again, so each node is
  // asked only once, and only while the caller waits (R2).
  release_value,
};

// What the caller of start_attempt() may choose.
struct attempt_request {
  time_point deadline = never;  // can only shorten the attempt
  permit_id permit = 0;         // of a semaphore, the same on all nodes (E7)
};

class lock_fsm {
 public:
  // Keeps a reference to `config`.
  lock_fsm(const lease_config& config, const operation_id& id, const node_availability& nodes);
  lock_fsm(const lock_fsm&) = delete;
  lock_fsm& operator=(const lock_fsm&) = delete;

  // ---- Requests that are safe at any time. They do nothing to a granted lease. ----

  void start_attempt(const attempt_request& request, time_point now, outbox& out) noexcept;
  // Ends an operation that has not been granted, and rolls back its attempt.
  void abandon(errc why, outbox& out) noexcept;
  // Deletes the reservations and flags of an ended operation on these nodes.
  void drop(node_set nodes, outbox& out) noexcept;

  // ---- The holder's calls ----

  // Works with attempt k of another operation's token. REQUIRES: before any attempt; k > 0.
  void use_token(lock_purpose purpose, attempt_id k, time_point now) noexcept;
  // Starts a renewal, or joins the one under way. REQUIRES: held, after advance().
  void renew(time_point now, outbox& out) noexcept { lease_.renew(now, out); }
  // Sets the TTL of later renewals, and drops a round with another one. REQUIRES: held; renewed on
  // request only, unless it is the lease's own TTL; at most max_ttl.
  void set_renewal_ttl(milliseconds ttl) noexcept { lease_.set_renewal_ttl(ttl); }
  // Makes a renewal due that raises the lease's fence to at least `fence` (S3). REQUIRES: held.
  void raise_fence(std::uint64_t fence, time_point now) noexcept;
  // max_hold counts from now. REQUIRES: held; the same ttl.
  void set_config(const lease_config& config, time_point now) noexcept;
  // Reports its result once a quorum and `awaited` have replied, or after a node timeout. REQUIRES:
  // held, or idle with a token to release.
  void release(node_set awaited, time_point now, outbox& out) noexcept;
  // Ends the lease, and extends its keys to `ttl` instead of deleting them (R6). REQUIRES: held.
  void release_after(milliseconds ttl, time_point now, outbox& out) noexcept;
  void detach() noexcept;  // REQUIRES: held or lost
  // The holder's thread has seen the validity end first (N4).
  void holder_saw_expiry(time_point now, outbox& out) noexcept;
  void stop_signalled(outbox& out) noexcept;  // after event::lost
  void forget_releases() noexcept;            // those to nodes that are down; REQUIRES: over

  // ---- Time, nodes and replies ----

  enum class outcome : std::uint8_t { none, granted, attempt_failed, released };
  // Applies the time and the votes so far.
  outcome advance(time_point now, outbox& out) noexcept;
  void on_timer(time_point read_until) noexcept { round_.on_timer(read_until); }
  void refill(time_point now, outbox& out) noexcept { lease_.refill(now, out); }
  void resend_releases(time_point now, outbox& out) noexcept;

  void set_nodes(const node_availability& nodes) noexcept;
  void on_nodes_changed(time_point now) noexcept;  // after set_nodes()
  void on_reconnected(node_id n) noexcept;
  void on_clock_step(node_id n, time_point now, outbox& out) noexcept;
  // A wake-up names a released value, which this operation may take over if it is a token (T2).
  void on_handed_over(std::string_view value, bool is_token);

  // Whether a command that no node has run yet should still be written (R3, R5, N1).
  [[nodiscard]] bool wants(const command& c, time_point now) const noexcept;
  void on_written(const command& c, time_point now) noexcept;
  // Each reply goes through screen(), which may discount it, then advance() and on_reply().
  void filter_reply(reply& r, time_point now) noexcept;
  void on_reply(const reply& r, time_point now, outbox& out) noexcept;
  // The same for all nodes (F1). `read` returns the time in microseconds. REQUIRES: fenced.
  template <class Clock>
  [[nodiscard]] std::uint64_t fence_hint(Clock read) noexcept {
    return round_.fence_hint(read);
  }
  [[nodiscard]] jitter& random() noexcept { return context_.random; }

  // ---- Queries ----

  [[nodiscard]] time_point next_deadline() const noexcept;  // when to call advance() at the latest
  [[nodiscard]] time_point next_timeout() const noexcept {  // when to call on_timer() before that
    return round_.is_open() ? round_.deadline() : never;
  }
  [[nodiscard]] bool discounts(const reply& r) const noexcept;  // a yes that is no vote (N9)
  [[nodiscard]] bool waits_for_nodes() const noexcept;  // has work for a node that is not up
  [[nodiscard]] lock_state state() const noexcept { return context_.state; }
  [[nodiscard]] bool is_pending() const noexcept { return state() < lock_state::held; }
  // As of the last input. The holder also compares the clock with valid_until (lease_validity.h).
  [[nodiscard]] bool is_held() const noexcept { return context_.is_held(); }
  [[nodiscard]] bool is_over() const noexcept { return state() >= lock_state::ended; }
  [[nodiscard]] std::uint64_t fence() const noexcept { return round_.fence(); }  // 0: none
  [[nodiscard]] lock_purpose purpose() const noexcept { return purpose_; }
  [[nodiscard]] bool only_releases() const noexcept { return purpose_ > lock_purpose::adopt; }
  [[nodiscard]] const lock_context& context() const noexcept { return context_; }
  [[nodiscard]] const quorum_round& round() const noexcept { return round_; }
  [[nodiscard]] const held_lease& lease() const noexcept { return lease_; }
  [[nodiscard]] bool exceeded_attempt_limit() const noexcept { return exceeded_attempt_limit_; }
  [[nodiscard]] std::string_view handed_token() const noexcept { return handed_token_.view(); }

 private:
  outcome finish_attempt(time_point now, outbox& out) noexcept;
  outcome finish_adoption(time_point now, outbox& out) noexcept;
  outcome finish_release(outbox& out) noexcept;
  [[nodiscard]] std::optional<time_point> validity_to_grant(time_point now) noexcept;
  void expect_keys_everywhere(time_point now) noexcept;
  void on_key_reply(const reply& r, time_point now) noexcept;
  void roll_back(outbox& out) noexcept;
  void send_release(node_id n, outbox& out) noexcept;
  [[nodiscard]] command release_for(node_id n, attempt_id k) const noexcept;
  [[nodiscard]] const lease_config& config() const noexcept { return *context_.config; }

  lock_context context_;
  quorum_round round_{context_};
  util::compact_string handed_token_{{}};
  [[no_unique_address]] held_lease lease_{context_, round_};
  lock_purpose purpose_ = lock_purpose::acquire;
  bool exceeded_attempt_limit_ = false;  // the last quorum that it won came too late (G8)
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_LOCK_FSM_H
