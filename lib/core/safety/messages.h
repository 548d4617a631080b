// What passes between the core and the client: commands, replies and events.
//
// Commands and replies also carry fields for the waiters' queue. The kernel passes them through,
// and no value of theirs lets a client past a live holder.

#ifndef REDLOCK_LIB_CORE_SAFETY_MESSAGES_H
#define REDLOCK_LIB_CORE_SAFETY_MESSAGES_H

#include <span>

#include "core/safety/types.h"

namespace redlock::core {

// The first four set or extend the key.
enum class verb : std::uint8_t {
  acquire,  // take the key if it is free, or carries an earlier attempt of this operation
  renew,    // extend the key if it carries the token
  refill,   // take the key for a lease that a quorum already holds
  raise,    // extend the key, and raise the counter to this round's fence (F2)
  release,  // delete the key if it carries the token, or that of an earlier attempt
  join,     // enter the queue; the reply says whether the key is free
  leave,    // leave the queue, and pass an unused wake-up on
};

// What a command does with the queue on its node.
enum class queueing : std::uint8_t {
  none,
  // Acquire, refill or leave: the command names the token that a wake-up has handed over (T2).
  take_over,
  // Release: report the number of waiters.
  count_waiters,
  // Release: report that number, and reserve the key for the waiter that another node wakes.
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

struct command_options {
  // Acquires and refills.
  bool sets_flag : 1 = false;  // if readers or permits refuse it (E3)
  bool ignores_flags : 1 = false;
  // Takes a reservation (W4). On a release: its acquire did so. On a leave: it was granted.
  bool has_turn : 1 = false;
  bool flags_for_next : 1 = false;  // sets a flag for the waiter of another mode behind it (E5)
  bool reenters_only : 1 = false;   // is refused unless its owner holds the lock (E6)
  bool is_unqueued : 1 = false;     // waits without a queue
  // Set by the kernel.
  bool extends_only : 1 = false;  // a refill that does not set a missing key (N9)
  bool is_by_token : 1 = false;   // a release that does not know the kind of lock
  // Releases.
  bool ignores_stale_key : 1 = false;  // wakes a waiter even if the key is another's (W3)
  bool overtook : 1 = false;           // a woken waiter may still be on its way (W13)
  bool keeps_flag : 1 = false;         // the operation is still waiting (E3)
  bool prompts_waiter : 1 = false;     // only prompts the first waiter, if it deletes the key (W9)
  // Joins and leaves.
  bool returns_turn : 1 = false;  // gives back the reservation that it could not use (W7)
  bool is_polling : 1 = false;    // the queue entry says that the waiter cannot subscribe (W6)

  // Leave: the waiter has no unused turn, so the node need not wake the next one.
  bool passes_no_turn : 1 = false;

  std::uint8_t unused : 1 = 0;  // fills the 16 bits, so that all can be compared at once

  friend bool operator==(command_options a, command_options b) noexcept {
    return std::bit_cast<std::uint16_t>(a) == std::bit_cast<std::uint16_t>(b);
  }
};

// The part of an acquire, refill or release that the kernel leaves to its caller.
struct queue_hints {
  queueing queue = queueing::none;
  command_options options = {};
  std::uint32_t streak_ms = 0;  // release: how long hand-overs have continued (W11)
};

struct command {
  node_id node = 0;
  verb what = verb::acquire;
  queueing queue = queueing::none;
  lock_mode mode = lock_mode::exclusive;
  attempt_id attempt = 0;
  round_id round = 0;  // the round, or the series of refills, that the command belongs to
  // True for a release that is sent again. It is written after other commands.
  bool is_resent : 1 = false;
  // True for a refill beyond the one that follows each successful round (N8).
  bool is_extra_refill : 1 = false;
  bool fenced : 1 = false;  // true if the command updates the lock's fence counter
  permit_id permit = 0;     // which permit of a semaphore; 0 for other locks
  command_options options = {};
  std::uint32_t join_id = 0;    // numbers the joins of one operation, from 1
  std::uint32_t streak_ms = 0;  // for a release: as in queue_hints
  milliseconds ttl{0};          // the TTL that the command gives the key
  // The fence that the node's counter must at least reach. With 0, the node draws a new one (F1).
  std::uint64_t fence = 0;

  // Hints change neither the verb, token, slot, key TTL and fence, nor the kernel's options.
  void attach(queue_hints hints) noexcept {
    hints.options.extends_only = options.extends_only;
    hints.options.is_by_token = options.is_by_token;
    options = hints.options;
    queue = hints.queue;
    streak_ms = hints.streak_ms;
  }
};

// A node's renewal vote counts only if it was requested at or after these times (N9).
struct renewal_guard {
  time_point until{};
  time_point until_if_kept{};  // for a key that the node has kept since a vote that counted
};

// The result of a command. Every command gets exactly one. With `unreachable`, the connection broke
// after the write, so the command may have run or may yet run. With `unsent`, it never will.
struct reply {
  command to;
  redlock::answer answer = redlock::answer::error;  // to a join: `absent` if the key is free
  milliseconds key_left{0};           // refused: the TTL of the other key; 0 if unknown
  std::uint32_t waiting = 0;          // join: waiters ahead; release: waiters queued or woken
  std::uint64_t fence = 0;            // yes to a fenced command: the counter
  bool is_shared = false;             // refused: a flag would keep more holders out
  bool is_reserved = false;           // refused: by a reservation
  bool was_queued = false;            // join: its entry was still there
  bool would_deadlock = false;        // refused: the holder waits for this owner (E3)
  permit_set free_permits = 0;        // refused, or a join: those of this node
  std::uint64_t holder = 0;           // a refused acquire: identifies the token in its way (G7)
  nanoseconds slowest_round_trip{0};  // a refused acquire: of the slowest responsive node
  renewal_guard guard = {};           // of the node, as known now
};

// What the caller or holder must be told.
enum class event : std::uint8_t {
  none,
  acquired,
  gave_up,
  renewed,
  renew_failed,  // the lease is still held
  expiring,      // stop_margin is reached: signal stop; the lease is still held
  lost,          // signal stop, then call stop_signalled()
  released,      // a quorum has confirmed the release
  unconfirmed,   // released, but no quorum replied in time
};

// The outputs of one input: commands, and at most one event.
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
  // An input that has ended an attempt, or sent a join, leaves the next attempt to a later input.
  void defer_attempt() noexcept { defers_attempt_ = true; }
  [[nodiscard]] bool defers_attempt() const noexcept { return defers_attempt_; }

  [[nodiscard]] std::span<command> commands() noexcept { return {commands_.data(), count_}; }
  [[nodiscard]] std::span<const command> commands() const noexcept {
    return {commands_.data(), count_};
  }
  [[nodiscard]] event emitted() const noexcept { return emitted_; }
  [[nodiscard]] bool has_event() const noexcept { return emitted_ != event::none; }

 private:
  // An input opens at most one round, releases at most one token, refills or raises at most once,
  // leaves every queue at most once, and joins the lead's at most twice.
  std::array<command, 4 * nodes_max + 2> commands_;
  std::size_t count_ = 0;
  event emitted_ = event::none;
  bool defers_attempt_ = false;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_MESSAGES_H
