// tie_checker: checks that one operation retries a split vote, and nothing else, within the limits
// of rule G7. It keeps its own count of the votes.

#ifndef REDLOCK_TESTS_SIM_TIE_CHECKER_H
#define REDLOCK_TESTS_SIM_TIE_CHECKER_H

#include <vector>

#include "core/lock_operation.h"
#include "sim/skewed_clock.h"

namespace redlock::sim {

class tie_checker {
 public:
  explicit tie_checker(const core::lock_config& t) noexcept : config_(t) {}

  // A reply to an acquire, before the operation gets it.
  void on_vote(const core::reply& r);
  // After every input. Returns what is wrong, or null.
  [[nodiscard]] const char* check(const core::lock_operation& c, core::event told,
                                  bool expects_votes, ns now);

  [[nodiscard]] bool is_active() const noexcept { return is_active_; }
  [[nodiscard]] ns deadline() const noexcept { return first_start_ + 4 * timeout(); }

 private:
  [[nodiscard]] const char* check_attempt(ns now);
  [[nodiscard]] const char* check_refusal(core::node_set voided, bool expects_votes, ns now) const;
  [[nodiscard]] bool has_seen_holder() const;
  [[nodiscard]] bool has_tries_left() const noexcept;
  [[nodiscard]] ns timeout() const noexcept { return config_.effective_timeout().count(); }

  core::lock_config config_;
  core::attempt_id attempt_ = 0;
  std::uint32_t tries_ = 0;
  ns first_start_ = 0;
  ns start_ = 0;
  std::vector<core::holder_id> rivals_;  // one for each refusal of this attempt
  core::node_set won_;
  bool changes_slot_ = false;  // with the next attempt
  bool is_active_ = false;
  bool was_acquiring_ = false;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_TIE_CHECKER_H
