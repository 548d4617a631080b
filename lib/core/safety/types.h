// The types that the core shares with its driver: all that passes between them is a value of one of
// these. No I/O, no threads, no clock, no allocation.

#ifndef REDLOCK_LIB_CORE_SAFETY_TYPES_H
#define REDLOCK_LIB_CORE_SAFETY_TYPES_H

#include <algorithm>
#include <array>
#include <bit>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>

#include "redlock/clock.h"
#include "redlock/failure.h"
#include "redlock/options.h"
#include "util/check.h"

namespace redlock::core {

// Only the type: clock::now() is not linked into the core, so a core that read the clock would not
// link.
using time_point = clock::time_point;
using std::chrono::milliseconds;
using std::chrono::nanoseconds;
using util::check;

inline constexpr time_point never = time_point::max();

// An attempt or adoption is granted only within this time of its start (G8). Renewals rely on all
// clients having the same limit (N9).
inline constexpr milliseconds default_attempt_limit{5000};

using node_id = std::uint8_t;  // 0 … nodes-1

// A set of nodes.
class node_set {
 public:
  constexpr node_set() noexcept = default;
  constexpr node_set(std::initializer_list<node_id> members) noexcept {
    for (const node_id n : members) insert(n);
  }
  // The nodes 0 … count-1.
  static constexpr node_set first(std::size_t count) noexcept {
    check(count <= nodes_max);
    return node_set((std::uint32_t{1} << count) - 1);
  }

  constexpr void insert(node_id n) noexcept { bits_ |= bit(n); }
  constexpr void erase(node_id n) noexcept { bits_ &= ~bit(n); }
  [[nodiscard]] constexpr bool contains(node_id n) const noexcept { return (bits_ & bit(n)) != 0; }
  [[nodiscard]] constexpr bool empty() const noexcept { return bits_ == 0; }
  [[nodiscard]] constexpr std::size_t size() const noexcept {
    std::size_t count = 0;  // std::popcount is a call where the processor may lack it
    for (std::uint32_t left = bits_; left != 0; left &= left - 1) ++count;
    return count;
  }

  friend constexpr node_set operator|(node_set a, node_set b) noexcept {
    return node_set(a.bits_ | b.bits_);
  }
  friend constexpr node_set operator-(node_set a, node_set b) noexcept {
    return node_set(a.bits_ & ~b.bits_);
  }
  friend constexpr node_set operator&(node_set a, node_set b) noexcept {
    return node_set(a.bits_ & b.bits_);
  }
  friend constexpr bool operator==(node_set, node_set) noexcept = default;

  // Lets `for (node_id n : set)` visit its members in ascending order.
  class iterator {
   public:
    constexpr explicit iterator(std::uint32_t left) noexcept : left_(left) {}
    constexpr node_id operator*() const noexcept {
      return static_cast<node_id>(std::countr_zero(left_));
    }
    constexpr iterator& operator++() noexcept {
      left_ &= left_ - 1;
      return *this;
    }
    friend constexpr bool operator==(iterator, iterator) noexcept = default;

   private:
    std::uint32_t left_;
  };
  [[nodiscard]] constexpr iterator begin() const noexcept { return iterator{bits_}; }
  [[nodiscard]] constexpr iterator end() const noexcept { return iterator{0}; }

 private:
  constexpr explicit node_set(std::uint32_t bits) noexcept : bits_(bits) {}
  static constexpr std::uint32_t bit(node_id n) noexcept {
    check(n < nodes_max);
    return std::uint32_t{1} << n;
  }
  std::uint32_t bits_ = 0;
};

// What is known of the nodes. A node in neither set has no connection.
struct node_view {
  node_set up = {};          // connected and set up: takes commands
  node_set fresh = {};       // its first set-up is still under way: commands wait for its end
  node_set denied = {};      // not up, and for a reason that lasts until an operator acts
  node_set duplicate = {};   // not up: the same server as a node before it in the list (D1)
  node_set replica = {};     // not up: not a master (D2)
  node_set guarded = {};     // up, and without a vote on acquires for a while (D3, D4)
  node_set unverified = {};  // guarded, but only because they do not identify themselves
  node_set calls = {};       // up, and their wake-ups reach us
  node_set queues = {};      // up, and able to keep a queue: not silent, and they let us
  // The node that keeps the queue of the resource (lead.h), while one can be asked; none without
  // fairness.
  std::optional<node_id> lead = {};
};

// Identifies an operation (rule T1): drawn once from the system's random source, never used again.
using operation_id = std::array<std::uint64_t, 2>;

using attempt_id = std::uint32_t;  // 1, 2, … within one operation; base and attempt are the token
using round_id = std::uint32_t;    // 1, 2, … within one operation

// Stands for the value of a key: equal for equal values, and ordered alike by all clients (G7).
using holder_id = std::uint64_t;
constexpr holder_id holder_id_of(const operation_id& who, attempt_id attempt) noexcept {
  return who[0] + attempt;
}

using slot_id = std::uint8_t;    // of a semaphore: 1 … permits_max; 0: none
using slot_set = std::uint64_t;  // bit_of() each
constexpr slot_set bit_of(slot_id one) noexcept {
  check(one >= 1 && one <= permits_max);
  return slot_set{1} << (one - 1);
}

enum class verb : std::uint8_t {
  acquire,  // take the key if it is free, or carries an earlier attempt of this base
  renew,    // extend the key if it carries the token
  refill,   // take the key for a lease that a quorum holds already
  raise,    // extend it, with the number that this round is to give (F2)
  release,  // delete the key if it carries the token, or an earlier attempt's
  join,     // enter the queue; the answer says whether the key is free
  leave,    // leave the queue; if we had been called already, the next one is called
};

// What a command does with the resource's queue on its node.
enum class queueing : std::uint8_t {
  none,    // nothing
  handed,  // acquire, refill, leave: a key was kept for us
  look,    // release: say how many wait; join: enter only if others wait there
  keep,    // release: the same, and keep the key for the one called elsewhere
  call,    // release: call the first one, and keep the key for it
  free,    // release: call the first one, but keep nothing: others have a chance, too
  drop,    // release: nobody was called, so free the key that was kept; or take back a flag (E3)
  first,   // join: in front of all others
};

// Who else may hold the lock at the same time (rules E).
enum class lock_mode : std::uint8_t {
  exclusive,  // nobody
  reentrant,  // nobody but those who share the name of its owner
  shared,     // the same, and whoever holds it in this mode
  permit,     // whoever holds another slot of the same semaphore
};
// Whether its holder has the lock alone, but for those of its owner.
constexpr bool is_writer(lock_mode mode) noexcept {
  return mode == lock_mode::exclusive || mode == lock_mode::reentrant;
}

// How a command treats other waiters. No option lets a client past a live holder.
struct command_options {
  // Acquires and refills.
  bool sets_flag : 1 = false;  // if readers or permits refuse it (E3)
  bool ignores_flags : 1 = false;
  // Takes a reservation (W4). On a release: its acquire did so. On a leave: it was granted.
  bool has_turn : 1 = false;
  bool flags_for_next : 1 = false;  // sets a flag for the waiter of another mode behind it (E5)
  bool reenters_only : 1 = false;   // is refused unless its owner holds the lock (E6)
  bool is_unqueued : 1 = false;     // waits without a queue
  bool extends_only : 1 = false;    // a refill that does not set a missing key (N9)
  // Releases.
  bool is_by_token : 1 = false;        // the token may be any kind of holder's, or none's
  bool ignores_stale_key : 1 = false;  // wakes a waiter even if the key is another's (W3)
  bool overtook : 1 = false;           // a woken waiter may still be on its way (W13)
  bool keeps_flag : 1 = false;         // the operation is still waiting (E3)
  bool is_rollback : 1 = false;        // only prompts the first waiter, if it deletes the key (W9)
  // Joins at the front.
  bool returns_turn : 1 = false;  // gives back the reservation that it could not use (W7)
  // Joins and leaves. Set by the driver.
  bool is_polling : 1 = false;  // the queue entry says that the waiter cannot subscribe (W6)

  std::uint8_t unused : 2 = 0;  // so that all bits can be compared at once

  friend bool operator==(command_options a, command_options b) noexcept {
    return std::bit_cast<std::uint16_t>(a) == std::bit_cast<std::uint16_t>(b);
  }
};

// One attempt by an operation that keeps its place in a local queue (W12).
enum class early_attempt : std::uint8_t {
  none,
  reentry,       // only if its owner holds the lock
  reader,        // beside the first reader of the queue
  woken_reader,  // the same, when that one was woken
};

// Core to driver: send this to that node.
struct command {
  node_id node = 0;
  verb what = verb::acquire;
  queueing queue = queueing::none;
  lock_mode mode = lock_mode::exclusive;
  attempt_id attempt = 0;
  round_id round = 0;
  bool again = false;   // a release that was sent before, written last; an extra refill (N8)
  bool fenced = false;  // acquire, renew, refill, raise: with the counter beside the lock
  command_options options = {};
  slot_id slot = 0;         // of a semaphore
  milliseconds ttl{0};      // acquire, renew, refill; call: for how long it has been handed on
  std::uint64_t fence = 0;  // fenced: what the counter is to show at least; 0: more than ever (F1)
};

// A node's renewal vote counts only if it was requested at or after these times (N9).
struct renewal_guard {
  time_point until{};
  time_point until_if_kept{};  // for a key that the node has kept since a vote that counted
};

// Driver to core: the result of a command. Every command gets exactly one.
//   granted, refused, absent, foreign, replica, denied, error: what the node said. To a join:
//   refused, or absent if the key is free.
//   unreachable: it was written, and its connection broke: it may have been executed, or may yet
//   be. unsent: it was never executed and never will be.
struct reply {
  command to;
  redlock::answer answer = redlock::answer::error;
  milliseconds key_left{0};  // with refused: what is left of the other's key; 0 if unknown
  std::uint32_t waiting =
      0;                     // join: how many are before us; release: how many wait, or were called
  std::uint64_t fence = 0;   // yes, of a fenced command: what the counter shows now
  bool is_shared = false;    // refused: a flag would keep more holders out
  bool is_reserved = false;  // refused: by a reservation
  bool was_queued = false;   // join: its entry was still there
  bool would_deadlock = false;        // refused: the holder waits for us to release (E3)
  slot_set free_slots = 0;            // refused, or a join: those that are free on this node
  holder_id holder = 0;               // a refused acquire: what is in its way
  nanoseconds slowest_round_trip{0};  // likewise: the usual one of the slowest responsive node
  renewal_guard guard = {};           // of the node, as known now
};

// Driver to core: it is our turn, says the queue of a node (W2).
struct wakeup {
  node_id from = 0;
  bool handed = true;               // the keys are kept for us; else they are free
  bool is_contested = false;        // … and a writer, perhaps in no queue, has left its flag (E3)
  bool is_other_mode_next = false;  // in the queue, behind those woken with us (E5)
  nanoseconds handed_for{0};        // how long the lock has been handed on without a break
  slot_id free_slot = 0;  // one that is free there, if this is a semaphore; else it means nothing
};

// Core to driver: what to tell the owner.
enum class event : std::uint8_t {
  none,
  acquired,
  gave_up,       // lock_operation::why() says why
  renewed,       // lock_operation::valid_until() has moved
  renew_failed,  // nothing is lost
  expiring,      // stop_margin is reached: signal stop; still held
  lost,          // signal stop, then call lock_operation::stop_signalled()
  released,      // a quorum has answered
  unconfirmed,   // released, but a quorum did not answer in time
};

// Everything that one input leads to. Owned by the driver and used again for every input.
class outbox {
 public:
  void clear() noexcept {
    count_ = 0;
    told_ = event::none;
  }
  void send(const command& c) noexcept {
    check(count_ < commands_.size());
    commands_[count_++] = c;
  }
  // Puts `c` ahead of this input's release for the same node. If there is no such release, it sends
  // nothing and returns false.
  bool send_before_release(const command& c) noexcept {
    for (std::size_t i = 0; i < count_; ++i) {
      if (commands_[i].node != c.node || commands_[i].what != verb::release) continue;
      send(c);
      const std::span moved = std::span(commands_).subspan(i, count_ - i);
      std::rotate(moved.begin(), moved.end() - 1, moved.end());
      return true;
    }
    return false;
  }
  void tell(event n) noexcept {
    check(told_ == event::none);  // one input, one piece of news
    told_ = n;
  }

  [[nodiscard]] std::span<const command> commands() const noexcept {
    return {commands_.data(), count_};
  }
  [[nodiscard]] event told() const noexcept { return told_; }

 private:
  // An input opens at most one round, releases at most one token, refills or raises at most once,
  // leaves every queue at most once, and joins the lead's at most twice.
  std::array<command, 4 * nodes_max + 2> commands_;
  std::size_t count_ = 0;
  event told_ = event::none;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_TYPES_H
