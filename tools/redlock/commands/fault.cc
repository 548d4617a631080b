// redlock fault: asks the enclosing sandbox for one fault, or for a random schedule of them.

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <random>

#include "arguments/request.h"
#include "exit_code.h"
#include "faults/fault_service.h"
#include "output/streams.h"
#include "process/signals.h"

namespace redlock::tool {
namespace {

// Plays a schedule in real time. A terminating signal ends it early.
class schedule_player {
 public:
  // Returns that signal, if there was one. The last episode's faults may remain.
  std::optional<int> play(random_faults schedule, std::chrono::nanoseconds span) {
    for (;;) {
      const episode e = schedule.next();
      if (!reach(e.start, span)) return signal_;
      for (const fault& f : e.faults) inject(f);
      if (!reach(e.end, span)) return signal_;
      heal();
    }
  }

  void heal() {
    try {
      if (has_faults_) inject({.verb = fault_verb::heal});
    } catch (const failed& why) {
      // No sandbox refuses `heal`, and there was one at the start.
      throw why.code() == exit_code::usage ? failed(exit_code::unavailable, "the sandbox has ended")
                                           : why;
    }
  }

 private:
  // Waits for that time of the schedule. Returns false if the run ends first.
  bool reach(std::chrono::nanoseconds at, std::chrono::nanoseconds span) {
    while (!is_interrupted()) {
      const auto left = std::min(at, span) - (std::chrono::steady_clock::now() - start_);
      if (left <= left.zero()) return at < span;
      signals_.wait(-1, left);
    }
    return false;
  }

  bool is_interrupted() {
    if (!signal_) signal_ = signals_.next_terminating();
    if (signal_) interrupted_.set();
    return signal_.has_value();
  }

  void inject(const fault& f) {
    has_faults_ = true;
    inject_into_sandbox(f);
    has_faults_ = f.verb != fault_verb::heal;
    // A stalled reader must not hold up the end after a signal.
    while (!await_output(signal_ ? interrupted_.fd() : signals_.fd())) {
      if (is_interrupted()) return;
    }
    print("redlock fault " + fault_text(f) + '\n');
  }

  signal_queue signals_;
  const std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
  std::optional<int> signal_;
  event interrupted_;
  bool has_faults_ = true;  // The user may have injected some before.
};

}  // namespace

int inject(const fault_request& r) {
  if (r.one) {
    print(inject_into_sandbox(*r.one));
    return exit_code::ok;
  }
  const sandbox_shape shape = shape_of_sandbox();
  schedule_player player;
  const std::uint64_t seed = r.seed ? *r.seed : std::random_device()();
  if (!r.seed) warn(fmt::format("--seed {} repeats this schedule", seed));
  std::optional<int> signal;
  try {
    signal = player.play({shape, seed}, r.span);
  } catch (const failed&) {
    player.heal();
    throw;
  }
  player.heal();
  return signal ? exit_code_of_signal(*signal) : exit_code::ok;
}

}  // namespace redlock::tool
