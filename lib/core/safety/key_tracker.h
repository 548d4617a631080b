// key_tracker: on which nodes the key of one operation is set, may be set, and must be released
// (rules R1, R2, R4, N2, N3). A part of the operation, which tells it what was written and what the
// nodes said.
//
// For each node it knows until when the key is confirmed to be set; whether it may have been set
// (touched), and so must be released; which release is owed (pending_release.h); and how many
// commands the node has yet to answer.

#ifndef REDLOCK_LIB_CORE_SAFETY_KEY_TRACKER_H
#define REDLOCK_LIB_CORE_SAFETY_KEY_TRACKER_H

#include <vector>

#include "core/safety/ballot.h"
#include "core/safety/pending_release.h"
#include "core/safety/types.h"

namespace redlock::core {

class key_tracker {
 public:
  explicit key_tracker(std::size_t nodes) : at_(nodes) {}

  // An attempt begins, under a token that no node has seen.
  void begin() noexcept;

  // The course of each acquire, renew and refill, from sending to answer.
  void on_sent(node_id n) noexcept { ++at_[n].unanswered; }
  // The key must have expired by `gone`.
  void on_written(const command& c, time_point gone) noexcept;
  void on_answered(node_id n) noexcept;
  // A command was lost with its connection: it may still be executed.
  void on_unsure(node_id n, time_point gone) noexcept { at_[n].owed.unsure(gone); }
  // The key may be set until `gone`, for another reason than a command of ours.
  void key_may_stand(node_id n, time_point gone) noexcept { at_[n].owed.key_may_stand(gone); }
  // The node has answered yes: the key must have expired by `gone`.
  void on_key_set(const command& c, time_point gone, time_point now) noexcept;
  [[nodiscard]] bool is_busy(node_id n) const noexcept { return at_[n].unanswered > 0; }
  [[nodiscard]] bool is_any_busy() const noexcept;

  // Where the key of this attempt may have been set.
  [[nodiscard]] node_set touched() const noexcept { return touched_; }
  void touch(node_id n) noexcept { touched_.insert(n); }
  void untouch(node_id n) noexcept { touched_.erase(n); }  // it was executed, and has set nothing
  void expect_everywhere(time_point gone) noexcept;        // the former holder may have set it
  node_set let_go() noexcept { return std::exchange(touched_, {}); }

  // Where the key is known to be set.
  void confirm(node_id n, time_point until) noexcept;
  void doubt(node_id n) noexcept {
    at_[n].confirmed = {};
    kept_.erase(n);
  }
  [[nodiscard]] std::size_t confirmed_until(time_point t) const noexcept;  // on how many nodes
  [[nodiscard]] node_set where_confirmed_until(time_point t) const noexcept;

  // Whose key it is, by a node's last answer to a renewal.
  void on_owner(node_id n, vote says_ours) noexcept;
  [[nodiscard]] node_set disowned_by() const noexcept { return disowned_by_; }

  // Whether a node has kept the key, without a refill, since a yes that counted (N9).
  [[nodiscard]] bool is_kept(node_id n) const noexcept { return kept_.contains(n); }
  void on_trusted(node_id n) noexcept { kept_.insert(n); }
  // A refill that only extends has found no key, so another one is due.
  void on_not_kept(node_id n) noexcept;

  // Refills (N2): a round has succeeded, and these nodes missed it.
  void owe_refills(node_set missed) noexcept { refill_due_ = missed; }
  void needs_no_refill(node_id n) noexcept { refill_due_.erase(n); }
  [[nodiscard]] node_set refill_due() const noexcept { return refill_due_; }
  // The nodes to refill now, of those that are up. From then on they count as refilled.
  [[nodiscard]] node_set take_refills(node_set up) noexcept;
  // How many nodes could take part in another renewal now.
  [[nodiscard]] std::size_t able_to_renew(node_set up) const noexcept;

  // Releases. All attempts up to k are to be released. Returns whether to send that now.
  [[nodiscard]] bool owe_release(node_id n, attempt_id k, bool up) noexcept;
  void on_released(const reply& r, bool up, nanoseconds node_timeout, time_point now) noexcept;
  // Whether to send the last one again.
  [[nodiscard]] bool is_release_due(node_id n, bool up, time_point now) noexcept;
  void forget_release(node_id n) noexcept;
  [[nodiscard]] node_set owing() const noexcept { return owing_; }
  [[nodiscard]] const pending_release& owed(node_id n) const noexcept { return at_[n].owed; }
  void on_up(node_set up) noexcept;
  [[nodiscard]] time_point wake() const noexcept;  // when a release is due, or the key has expired

 private:
  void update_owing(node_id n) noexcept;

  struct at_node {
    time_point confirmed{};
    [[no_unique_address]] pending_release owed;
    std::uint16_t unanswered = 0;  // in the tail padding of `owed`
  };
  std::vector<at_node> at_;
  node_set touched_;
  node_set owing_;
  node_set refill_due_;   // not confirmed in the last successful round, nor refilled since
  node_set disowned_by_;  // last said that the key is not ours; not refilled since
  node_set kept_;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_KEY_TRACKER_H
