// ballot: one vote among the nodes (rules G1, G4, G5).
//
// It is won when a quorum has said yes, and lost as soon as that is impossible. It does not wait
// for a quorum of refusals, which may never come.

#ifndef REDLOCK_LIB_CORE_SAFETY_BALLOT_H
#define REDLOCK_LIB_CORE_SAFETY_BALLOT_H

#include "core/safety/types.h"

namespace redlock::core {

enum class vote : std::uint8_t { yes, no, fault };
enum class verdict : std::uint8_t { pending, won, lost };

class ballot {
 public:
  constexpr ballot(std::size_t nodes, std::size_t quorum) noexcept
      : nodes_(static_cast<std::uint8_t>(nodes)), quorum_(static_cast<std::uint8_t>(quorum)) {
    check(nodes >= 1 && nodes <= nodes_max);
    check(quorum > nodes / 2 && quorum <= nodes);
  }

  // The first vote of a node counts; later ones change nothing.
  constexpr void cast(node_id n, vote v, answer said) noexcept {
    check(n < nodes_);
    if (!pending().contains(n)) return;
    answers_[n] = said;
    (v == vote::yes ? yes_ : v == vote::no ? no_ : faults_).insert(n);
    count();
  }

  // Turns a yes that proved invalid (D3, D4) into a fault. Other votes stand.
  constexpr void retract(node_id n, answer why) noexcept {
    check(n < nodes_);
    if (!yes_.contains(n)) return;
    yes_.erase(n);
    faults_.insert(n);
    answers_[n] = why;
    count();
  }

  [[nodiscard]] constexpr verdict result() const noexcept { return result_; }

  [[nodiscard]] constexpr node_set yes() const noexcept { return yes_; }
  [[nodiscard]] constexpr node_set no() const noexcept { return no_; }
  [[nodiscard]] constexpr node_set faults() const noexcept { return faults_; }
  [[nodiscard]] constexpr node_set pending() const noexcept {
    return node_set::first(nodes_) - (yes_ | no_ | faults_);
  }
  [[nodiscard]] constexpr bool has_quorum_of_replies() const noexcept {
    return (yes_ | no_).size() >= quorum_;
  }
  [[nodiscard]] constexpr std::size_t nodes() const noexcept { return nodes_; }
  [[nodiscard]] constexpr std::size_t quorum() const noexcept { return quorum_; }

  // REQUIRES: n has voted.
  [[nodiscard]] constexpr answer said(node_id n) const noexcept {
    check(!pending().contains(n));
    return answers_[n];
  }

 private:
  constexpr void count() noexcept {
    result_ = yes_.size() >= quorum_                      ? verdict::won
              : (no_ | faults_).size() + quorum_ > nodes_ ? verdict::lost
                                                          : verdict::pending;
  }

  std::uint8_t nodes_;
  std::uint8_t quorum_;
  verdict result_ = verdict::pending;
  node_set yes_{};
  node_set no_{};
  node_set faults_{};
  std::array<answer, nodes_max> answers_{};
};

// Acquire and renew: only answer::yes counts (G5).
[[nodiscard]] vote vote_of(answer a) noexcept;

// Release: a node confirms it by deleting the key, and also by saying that the key is gone, or
// another's.
[[nodiscard]] vote vote_of_release(answer a) noexcept;

// Whether only an operator can make this node vote again.
[[nodiscard]] bool is_permanent(answer a) noexcept;

// Why a vote was lost. held_by_other: others hold the lock, even if a node is dead as well.
// no_quorum: so many nodes failed that no quorum is possible. bad_configuration: the same, and only
// an operator can help.
// REQUIRES: lost.result() == verdict::lost.
[[nodiscard]] errc error_of(const ballot& lost) noexcept;

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_BALLOT_H
