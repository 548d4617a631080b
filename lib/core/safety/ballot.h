// ballot: counts the votes of the nodes on one request, and decides whether it has won.
//
// A ballot is won when a quorum has said yes, and lost as soon as that has become impossible. It
// does not wait for a quorum of refusals, which may never come (G1, G4, G5).

#ifndef REDLOCK_LIB_CORE_SAFETY_BALLOT_H
#define REDLOCK_LIB_CORE_SAFETY_BALLOT_H

#include "core/safety/types.h"

namespace redlock::core {

// A `fault` is any result but a clear yes or no, such as a timeout, an error or a guard.
enum class vote : std::uint8_t { yes, no, fault };
enum class verdict : std::uint8_t { pending, won, lost };

class ballot {
 public:
  constexpr ballot(std::size_t nodes, std::size_t quorum) noexcept
      : nodes_(static_cast<std::uint8_t>(nodes)), quorum_(static_cast<std::uint8_t>(quorum)) {
    check(nodes >= 1 && nodes <= nodes_max);
    check(quorum > nodes / 2 && quorum <= nodes);
  }

  // Records the vote of node n, and the answer behind it. Only a node's first vote counts.
  constexpr void cast(node_id n, vote v, answer said) noexcept {
    check(n < nodes_);
    if (!pending().contains(n)) return;
    answers_[n] = said;
    (v == vote::yes ? yes_ : v == vote::no ? no_ : faults_).insert(n);
    count();
  }

  // Turns the yes of node n into a fault, for example after its clock has stepped (D3, D4). Does
  // nothing if the node has not said yes.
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
  // Returns the nodes that have not voted yet.
  [[nodiscard]] constexpr node_set pending() const noexcept {
    return node_set::first(nodes_) - (yes_ | no_ | faults_);
  }
  // True if the yes and no votes together number at least a quorum.
  [[nodiscard]] constexpr bool has_quorum_of_replies() const noexcept {
    return (yes_ | no_).size() >= quorum_;
  }
  [[nodiscard]] constexpr std::size_t nodes() const noexcept { return nodes_; }
  [[nodiscard]] constexpr std::size_t quorum() const noexcept { return quorum_; }

  // Returns the answer behind the vote of node n. REQUIRES: the node has voted.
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
  std::array<answer, nodes_max> answers_{};  // The answer behind each vote, by node.
};

// Classifies the answer to an acquire or a renewal. Only answer::yes is a yes (G5).
[[nodiscard]] vote vote_of(answer a) noexcept;

// Classifies the answer to a release. Any answer that is not a fault confirms it, since the key is
// then either gone or another holder's.
[[nodiscard]] vote vote_of_release(answer a) noexcept;

// True if a node that gives this answer cannot vote again until an operator acts.
[[nodiscard]] bool is_permanent(answer a) noexcept;

// Returns the error to report for a lost ballot. It is the first of these that applies:
// - bad_configuration, if the permanent faults alone rule out a quorum;
// - no_quorum, if all faults together rule out a quorum;
// - held_by_other.
//
// REQUIRES: lost.result() == verdict::lost.
[[nodiscard]] errc error_of(const ballot& lost) noexcept;

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_BALLOT_H
