// run_state: what all parts of one simulated world share: time, randomness, and the verdict.

#ifndef REDLOCK_TESTS_SIM_RUN_STATE_H
#define REDLOCK_TESTS_SIM_RUN_STATE_H

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>

#include "sim/chance.h"
#include "sim/coverage.h"
#include "sim/fault_profile.h"
#include "sim/history.h"
#include "testing/timeline.h"

namespace redlock::sim {

// A broken rule: its name, such as G3, and what went wrong.
struct breach {
  std::string rule;
  std::string what;
  friend bool operator==(const breach&, const breach&) = default;
};

struct violation {
  breach broken;
  real at = 0;
  std::uint64_t events = 0;  // The number of events before the violation.
};

struct run_state {
  const fault_profile profile;
  const std::uint64_t seed;
  chance random;
  coverage& seen;
  history log;
  testing::timeline timeline = {};
  std::uint64_t events = 0;
  // The number of inputs to operations during the present event. Too many show an endless loop.
  std::uint64_t inputs_in_event = 0;
  std::size_t late_commands = 0;  // The commands still in transit on closed connections.
  bool is_calm = false;           // True once the faults have stopped.
  bool is_over = false;           // True once the verdict is final, while the clients shut down.
  std::optional<violation> verdict = {};

  [[nodiscard]] real now() const noexcept { return timeline.now().count(); }

  template <class F>
  void at(real when, F what) {
    timeline.add(nanoseconds{when}, std::move(what));
  }

  void step() {
    platform::job next = timeline.take_next();
    ++events;
    inputs_in_event = 0;
    log.mix(static_cast<std::uint64_t>(now()));
    next.run();
  }

  // Returns true with a probability of `of_1000` in 1000, and then counts the fault `f`. Always
  // returns false once the faults have stopped.
  [[nodiscard]] bool strikes(fault f, knob_value of_1000) noexcept {
    const bool does = !is_calm && random.of_1000(of_1000);
    if (does) seen.saw(f);
    return does;
  }

  template <class Text>
  void note(Text text) {
    if (!is_over) log.note(now(), text);
  }

  // Counts one case of a safety check, and reports a violation if `holds` is false.
  void judge(check c, bool holds) {
    if (is_over) return;
    seen.saw_judged(c);
    if (profile.is_covered()) seen.saw_judged_if_covered(c);
    if (holds || !profile.reports(c)) return;
    const safety_check& broken = safety_checks.at(static_cast<std::size_t>(c));
    violated(std::string(broken.rule), std::string(broken.violation));
  }

  // Counts one case of a timing check, and reports that `rule` is broken if `holds` is false.
  void expect(check c, bool holds, const char* rule, const char* violation) {
    seen.saw_judged(c);
    if (!holds && !tolerates(c)) violated(rule, violation);
  }

  // Call when a timing check has failed. Returns true if this run does not judge that check. The
  // check itself still runs, so that a seed has the same history in every run.
  [[nodiscard]] bool tolerates(check c) {
    return profile.promise_only != 0 ||
           exempts(c, exemption::no_exact_checks, profile.no_exact_checks != 0 && is_exact(c));
  }

  // Returns `applies`. If `applies` is true, also counts one case of check `c` as exempt for the
  // reason `why`.
  [[nodiscard]] bool exempts(check c, exemption why, bool applies) {
    if (!applies || is_over) return applies;
    seen.saw_exempt(c, why);
    if (profile.is_covered() && std::ranges::count(promise_checks, c) != 0) {
      violated("promise", "a covered world exempts a case of " +
                              std::string(safety_checks.at(static_cast<std::size_t>(c)).name));
    }
    return true;
  }

  // Like exempts(), for a reason that covers the whole world. The check that the knob `only_check`
  // selects is never skipped.
  [[nodiscard]] bool skips(check c, exemption why, bool applies) {
    return exempts(c, why, applies && profile.only_check != knob_for(c));
  }

  // Aborts the program, for a client that loops endlessly or never shuts down.
  [[noreturn]] void abandon(const char* why) const {
    std::fprintf(stderr, "seed %s: %s; first violation: %s\n", std::to_string(seed).c_str(), why,
                 verdict ? verdict->broken.what.c_str() : "none");
    std::abort();
  }

  void violated(const std::string& rule, const std::string& what) {
    if (is_over) return;
    note([&] { return "VIOLATION " + rule + ": " + what; });
    verdict = violation{{rule, what}, now(), events};
    is_over = true;
  }
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_RUN_STATE_H
