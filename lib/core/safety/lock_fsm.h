// lock_fsm: the safety kernel of one operation. It alone decides whether a lease is held, until
// when and with which fence. It alone sends the commands that set, extend or delete a holder's key.
// The waiting logic tells it when to make an attempt. It does no I/O: commands and events go into
// an outbox, and the caller passes in the time, which never goes back.
//
//            start_attempt()             a quorum in time (G3, G8)
//     idle ─────────────────► acquiring ───────────────────────────► held, expiring (held_lease.h)
//       ▲                         │                                    │            │
//       └──── failed: roll back ──┘                          release() ▼            ▼
//                                                                  releasing       lost
//     abandon(), in idle or acquiring                                  │            │
//       └────────────────────────────► ended ◄── a quorum, or timeout ─┘            │
//                                        ▲                                          │
//                                        └── release_lost(), or valid_until once ───┘
//                                            the stop signal has fired (R5)
//
// An operation with a token from another lease never makes an acquire attempt (T1):
//
//     adopt:    idle ── start_attempt() ──► adopting ──► held, or detached if it fails (T3)
//     release:  idle ── release() ──► releasing
//
// detach() leads from `held` or `lost` to `detached`. release_after() leads there through
// `releasing`. An `ended` operation resends its releases until they are confirmed, or until the
// keys must have expired (R2).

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
  // Releases a value that is not in this library's token format. The program that wrote the value
  // may use it again for a new lock. So the release is never resent, and is written only while the
  // caller waits for the result (R2).
  release_value,
};

// The properties of an attempt that the waiting logic may choose.
struct attempt_request {
  time_point deadline = never;  // Can shorten the attempt's timeout, but not extend it.
  permit_id permit = 0;         // The permit of a semaphore to ask all nodes for (E7).
};

class lock_fsm {
 public:
  // `config` must outlive this object.
  lock_fsm(const lease_config& config, const operation_id& id, const node_availability& nodes);
  lock_fsm(const lock_fsm&) = delete;
  lock_fsm& operator=(const lock_fsm&) = delete;

  // ---- Requests of the waiting logic. They cannot affect a granted lease. ----

  // Opens an attempt or an adoption. Does nothing unless the state is `idle`.
  void start_attempt(const attempt_request& request, time_point now, outbox& out) noexcept;
  // Ends an operation that has not been granted, and rolls back its open attempt.
  void abandon(errc why, outbox& out) noexcept;
  // Deletes this operation's reservations and flags on these nodes. Does nothing unless the state
  // is `ended`.
  void drop(node_set nodes, outbox& out) noexcept;

  // ---- The holder's calls ----

  // Makes this operation adopt or release attempt k of another operation's token. REQUIRES: k > 0,
  // and no attempt has been made.
  void use_token(lock_purpose purpose, attempt_id k, time_point now) noexcept;
  // Starts a renewal, or joins the open one. REQUIRES: the lease is held, and advance() was just
  // called.
  void renew(time_point now, outbox& out) noexcept { lease_.renew(now, out); }
  // Sets the TTL of later renewals. If this changes the TTL, any open round is closed.
  //
  // REQUIRES: the lease is held, and `ttl` is at most max_ttl. To change the TTL, automatic renewal
  // must be off.
  void set_renewal_ttl(milliseconds ttl) noexcept { lease_.set_renewal_ttl(ttl); }
  // Schedules a renewal that raises the lease's fence to at least `fence`, so that a set of
  // resources gets one common fence (S3). REQUIRES: the lease is held.
  void raise_fence(std::uint64_t fence, time_point now) noexcept;
  // Replaces the settings, and restarts max_hold from now. REQUIRES: the lease is held, and the TTL
  // stays the same.
  void set_config(const lease_config& config, time_point now) noexcept;
  // Sends the releases. The result is reported once a quorum and all nodes in `awaited` have
  // replied, or after a node timeout. REQUIRES: the lease is held, or the operation only releases
  // another lease's token (see use_token()).
  void release(node_set awaited, time_point now, outbox& out) noexcept;
  // Ends the lease, but extends its keys to `ttl` instead of deleting them (R6). REQUIRES: the
  // lease is held.
  void release_after(milliseconds ttl, time_point now, outbox& out) noexcept;
  // Ends the operation and leaves its keys alone. REQUIRES: the lease is held or lost.
  void detach() noexcept;
  // Marks the lease as lost, because it has already ended for its holder: a thread has seen it
  // expire, or another resource of its set is lost. It must never be held again (N4, S2).
  void holder_saw_expiry(time_point now, outbox& out) noexcept;
  // The stop signal of a lost lease has fired. The lease keeps its keys until valid_until, since
  // its work may take that long to stop, and is released then (R5).
  void stop_signalled(time_point now, outbox& out) noexcept;
  // Releases a lost lease at once, for its holder or at release_lost_at(). REQUIRES: the lease is
  // lost.
  void release_lost(outbox& out) noexcept;
  // Gives up the releases to nodes that are down. REQUIRES: is_over().
  void forget_releases() noexcept;

  // ---- Time, nodes and replies ----

  enum class outcome : std::uint8_t { none, granted, attempt_failed, released };
  // Acts on the current time and on the votes so far: grants, fails, renews or loses the lease.
  outcome advance(time_point now, outbox& out) noexcept;
  // Times the open round out if its deadline is at or before `read_until`. The client has read all
  // replies that arrived before that time.
  void on_timer(time_point read_until) noexcept { round_.on_timer(read_until); }
  void refill(time_point now, outbox& out) noexcept { lease_.refill(now, out); }
  void resend_releases(time_point now, outbox& out) noexcept;

  void set_nodes(const node_availability& nodes) noexcept;
  // Call this after set_nodes(), so that a waiting renewal can use the nodes that are back.
  void on_nodes_changed(time_point now) noexcept;
  void on_reconnected(node_id n) noexcept;
  void on_clock_step(node_id n, time_point now, outbox& out) noexcept;
  // Handles the `value` in a wake-up, which is the value of the key that the previous holder
  // released. `is_token` is true if the value is in this library's token format. Only in that case
  // may the next attempt take over keys that still carry the value (T2).
  void on_handed_over(std::string_view value, bool is_token);

  // True if a queued command should still be written. The result is false, for example, once the
  // command's round has closed or the lease has ended (R3, R5, N1).
  [[nodiscard]] bool wants(const command& c, time_point now) const noexcept;
  void on_written(const command& c, time_point now) noexcept;
  // For each reply, call filter_reply(), then advance(), and then on_reply(). filter_reply() turns
  // a yes that must not count into answer::guarded.
  void filter_reply(reply& r, time_point now) noexcept;
  void on_reply(const reply& r, time_point now, outbox& out) noexcept;
  // Returns the hint of a fenced attempt: the least value that the nodes may choose as its fence.
  // `read` supplies it once for all nodes, and is normally the servers' time in microseconds (F1).
  // REQUIRES: the lock is fenced.
  template <class Clock>
  [[nodiscard]] std::uint64_t fence_hint(Clock read) noexcept {
    return round_.fence_hint(read);
  }
  [[nodiscard]] jitter& random() noexcept { return context_.random; }

  // ---- Queries ----

  // The latest time at which advance() must be called again.
  [[nodiscard]] time_point next_deadline() const noexcept;
  // When on_timer() must be called for the open round.
  [[nodiscard]] time_point next_timeout() const noexcept {
    return round_.is_open() ? round_.deadline() : never;
  }
  // True if `r` is a yes to a renewal, but must not count as a vote. Its node is guarded, and may
  // have forgotten a vote for a rival's attempt (N9).
  [[nodiscard]] bool discounts(const reply& r, time_point now) const noexcept;
  // True if a release, renewal or refill is waiting for a node to reconnect.
  [[nodiscard]] bool waits_for_nodes() const noexcept;
  [[nodiscard]] lock_state state() const noexcept { return context_.state; }
  [[nodiscard]] bool is_pending() const noexcept { return state() < lock_state::held; }
  // True if the lease was held at the last input. The holder's thread also checks the clock itself,
  // in lease_validity.h.
  [[nodiscard]] bool is_held() const noexcept { return context_.is_held(); }
  [[nodiscard]] bool is_over() const noexcept { return state() >= lock_state::ended; }
  // The lease's fence; 0 if it has none.
  [[nodiscard]] std::uint64_t fence() const noexcept { return round_.fence(); }
  [[nodiscard]] lock_purpose purpose() const noexcept { return purpose_; }
  [[nodiscard]] bool only_releases() const noexcept { return purpose_ > lock_purpose::adopt; }
  [[nodiscard]] const lock_context& context() const noexcept { return context_; }
  [[nodiscard]] const quorum_round& round() const noexcept { return round_; }
  [[nodiscard]] const held_lease& lease() const noexcept { return lease_; }
  [[nodiscard]] bool exceeded_attempt_limit() const noexcept { return exceeded_attempt_limit_; }
  [[nodiscard]] std::string_view handed_token() const noexcept { return handed_token_.view(); }

 private:
  outcome finish_attempt(time_point now, outbox& out) noexcept;
  void repeat_adoption_if_reconnected(time_point now, outbox& out) noexcept;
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
  util::compact_string handed_token_{{}};  // The token from the latest wake-up; may be empty.
  [[no_unique_address]] held_lease lease_{context_, round_};
  lock_purpose purpose_ = lock_purpose::acquire;
  // True if the latest quorum came too late to be granted (G8).
  bool exceeded_attempt_limit_ = false;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_LOCK_FSM_H
