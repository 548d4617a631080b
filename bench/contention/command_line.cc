// Words to settings.

#include "bench/contention/command_line.h"

#include <charconv>
#include <stdexcept>

#include "bench/contention/plans.h"

namespace redlock::bench {

using namespace std::chrono_literals;

const std::string_view usage =
    "Usage: bench_contention [OPTION VALUE]…\n"
    "  --processes 8  --threads 1 (in each, all of which wait)  --nodes 5\n"
    "  --kind plain|fenced|owners|readers|permits|sets\n"
    "  --hold-ms 5  --pause-ms 0  --ttl-ms 10000 (1000 with a fault)  --node-timeout-ms 500\n"
    "  --policy hybrid|spin|fixed|exponential|adaptive  --no-fairness  --no-wakeups\n"
    "  --seconds 2 (measured, of each run)  --runs 3\n"
    "  --fault stop-lead|kill-lead|stop-head|kill-head|kill-waiter|kill-holder|stale-key|\n"
    "    delete-queue|flush-two: at a third of the time; --fault-ms: for so long, 0: to the end\n"
    "  --handicap no-lead|no-quorum|far: how --handicapped 1 of the processes reach the nodes\n"
    "  --faults: one line for each of these; --table: one for each size and policy\n"
    "  --kinds: one line for each kind, with 8 and with 80 processes\n"
    "  --smoke: that it runs at all\n";

namespace {

std::size_t number_of(const std::string& option, const std::string& word, std::size_t least,
                      std::size_t most) {
  std::size_t n = 0;
  const char* end = word.data() + word.size();
  const auto parsed = std::from_chars(word.data(), end, n);
  if (parsed.ptr != end || parsed.ec != std::errc{} || n < least || n > most) {
    throw std::invalid_argument(option + " takes a number from " + std::to_string(least) + " to " +
                                std::to_string(most) + ", not " + word);
  }
  return n;
}

class words_left {
 public:
  explicit words_left(const std::vector<std::string>& words) : words_(words) {}

  [[nodiscard]] bool empty() const noexcept { return next_ == words_.size(); }
  [[nodiscard]] const std::string& pop() { return words_[next_++]; }  // REQUIRES: not empty
  [[nodiscard]] const std::string& pop_value(const std::string& option) {
    if (empty()) throw std::invalid_argument(option + " takes a value");
    return pop();
  }
  [[nodiscard]] std::size_t pop_number(const std::string& option, std::size_t least,
                                       std::size_t most) {
    return number_of(option, pop_value(option), least, most);
  }
  [[nodiscard]] nanoseconds pop_milliseconds(const std::string& option, std::size_t least) {
    return std::chrono::milliseconds{pop_number(option, least, 60'000)};
  }

 private:
  const std::vector<std::string>& words_;
  std::size_t next_ = 0;
};

retry_policy policy_of(const std::string& word) {
  if (word == "hybrid") return retry_policy::hybrid;
  if (word == "spin") return retry_policy::spin;
  if (word == "fixed") return retry_policy::fixed;
  if (word == "exponential") return retry_policy::exponential;
  if (word == "adaptive") return retry_policy::adaptive;
  throw std::invalid_argument("there is no policy " + word);
}

struct given {
  setting base;
  std::optional<nanoseconds> ttl = {};
  std::optional<nanoseconds> measured = {};
  std::optional<std::size_t> runs = {};
  bool table = false;
  bool kinds = false;
  bool faults = false;
  bool smoke = false;
};

bool take_size(given& g, const std::string& word, words_left& rest) {
  if (word == "--processes") {
    g.base.processes = rest.pop_number(word, 2, processes_max);
  } else if (word == "--threads") {
    g.base.threads = rest.pop_number(word, 1, threads_max);
  } else if (word == "--nodes") {
    g.base.nodes = rest.pop_number(word, 1, nodes_max);
  } else if (word == "--hold-ms") {
    g.base.hold = rest.pop_milliseconds(word, 0);
  } else if (word == "--pause-ms") {
    g.base.pause = rest.pop_milliseconds(word, 0);
  } else if (word == "--ttl-ms") {
    g.ttl = rest.pop_milliseconds(word, 100);
  } else if (word == "--node-timeout-ms") {
    g.base.node_timeout = rest.pop_milliseconds(word, 1);
  } else if (word == "--seconds") {
    constexpr std::size_t most = measured_max / 1s;
    g.measured = std::chrono::seconds{rest.pop_number(word, 1, most)};
  } else if (word == "--runs") {
    g.runs = rest.pop_number(word, 1, runs_max);
  } else {
    return false;
  }
  return true;
}

void take(given& g, const std::string& word, words_left& rest) {
  if (take_size(g, word, rest)) return;
  if (word == "--policy") {
    g.base.policy = policy_of(rest.pop_value(word));
  } else if (word == "--kind") {
    const std::string& which = rest.pop_value(word);
    const std::optional<lock_kind> found = kind_named(which);
    if (!found) throw std::invalid_argument("there is no kind " + which);
    g.base.kind = *found;
  } else if (word == "--kinds") {
    g.kinds = true;
  } else if (word == "--no-fairness") {
    g.base.fairness = false;
  } else if (word == "--no-wakeups") {
    g.base.wakeups = false;
  } else if (word == "--fault") {
    const std::string& which = rest.pop_value(word);
    const std::optional<fault> found = fault_named(which);
    if (!found) throw std::invalid_argument("there is no fault " + which);
    g.base.fault = *found;
  } else if (word == "--fault-ms") {
    g.base.fault_lasts = rest.pop_milliseconds(word, 0);
  } else if (word == "--handicap") {
    const std::string& which = rest.pop_value(word);
    const std::optional<handicap> found = handicap_named(which);
    if (!found) throw std::invalid_argument("there is no handicap " + which);
    g.base.handicap = *found;
  } else if (word == "--handicapped") {
    g.base.handicapped = rest.pop_number(word, 1, processes_max);
  } else if (word == "--table") {
    g.table = true;
  } else if (word == "--faults") {
    g.faults = true;
  } else if (word == "--smoke") {
    g.smoke = true;
  } else {
    throw std::invalid_argument("there is no option " + word);
  }
}

}  // namespace

std::vector<setting> settings_of(const std::vector<std::string>& words) {
  given g;
  for (words_left rest(words); !rest.empty();) {
    const std::string& word = rest.pop();
    take(g, word, rest);
  }
  const bool has_plan = g.table || g.kinds || g.faults || g.smoke;
  if (g.base.kind != lock_kind::plain && (has_plan || g.base.fault != fault::none)) {
    throw std::invalid_argument("--kind applies to a single measurement without a fault");
  }
  if (g.base.fault != fault::none) g.base.ttl = fault_ttl;
  std::vector<setting> all{g.base};
  if (g.table) all = whole_table();
  if (g.kinds) all = all_kinds();
  if (g.faults) all = all_faults();
  if (g.smoke) all = smoke_test();
  for (setting& s : all) {
    if (g.ttl) s.ttl = *g.ttl;
    if (g.measured) s.measured = *g.measured;
    if (g.runs) s.runs = *g.runs;
  }
  return all;
}

}  // namespace redlock::bench
