// attempt_log: what an acquire has learned from its failed attempts, and so what it reports if it
// gives up (G4, W15).

#ifndef REDLOCK_LIB_CORE_WAITING_ATTEMPT_LOG_H
#define REDLOCK_LIB_CORE_WAITING_ATTEMPT_LOG_H

#include "core/safety/quorum_round.h"
#include "core/waiting/local_queue.h"

namespace redlock::core {

class attempt_log {
 public:
  // What why() rests on.
  enum class evidence : std::uint8_t {
    votes,            // of its own attempt
    presumed_holder,  // other operations seemed to be ahead of it
    outage,           // it gave up in a queue, because no quorum answered (A3)
  };

  attempt_log(std::size_t nodes, std::size_t quorum) noexcept : votes_(nodes, quorum) {}

  void on_attempt() noexcept {
    key_left_ = nanoseconds{0};
    would_deadlock_ = false;
  }
  void on_refusal(const reply& r) noexcept;
  // An attempt that was cut short or not sent is not conclusive, so the one before it stands.
  void on_failed(errc why, const quorum_round& round, bool is_conclusive) noexcept;
  // `may_mislead`: a refusal of this attempt does not prove that the lock is held.
  void on_early_attempt_failed(bool may_mislead) noexcept {
    const bool is_presumed = error_ == errc::held_by_other && may_mislead;
    evidence_ = is_presumed ? evidence::presumed_holder : evidence::votes;
  }
  void presume_holder() noexcept {
    error_ = errc::held_by_other;
    evidence_ = evidence::presumed_holder;
  }
  void set_blocker(blocker known) noexcept { blocker_ = known; }

  // Both return the error to report. Without one, it must make a last attempt to find out.
  [[nodiscard]] errc end_by_outage() noexcept;
  [[nodiscard]] std::optional<errc> end_wait() noexcept;

  [[nodiscard]] errc error() const noexcept { return error_; }
  [[nodiscard]] evidence basis() const noexcept { return evidence_; }
  [[nodiscard]] bool presumes_holder() const noexcept {
    return evidence_ == evidence::presumed_holder;
  }
  // Those of the last conclusive attempt, as of its end.
  [[nodiscard]] const ballot& last_votes() const noexcept { return votes_; }
  // The same, with later changes while `latest` is still that attempt. A vote that a guard has
  // voided since would no longer explain why().
  [[nodiscard]] const ballot& votes(const quorum_round& latest) const noexcept {
    const bool is_same = round_ == latest.id() && (votes_.yes() - latest.votes().yes()).empty();
    return round_ == 0 || is_same ? latest.votes() : votes_;
  }
  // The shortest TTL among the keys that refused the latest attempt; 0 if unknown.
  [[nodiscard]] nanoseconds key_left() const noexcept { return key_left_; }

 private:
  nanoseconds key_left_{0};
  round_id round_ = 0;  // of votes_
  errc error_ = errc::not_held;
  [[no_unique_address]] ballot votes_;
  evidence evidence_ = evidence::votes;
  blocker blocker_ = blocker::holder;
  bool would_deadlock_ = false;  // E3
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_ATTEMPT_LOG_H
