// attempt_log: records what an acquire has learned from its failed attempts, and decides which
// error it reports when it gives up (G4, W15).

#ifndef REDLOCK_LIB_CORE_WAITING_ATTEMPT_LOG_H
#define REDLOCK_LIB_CORE_WAITING_ATTEMPT_LOG_H

#include "core/safety/quorum_round.h"
#include "core/waiting/local_queue.h"

namespace redlock::core {

class attempt_log {
 public:
  // What error() is based on.
  enum class evidence : std::uint8_t {
    votes,            // The votes on one of the operation's own attempts.
    presumed_holder,  // Other operations seemed to be ahead, so the nodes were not asked.
    outage,           // The operation gave up in a queue, because no quorum was answering (A3).
  };

  attempt_log(std::size_t nodes, std::size_t quorum) noexcept : votes_(nodes, quorum) {}

  void on_attempt() noexcept {
    key_left_ = nanoseconds{0};
    would_deadlock_ = false;
  }
  void on_refusal(const reply& r) noexcept;
  // Records a failed attempt. `is_conclusive` is false if the attempt was cut short or never sent.
  // The result of the previous attempt then stays in place.
  void on_failed(errc why, const quorum_round& round, bool is_conclusive) noexcept;
  // Records that an early attempt has failed. `may_mislead` is true if a refusal of that attempt is
  // no proof that the lock is held. The log then only presumes that there is a holder.
  void on_early_attempt_failed(bool may_mislead) noexcept {
    const bool is_presumed = error_ == errc::held_by_other && may_mislead;
    evidence_ = is_presumed ? evidence::presumed_holder : evidence::votes;
  }
  void presume_holder() noexcept {
    error_ = errc::held_by_other;
    evidence_ = evidence::presumed_holder;
  }
  void set_blocker(blocker known) noexcept { blocker_ = known; }

  // Records that no quorum is answering, and returns the error for that.
  [[nodiscard]] errc end_by_outage() noexcept;
  // Returns the error to report at the end of the wait. If the result is empty, the operation must
  // make one last attempt to find out which error applies.
  [[nodiscard]] std::optional<errc> end_wait() noexcept;

  [[nodiscard]] errc error() const noexcept { return error_; }
  [[nodiscard]] evidence basis() const noexcept { return evidence_; }
  [[nodiscard]] bool presumes_holder() const noexcept {
    return evidence_ == evidence::presumed_holder;
  }
  // The votes on the last conclusive attempt, as they were when it ended.
  [[nodiscard]] const ballot& last_votes() const noexcept { return votes_; }
  // Returns the votes on the attempt that error() is based on. `latest` is the operation's latest
  // round. If that round belongs to the same attempt, the result includes the votes that arrived
  // after the attempt had failed.
  //
  // Exception: if a guard has voided a yes since the attempt ended, the round's votes do not
  // explain error(). The result is then last_votes().
  [[nodiscard]] const ballot& votes(const quorum_round& latest) const noexcept {
    const bool is_same = round_ == latest.id() && (votes_.yes() - latest.votes().yes()).empty();
    return round_ == 0 || is_same ? latest.votes() : votes_;
  }
  // The shortest TTL among the keys that refused the latest attempt; 0 if unknown.
  [[nodiscard]] nanoseconds key_left() const noexcept { return key_left_; }

 private:
  nanoseconds key_left_{0};
  round_id round_ = 0;  // The round that votes_ belongs to.
  errc error_ = errc::not_held;
  [[no_unique_address]] ballot votes_;
  evidence evidence_ = evidence::votes;
  blocker blocker_ = blocker::holder;
  // True if a node has reported a deadlock for the latest attempt (E3).
  bool would_deadlock_ = false;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_WAITING_ATTEMPT_LOG_H
