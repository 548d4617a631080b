// The basic types of the core: time, sets of nodes, identifiers, kinds of lock, hashes and random
// numbers.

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
#include <string_view>

#include "redlock/clock.h"
#include "redlock/failure.h"
#include "redlock/options.h"
#include "util/check.h"

namespace redlock::core {

// The core uses only the clock's type. clock::now() is not linked into it, so it cannot read the
// time.
using time_point = clock::time_point;
using std::chrono::milliseconds;
using std::chrono::nanoseconds;
using util::check;

inline constexpr time_point never = time_point::max();

// A node's index in its lane, from 0.
using node_id = std::uint8_t;

// A set of nodes, stored as one bit for each.
class node_set {
 public:
  constexpr node_set() noexcept = default;
  constexpr node_set(std::initializer_list<node_id> members) noexcept {
    for (const node_id n : members) insert(n);
  }
  // Returns the nodes 0 to count - 1.
  static constexpr node_set first(std::size_t count) noexcept {
    check(count <= nodes_max);
    return node_set((std::uint32_t{1} << count) - 1);
  }

  constexpr void insert(node_id n) noexcept { bits_ |= bit(n); }
  constexpr void erase(node_id n) noexcept { bits_ &= ~bit(n); }
  [[nodiscard]] constexpr bool contains(node_id n) const noexcept { return (bits_ & bit(n)) != 0; }
  [[nodiscard]] constexpr bool empty() const noexcept { return bits_ == 0; }
  [[nodiscard]] constexpr std::size_t size() const noexcept {
    // std::popcount would be a library call on processors that may lack the instruction.
    std::size_t count = 0;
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

// What the client knows about its nodes. A node that is in none of these sets has no connection.
struct node_availability {
  node_set up = {};  // The node is connected, and its handshake has succeeded.
  // The node's first handshake, or the search for its master, is under way. Commands for the node
  // wait until that has ended.
  node_set connecting = {};
  // The node is not up, because a healthy connection has just broken. It takes no commands, but
  // calls wait for the result of the first reconnect (A7).
  node_set reconnecting = {};
  // The node is not up, because it has been silent for hung_timeout. Its connection is still open,
  // and takes the renewals of leases that have their key there (D5).
  node_set hung = {};
  node_set denied = {};      // The node is not up, for a reason that an operator must fix.
  node_set duplicate = {};   // The node is not up, because another node is the same server (D1).
  node_set replica = {};     // The node is not up, because it is not a master (D2).
  node_set guarded = {};     // The node is connected, but has no vote on acquires (D3, D4).
  node_set unverified = {};  // The node is guarded, but only because it does not identify itself.

  // Returns the nodes that commands may be sent to.
  [[nodiscard]] constexpr node_set reachable() const noexcept { return up | connecting; }
  // Returns the nodes that are not up, but are worth waiting for.
  [[nodiscard]] constexpr node_set expected() const noexcept { return connecting | reconnecting; }

  friend bool operator==(const node_availability&, const node_availability&) = default;
};

// The base of a token: 128 bits from the system's random source, drawn for each operation (T1).
using operation_id = std::array<std::uint64_t, 2>;
// Numbers the attempts of one operation, from 1.
using attempt_id = std::uint32_t;
// Numbers the rounds of one operation, from 1.
using round_id = std::uint32_t;

// Numbers the permits of a semaphore, from 1. 0 means none.
using permit_id = std::uint8_t;
using permit_count = std::uint8_t;
// A set of permits, stored as a bit mask. bit_of() returns the bit for one permit.
using permit_set = std::uint64_t;
constexpr permit_set bit_of(permit_id one) noexcept {
  check(one >= 1 && one <= permits_max);
  return permit_set{1} << (one - 1);
}

// The kinds of lock. They differ in which other leases may hold the lock at the same time.
enum class lock_mode : std::uint8_t {
  exclusive,  // Excludes all other leases.
  reentrant,  // Admits other leases of the same owner.
  shared,     // Admits other readers, and leases of the same owner.
  permit,     // Admits holders of other permits of the same semaphore.
};
constexpr bool is_writer(lock_mode mode) noexcept {
  return mode == lock_mode::exclusive || mode == lock_mode::reentrant;
}

// Hashes a name or an ID with 64-bit FNV-1a. A resource's lane depends on this function, so it is
// part of the stored format and must never change.
[[nodiscard]] constexpr std::uint64_t hash_of(std::string_view text) noexcept {
  std::uint64_t h = 14695981039346656037U;
  for (const char c : text) h = (h ^ static_cast<unsigned char>(c)) * 1099511628211U;
  return h;
}

// jitter: a fast generator (splitmix64) for pauses that must differ between clients. Its numbers
// are predictable, so it must never be used for a token.
class jitter {
 public:
  explicit constexpr jitter(std::uint64_t seed) noexcept : state_(seed) {}

  [[nodiscard]] constexpr std::uint64_t operator()() noexcept {
    std::uint64_t z = (state_ += 0x9e3779b97f4a7c15U);
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9U;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebU;
    return z ^ (z >> 31);
  }

 private:
  std::uint64_t state_;
};

// Maps `random` to a duration between `from` and `to`, both included.
[[nodiscard]] constexpr std::chrono::nanoseconds between(std::chrono::nanoseconds from,
                                                         std::chrono::nanoseconds to,
                                                         std::uint64_t random) noexcept {
  const auto span = static_cast<std::uint64_t>((to - from).count()) + 1;
  return from + std::chrono::nanoseconds{static_cast<std::int64_t>(random % span)};
}

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_TYPES_H
