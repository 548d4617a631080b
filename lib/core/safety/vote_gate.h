// vote_gate: holds back the votes on one connection until a later check shows that they count.
// A check reads the marker of each voter that has voted (V5), and then the server's clock (D4).

#ifndef REDLOCK_LIB_CORE_SAFETY_VOTE_GATE_H
#define REDLOCK_LIB_CORE_SAFETY_VOTE_GATE_H

#include <bitset>
#include <optional>
#include <vector>

#include "core/safety/messages.h"
#include "core/safety/voter_guard.h"
#include "util/ring.h"

namespace redlock::core {

// `Vote` is any type with which the caller identifies a reply.
//
// A function with a `deliver` parameter calls deliver(Vote, answer) for each held vote, oldest
// first. It is safe to call on_disconnected() from within any callback.
template <class Vote>
class vote_gate {
 public:
  vote_gate(bool checks_clock, bool has_markers) noexcept
      : is_active_(checks_clock || has_markers), has_markers_(has_markers) {}

  // ---- Called as commands are written ----

  void on_written(verb what, voter_id v) {
    if (is_gated(what)) require_check(v);
  }
  // Makes the next check read the marker of voter v.
  void require_check(voter_id v) {
    is_check_due_ = true;
    if (!has_markers_ || is_due_[v]) return;
    is_due_[v] = true;
    due_.push_back(v);
  }
  // True if the current write to the socket must end with a check: the reads of any markers that
  // are due, and then TIME.
  [[nodiscard]] bool is_check_due() const noexcept { return is_check_due_; }
  // Begins a check. Calls read_marker(voter_id) for each marker that the check must read. Call this
  // just before writing each TIME command.
  template <class Read>
  void begin_check(Read read_marker) {
    for (const voter_id v : due_) read_marker(v);
    due_.clear();
    is_due_.reset();
    is_check_due_ = false;
  }

  // ---- Called as replies arrive ----

  // True if this reply must wait for the next on_clock(), which decides whether its vote counts.
  // A refused acquire waits too. If the check finds a guard, the key may be a rival's vote that
  // does not count either, and so shows no holder.
  [[nodiscard]] bool must_hold(verb what, answer a) const noexcept {
    return (a == answer::yes || (a == answer::refused && what == verb::acquire)) && is_gated(what);
  }
  void hold(voter_id v, const Vote& vote) { held_.push({vote, v}); }
  // Stores a marker for the next on_clock(). `value` is empty if the marker is missing or
  // malformed. Do not call this if the read has failed.
  void on_marker(voter_id v, const std::optional<marker>& value) {
    markers_.emplace_back(v, value);
  }

  // Ends a check, and delivers the held votes. is_valid(voter_id, marker) is called for each marker
  // that was read. It must return true if the votes that the voter gave before that read count.
  template <class Validate, class Deliver>
  void on_clock(bool has_stepped, Validate is_valid, Deliver deliver) {
    std::bitset<voters_max> read;
    std::bitset<voters_max> valid;
    // This loop uses an index because a callback may clear the list.
    for (std::size_t i = 0; i < markers_.size(); ++i) {
      const auto [v, value] = markers_[i];
      read[v] = true;
      valid[v] = is_valid(v, value);
    }
    drain(deliver, [&](voter_id v) {
      if (has_stepped) return answer::guarded;
      if (!has_markers_ || valid[v]) return answer::yes;
      return read[v] ? answer::guarded : answer::error;
    });
  }
  // TIME has failed, so none of the held votes counts.
  template <class Deliver>
  void on_clock_error(Deliver deliver) {
    drain(deliver, [](voter_id) { return answer::error; });
  }
  template <class Deliver>
  void on_disconnected(Deliver deliver) {
    begin_check([](voter_id) {});
    drain(deliver, [](voter_id) { return answer::unreachable; });
  }

 private:
  [[nodiscard]] bool is_gated(verb what) const noexcept {
    return is_active_ && what < verb::release;
  }
  template <class Deliver, class Verdict>
  void drain(Deliver deliver, Verdict verdict) {
    markers_.clear();
    while (!held_.empty()) {
      const auto [vote, v] = held_.pop();
      deliver(vote, verdict(v));
    }
  }

  const bool is_active_;  // False if there is nothing to check, so that votes pass at once.
  const bool has_markers_;
  bool is_check_due_ = false;
  std::vector<voter_id> due_;       // The voters whose markers the next check must read.
  std::bitset<voters_max> is_due_;  // The same voters, as a set.
  // The markers that were read since the last TIME.
  std::vector<std::pair<voter_id, std::optional<marker>>> markers_;
  // The votes that wait for a check, oldest first.
  util::ring<std::pair<Vote, voter_id>> held_;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_VOTE_GATE_H
