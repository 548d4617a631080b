// operation_facts: what the checkers of one operation have observed, in the form in which they
// share it.

#ifndef REDLOCK_TESTS_SIM_OPERATION_FACTS_H
#define REDLOCK_TESTS_SIM_OPERATION_FACTS_H

#include <array>
#include <optional>

#include "core/lock_operation.h"
#include "sim/run_state.h"

namespace redlock::sim {

inline ns local(core::time_point t) noexcept { return t.time_since_epoch().count(); }
inline ns length(core::milliseconds d) noexcept { return core::nanoseconds{d}.count(); }
inline ns drift(ns ttl) noexcept { return (ttl + 99) / 100 + 2 * ms; }

// Whether a node said that the key is not ours to take, or not ours.
inline bool is_no(answer a) noexcept {
  return a == answer::refused || a == answer::absent || a == answer::foreign;
}

// Keeps the first timing rule that was broken.
class findings {
 public:
  explicit findings(run_state& run) noexcept : run_(run) {}

  // Returns `applies`, and counts it.
  [[nodiscard]] bool exempts(exemption e, bool applies) {
    return run_.exempts(check::operation_timing, e, applies);
  }
  void expect(bool holds, const char* rule, const char* what) {
    if (!holds && !first_) first_ = breach{rule, what};
  }
  [[nodiscard]] const std::optional<breach>& first() const noexcept { return first_; }

 private:
  run_state& run_;
  std::optional<breach> first_;
};

// One round of acquire or renew commands, and its votes.
struct round_record {
  core::verb what = core::verb::acquire;
  core::round_id id = 0;
  core::attempt_id attempt = 0;
  ns start = 0;
  ns ttl = 0;
  core::node_set asked = {}, answered = {}, yes = {}, no = {};
  core::node_set to_ask = {};   // not yet: they owe an answer (R4)
  core::node_set gone = {};     // of these, those that have been without a connection since
  core::node_set cut_off = {};  // it may wait for their reconnect (A7)
  bool open = false;
  bool timed_out = false;  // the client has read all replies that came before its deadline
  bool is_late = false;    // a renewal has timed out, perhaps early (A6), and stays open
  // F2: what the counters of those that have the key show, and the greatest ever shown.
  std::array<std::uint64_t, nodes_max> numbers{};
  std::uint64_t greatest = 0;
};

// The last successful round, and what the nodes have said since.
struct hold_record {
  round_record success;
  ns valid_until = 0;
  core::node_set has_key;            // said so since the success, or with it
  core::node_set confirmed;          // … and its clock has not gone forward since
  core::node_set success_confirmed;  // the same of those that made the success
  bool capped = false;               // max_hold allows no renewal after this
  bool renew_failed = false;         // since the success
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_OPERATION_FACTS_H
