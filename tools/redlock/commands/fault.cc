// redlock fault: asks the enclosing sandbox for one fault, or for a random schedule of them.

#include "faults/fault.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <random>

#include "arguments/command_options.h"
#include "commands/commands.h"
#include "exit_code.h"
#include "faults/fault_service.h"
#include "output/streams.h"
#include "process/signals.h"
#include "util/text.h"

namespace redlock::tool {
namespace {

struct fault_request {
  std::optional<fault> one;           // empty: random ones, which the other members describe
  std::optional<std::uint64_t> seed;  // empty: a new one
  std::chrono::nanoseconds span = std::chrono::minutes{1};
};

std::uint64_t parse_seed(const std::string& s) {
  if (const auto seed = util::number_in<std::uint64_t>(s)) return *seed;
  throw std::invalid_argument(fmt::format("'{}' is not a whole number from 0 to 2^64 - 1", s));
}

void add_flags(subcommand& app, fault_request& r) {
  app.footer(
      "Verbs, where N is the number of a server as the sandbox has printed it:\n"
      "  kill N...            End the servers with SIGKILL\n"
      "  start N...           Start dead servers again\n"
      "  restart N...         Kill and start them\n"
      "  pause N...           Freeze them with SIGSTOP\n"
      "  resume N...          Let them continue\n"
      "  flush N...           Delete all their keys with FLUSHALL\n"
      "  evict N...           Make them evict all keys with a TTL, which takes 6 s\n"
      "  route NAME           Print a node list that leads through relays of its own\n"
      "  delay DURATION N...  Add this to each round trip of a route\n"
      "  cut N...             Silence a route, also for new connections\n"
      "  disconnect N...      Close a route's open connections\n"
      "  heal                 Undo all faults, and keep the routes\n"
      "  random               Inject random faults, print them, and then heal\n\n"
      "Exit status: 0 it has taken effect; 64 usage, or no sandbox; 69 a server did not start, "
      "or the sandbox has ended; "
      "128+n interrupted by signal n.");
  app.add_list("--route", "NAME",
               "Delay, cut or disconnect only this route; repeatable (default: all routes)");
  app.add_value(
      "--seed", "N", [&r](const std::string& s) { r.seed = parse_seed(s); },
      "Choose the schedule of random (default: a new one)");
  add_duration(app, "--for", r.span, "Length of random");
}

void complete(const command_words& words, fault_request& r) {
  const std::vector<std::string> all = words.operands();
  const std::vector<std::string> routes = words.values_of("--route");
  if (!all.empty() && all.front() == "random") {
    if (all.size() > 1 || !routes.empty()) {
      throw parse_error("random takes only --seed and --for");
    }
    return;
  }
  try {
    r.one = parse_fault(all, routes);
  } catch (const std::invalid_argument& why) {
    throw parse_error(why.what());
  }
  if (r.seed || words.has("--for")) {
    throw parse_error("--seed and --for are for random; other faults last until heal");
  }
}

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
  bool has_faults_ = false;
};

int run(const fault_request& r) {
  if (r.one) {
    print(inject_into_sandbox(*r.one));
    return exit_code::ok;
  }
  const sandbox_shape shape = shape_of_sandbox();
  inject_into_sandbox({.verb = fault_verb::heal});  // A dead or paused master cannot be flushed.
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

}  // namespace

command fault_command() {
  return make_command<fault_request>(
      {"fault", "[OPTIONS] VERB [ARGS...]", "Inject a fault into the enclosing sandbox"}, add_flags,
      complete, run);
}

}  // namespace redlock::tool
