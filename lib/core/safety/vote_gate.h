// vote_gate: holds back the yes votes of one connection until a later check shows that they count.
// A check reads the markers of those votes (V5), and then the server's clock (D4).

#ifndef REDLOCK_LIB_CORE_SAFETY_VOTE_GATE_H
#define REDLOCK_LIB_CORE_SAFETY_VOTE_GATE_H

#include <bitset>
#include <optional>
#include <vector>

#include "core/safety/messages.h"
#include "core/safety/voter_guard.h"
#include "util/ring.h"

namespace redlock::core {

// `Vote` identifies a reply to the caller. The functions that take `deliver` call deliver(Vote,
// answer) for each held vote, in order. Any callback may call on_disconnected().
template <class Vote>
class vote_gate {
 public:
  vote_gate(bool checks_clock, bool has_markers) noexcept
      : is_active_(checks_clock || has_markers), has_markers_(has_markers) {}

  // ---- In the order of the commands ----

  void on_written(verb what, voter_id v) {
    if (is_gated(what)) require_check(v);
  }
  void require_check(voter_id v) {
    is_check_due_ = true;
    if (!has_markers_ || is_due_[v]) return;
    is_due_[v] = true;
    due_.push_back(v);
  }
  // If true, the current write must end with a check.
  [[nodiscard]] bool is_check_due() const noexcept { return is_check_due_; }
  // Must precede every read of the clock. Calls read_marker(voter_id) for each marker that is due.
  template <class Read>
  void begin_check(Read read_marker) {
    for (const voter_id v : due_) read_marker(v);
    due_.clear();
    is_due_.reset();
    is_check_due_ = false;
  }

  // ---- In the order of the replies ----

  [[nodiscard]] bool must_hold(verb what, answer a) const noexcept {
    return a == answer::yes && is_gated(what);
  }
  void hold(voter_id v, const Vote& vote) { held_.push({vote, v}); }
  // `value` is empty if the marker is missing or malformed. A failed read is not reported.
  void on_marker(voter_id v, const std::optional<marker>& value) {
    markers_.emplace_back(v, value);
  }

  // is_valid(voter_id, marker) says whether the votes before that marker count.
  template <class Validate, class Deliver>
  void on_clock(bool has_stepped, Validate is_valid, Deliver deliver) {
    std::bitset<voters_max> read;
    std::bitset<voters_max> valid;
    for (std::size_t i = 0; i < markers_.size(); ++i) {  // a callback may clear the list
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

  const bool is_active_;
  const bool has_markers_;
  bool is_check_due_ = false;
  std::vector<voter_id> due_;  // their markers belong to the next check
  std::bitset<voters_max> is_due_;
  std::vector<std::pair<voter_id, std::optional<marker>>> markers_;  // since the last clock reply
  util::ring<std::pair<Vote, voter_id>> held_;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_VOTE_GATE_H
