// The values that pass between the core and the client: commands, replies and events.
//
// Commands and replies also carry fields for the queue of waiters. The kernel only passes these
// through, and no value in them lets a client take a lock from a live holder.

#ifndef REDLOCK_LIB_CORE_SAFETY_MESSAGES_H
#define REDLOCK_LIB_CORE_SAFETY_MESSAGES_H

#include <span>

#include "core/safety/types.h"

namespace redlock::core {

// What a command does on a node. Code relies on the order: the first four set or extend the key.
enum class verb : std::uint8_t {
  acquire,  // Takes the key if it is free, or if an earlier attempt of this operation set it.
  renew,    // Extends the key if it carries the token.
  refill,   // Sets the key for a lease that a quorum already holds.
  raise,    // Extends the key, and raises the node's fence counter to this round's fence (F2).
  release,  // Deletes the key if it carries the token, or that of an earlier attempt.
  join,     // Enters the queue of waiters. The reply says whether the key is free.
  leave,    // Leaves the queue, and passes an unused turn on to the next waiter.
};

// What a command does with the queue of waiters on its node.
enum class queueing : std::uint8_t {
  none,
  // Acquire, refill or leave: the command names the token that a wake-up has handed over (T2).
  take_over,
  // Release: report the number of waiters.
  count_waiters,
  // Release: report the number of waiters, and reserve the key for the waiter that another node
  // wakes.
  reserve,
  // Release: wake the first waiter, and reserve the key for it.
  wake_and_reserve,
  // Release: wake the first waiter, but leave the key free for any client.
  wake_only,
  // Release: only delete this token's reservation (W3) or flag (E3).
  drop_reservation,
  // Join: enter the queue at its front.
  join_front,
  // Join: enter the queue only if other clients already wait in it (W10).
  join_if_waiters,
};

// Switches for the Lua scripts. Each switch's comment begins with the commands that it applies to.
struct command_options {
  // Acquire: set a flag if the acquire is refused because readers or permits hold the lock. The
  // flag keeps further readers or permits out (E3).
  bool sets_flag : 1 = false;
  // Acquire, refill: take the lock even if another waiter has set a flag.
  bool ignores_flags : 1 = false;
  // Acquire, refill: true if the waiter has the turn, and so may take a reserved key (W4).
  //
  // Release: true if the operation had the turn when it asked for the lock.
  bool has_turn : 1 = false;
  // Acquire: set a flag for the next waiter in the queue, which wants another mode (E5).
  bool flags_for_next : 1 = false;
  // Acquire: succeed only if the same owner already holds the lock (E6).
  bool reenters_only : 1 = false;
  bool is_unqueued : 1 = false;  // Acquire: the caller waits, but in no queue.
  // Refill: extend the key, but do not set a missing one (N9). Only the kernel sets this.
  bool extends_only : 1 = false;
  // Release: the caller has only a token, and does not know the kind of lock. Only the kernel sets
  // this.
  bool is_by_token : 1 = false;
  // Release: wake a waiter even if the key has another token, which is probably a leftover (W3).
  bool ignores_stale_key : 1 = false;
  // Release: wake no waiter. This lease got the lock ahead of a waiter that was already woken, and
  // that waiter may still be about to make its attempt (W13).
  bool overtook : 1 = false;
  // Release: leave this operation's flag in place, since it is still waiting (E3).
  bool keeps_flag : 1 = false;
  // Release: this is a rollback. If the release deletes the key, send the first waiter a prompt
  // instead of a wake-up (W9).
  bool prompts_waiter : 1 = false;
  // Join: give back the reservation that the waiter could not use (W7).
  bool returns_turn : 1 = false;
  // Join, leave: true if the waiter cannot subscribe to wake-ups, and polls instead. Its queue
  // entry records this (W6).
  bool is_polling : 1 = false;

  // Leave: true if the node should only remove the entry. Otherwise it also wakes the next waiter,
  // if the lock is free.
  bool passes_no_turn : 1 = false;
  // Release: an earlier attempt may have left another permit on this node (R4). Only the kernel
  // sets this.
  bool may_have_other_permits : 1 = false;

  // The options fill all 16 bits.
  friend bool operator==(command_options a, command_options b) noexcept {
    return std::bit_cast<std::uint16_t>(a) == std::bit_cast<std::uint16_t>(b);
  }
};

// The part of an acquire, refill or release that the waiting logic may choose.
struct queue_hints {
  queueing queue = queueing::none;
  command_options options = {};
  // For a release: how long the current streak of hand-overs has lasted (W11).
  std::uint32_t streak_ms = 0;
};

// One command for one node.
struct command {
  node_id node = 0;
  verb what = verb::acquire;
  queueing queue = queueing::none;
  lock_mode mode = lock_mode::exclusive;
  attempt_id attempt = 0;  // The attempt whose token the command carries.
  round_id round = 0;      // The round, or the series of refills, that the command belongs to.
  // True for a release that is sent again. It is written after other commands.
  bool is_resent : 1 = false;
  // True for a release that the client has repeated at once after an error.
  bool is_retried : 1 = false;
  // True for an extra refill, which is sent after a failed refill or a reconnect (N8). False for
  // the ordinary refill after a successful round.
  bool is_extra_refill : 1 = false;
  bool is_adoption : 1 = false;  // True for the renewal with which an operation adopts a token.
  bool fenced : 1 = false;       // True if the command updates the lock's fence counter.
  permit_id permit = 0;          // The permit of a semaphore; 0 for other locks.
  command_options options = {};
  std::uint32_t join_id = 0;    // For a join: its number within the operation, from 1.
  std::uint32_t streak_ms = 0;  // For a release: copied from queue_hints.
  milliseconds ttl{0};          // The TTL that the command gives the key.
  // The fence that the node's counter must at least reach. With 0, the node draws a new one (F1).
  std::uint64_t fence = 0;

  // Adds the waiting logic's queue_hints. They cannot change the verb, token, permit, TTL or fence,
  // or the options that only the kernel sets.
  void attach(queue_hints hints) noexcept {
    hints.options.extends_only = options.extends_only;
    hints.options.is_by_token = options.is_by_token;
    hints.options.may_have_other_permits = options.may_have_other_permits;
    options = hints.options;
    queue = hints.queue;
    streak_ms = hints.streak_ms;
  }
};

// The time from which a guarded node's votes on renewals count. A vote counts only if its renewal
// was sent at or after this time (N9).
struct renewal_guard {
  time_point until{};
  // Replaces `until` for a node that has had the lease's key without a break since it gave a vote
  // that counted.
  time_point until_if_kept{};
};

// The result of a command; every command gets exactly one. answer::unreachable means that the
// connection broke after the write, so the command may have run, or may still run. answer::unsent
// means that the command was not written, and will never run.
struct reply {
  command to;  // The command that this is the result of.
  // For a join, `absent` means that the key is free.
  redlock::answer answer = redlock::answer::error;
  milliseconds key_left{0};  // After a refusal: the TTL of the key in the way; 0 if unknown.
  // For a join, the number of waiters ahead. For a release, the number that are queued or woken.
  std::uint32_t waiting = 0;
  std::uint64_t fence = 0;  // After a yes to a fenced command: the value of the node's counter.
  // After a yes to a fenced acquire: the servers' time in microseconds, as now known (F1).
  std::uint64_t servers_time = 0;
  // After a refusal: true if readers or permits hold the lock. The waiter can then set a flag to
  // keep further ones out.
  bool is_shared = false;
  bool is_reserved = false;  // After a refusal: the lock is reserved for a woken waiter.
  bool was_queued = false;   // For a join: the waiter's entry was already in the queue.
  // After a refusal: true if the holder is itself waiting for the requesting owner to release (E3).
  bool would_deadlock = false;
  // After a yes to a renewal or refill: true if the node's stamp did not rule out a recent flush or
  // eviction (D10).
  bool may_have_forgotten = false;
  // After a refusal or a join: the permits that are free on this node.
  permit_set free_permits = 0;
  // After a refused acquire: identifies the token in the way, for the tie-break (G7).
  std::uint64_t holder = 0;
  // After a refused acquire: the round trip of the slowest node that is responding.
  nanoseconds slowest_round_trip{0};
  renewal_guard guard = {};  // The node's guard at the time of the reply.
};

// An outcome of an input that the caller of the acquire, or the holder of the lease, must be told
// about.
enum class event : std::uint8_t {
  none,
  acquired,
  gave_up,
  renewed,
  renew_failed,  // A renewal has failed, but the lease is still held.
  expiring,      // The stop margin is reached. Fire the stop signal; the lease is still held.
  lost,          // Fire the stop signal, and then call stop_signalled().
  released,      // A quorum has confirmed the release.
  unconfirmed,   // The lease has ended, but no quorum has confirmed the release in time.
};

// Collects the outputs of one input: any number of commands, and at most one event.
class outbox {
 public:
  void clear() noexcept {
    count_ = 0;
    emitted_ = event::none;
    defers_attempt_ = false;
  }
  void send(const command& c) noexcept {
    check(count_ < commands_.size());
    commands_[count_++] = c;
  }
  void emit(event e) noexcept {
    check(!has_event());
    emitted_ = e;
  }
  // Forbids a new attempt during the current input. This is called after a rollback or a join, so
  // that the number of commands from one input stays bounded.
  void defer_attempt() noexcept { defers_attempt_ = true; }
  [[nodiscard]] bool defers_attempt() const noexcept { return defers_attempt_; }

  [[nodiscard]] std::span<command> commands() noexcept { return {commands_.data(), count_}; }
  [[nodiscard]] std::span<const command> commands() const noexcept {
    return {commands_.data(), count_};
  }
  [[nodiscard]] event emitted() const noexcept { return emitted_; }
  [[nodiscard]] bool has_event() const noexcept { return emitted_ != event::none; }

 private:
  // One input can send each node a round's request, a release, a refill or raise, and a leave. It
  // can also send the lead two joins.
  std::array<command, 4 * nodes_max + 2> commands_;
  std::size_t count_ = 0;
  event emitted_ = event::none;
  bool defers_attempt_ = false;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_MESSAGES_H
