// redlock bench: how fast locks are on the first node, on the first two, and so on, or on chosen
// numbers of nodes.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <coroutine>
#include <cstdio>
#include <exception>
#include <future>
#include <map>
#include <random>
#include <set>
#include <string_view>

#include "arguments/command_options.h"
#include "commands/commands.h"
#include "diagnostics/client_view.h"
#include "exit_code.h"
#include "output/error_text.h"
#include "output/json_line.h"
#include "output/streams.h"
#include "output/table.h"
#include "output/text.h"
#include "process/program.h"
#include "redlock/lock_manager.h"

namespace redlock::tool {
namespace {

struct bench_request {
  options nodes;
  std::chrono::nanoseconds span = std::chrono::seconds{2};
  unsigned at_once = 64;
  std::set<std::size_t> sizes;  // the numbers of nodes to measure; empty: all
  std::string plot;             // a file; empty: none
  bool json = false;
};

constexpr const char* sizes_form = "write one word with commas, as in --sizes 3,5,7";

std::set<std::size_t> parse_sizes(const std::string& list) {
  std::set<std::size_t> sizes;
  for (std::size_t from = 0; from <= list.size();) {
    const std::size_t to = std::min(list.find(',', from), list.size());
    std::string one = list.substr(from, to - from);
    one.erase(0, one.find_first_not_of(" \t"));
    one.erase(one.find_last_not_of(" \t") + 1);
    try {
      sizes.insert(parse_number(one, nodes_max));
    } catch (const std::invalid_argument& why) {
      throw std::invalid_argument(fmt::format("{}: {}", why.what(), sizes_form));
    }
    from = to + 1;
  }
  return sizes;
}

void add_flags(subcommand& app, bench_request& r) {
  // It measures every number of nodes, each with its majority.
  add_connection_options(app, r.nodes, quorum_option::absent);
  add_json(app, r.json);
  app.footer(
      "Acquires and releases scratch locks on one node, then two, and so on up to all.\n"
      "Exit status: 0 success; 64 usage; 69 no quorum replied in time; 78 misconfigured nodes.");
  add_guards(app, r.nodes);
  app.add_values(
      "--sizes", "LIST", [&r](const std::string& s) { r.sizes.merge(parse_sizes(s)); },
      "Measure only these numbers of nodes, separated by commas, such as 3,5,7; repeatable");
  add_duration(app, "--for", r.span, "Length of each measurement");
  app.add_value(
      "--at-once", "N", [&r](const std::string& s) { r.at_once = parse_number(s, 10'000); },
      fmt::format("Concurrent locks in the throughput test (default {})", r.at_once));
  app.add_value(
      "--plot", "FILE.svg", [&r](const std::string& s) { r.plot = s; },
      "Also plot the results (needs gnuplot)");
}

void complete(const command_words& words, bench_request& r) {
  if (!r.sizes.empty() && words.has_more_bare_than(0)) {
    throw parse_error(fmt::format("--sizes: {}", sizes_form));
  }
  words.expect_no_operands();
  r.nodes.nodes = words.nodes();
}

using std::chrono::nanoseconds;
using std::chrono::steady_clock;

struct figures {
  std::size_t nodes = 0;
  nanoseconds median{0};  // of a lock taken and released, one at a time
  nanoseconds p99{0};
  double per_second = 0;   // of these, many at once
  std::size_t failed = 0;  // of those
};

struct tally {
  std::size_t pairs = 0;
  std::size_t failed = 0;
};

// Runs on the executor of the lock_manager until it has to wait.
struct worker {
  std::coroutine_handle<> start;
  std::future<tally> pairs;

  struct promise_type {
    std::promise<tally> done;
    worker get_return_object() {
      return {std::coroutine_handle<promise_type>::from_promise(*this), done.get_future()};
    }
    // With g++ 16, a frame must not end on another thread before its call has returned.
    std::suspend_always initial_suspend() noexcept { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_value(tally t) { done.set_value(t); }
    void unhandled_exception() { done.set_exception(std::current_exception()); }
  };
};

worker work(lock_manager& locks, std::string resource, steady_clock::time_point end) {
  tally t;
  while (steady_clock::now() < end) {
    auto held = co_await locks.acquire_async(resource);
    if (held) co_await held->release_async();
    ++(held ? t.pairs : t.failed);
  }
  co_return t;
}

void measure_one(lock_manager& locks, const std::string& resource, nanoseconds span, figures& to) {
  std::vector<nanoseconds> all;
  const auto end = steady_clock::now() + span;
  for (auto from = steady_clock::now(); from < end || all.empty(); from = steady_clock::now()) {
    auto held = locks.acquire(resource, {.wait = std::chrono::seconds{5}});
    if (!held) throw failed_on(resource, held.error());
    static_cast<void>(held->release());
    all.push_back(steady_clock::now() - from);
  }
  std::ranges::sort(all);
  to.median = all[all.size() / 2];
  to.p99 = all[all.size() * 99 / 100];
}

void measure_many(lock_manager& locks, const std::string& resource, const bench_request& r,
                  figures& to) {
  std::vector<worker> all;
  all.reserve(r.at_once);
  const auto from = steady_clock::now();
  for (unsigned i = 0; i < r.at_once; ++i) {
    all.push_back(work(locks, fmt::format("{}/{}", resource, i), from + r.span));
    all.back().start();
  }
  std::size_t pairs = 0;
  for (worker& one : all) {
    const tally t = one.pairs.get();
    pairs += t.pairs;
    to.failed += t.failed;
  }
  const std::chrono::duration<double> took = steady_clock::now() - from;
  to.per_second = static_cast<double>(pairs) / took.count();
}

figures measure(const options& some, const bench_request& r) {
  lock_manager locks(some);
  const std::string resource = fmt::format("redlock-bench/{:08x}", std::random_device()());
  auto first = locks.acquire(resource, {.wait = std::chrono::seconds{5}});
  if (!first) throw failed_on(resource, first.error());
  static_cast<void>(first->release());
  figures f{.nodes = node_count(some)};
  measure_one(locks, resource, r.span, f);
  measure_many(locks, resource, r, f);
  return f;
}

double in_ms(nanoseconds t) { return std::chrono::duration<double, std::milli>(t).count(); }

std::string as_table(const std::vector<figures>& all) {
  std::vector<std::vector<std::string>> rows{
      {"NODES", "QUORUM", "MEDIAN", "99 %", "PER SECOND", "FAILED"}};
  for (const figures& f : all) {
    rows.push_back({std::to_string(f.nodes), std::to_string(f.nodes / 2 + 1),
                    fmt::format("{:.2f} ms", in_ms(f.median)),
                    fmt::format("{:.2f} ms", in_ms(f.p99)), fmt::format("{:.0f}", f.per_second),
                    std::to_string(f.failed)});
  }
  return layout(rows);
}

std::string as_json(const std::vector<figures>& all) {
  json out = json::array();
  for (const figures& f : all) {
    out.push_back(json::object({{"nodes", f.nodes},
                                {"quorum", f.nodes / 2 + 1},
                                {"median_ms", in_ms(f.median)},
                                {"p99_ms", in_ms(f.p99)},
                                {"per_second", f.per_second},
                                {"failed", f.failed}}));
  }
  return as_line(out);
}

// With gnuplot, which is there: find_program() has seen it.
void draw(const std::vector<figures>& all, const std::string& file) {
  std::string script = fmt::format(R"(
set terminal svg size 720,400 font "sans-serif,13" background "white"
set title "Acquire and release" offset 0,-0.3
set xlabel "nodes"
set ylabel "milliseconds, one at a time"
set y2label "a second, many at once"
set border 11 lc "#5f6368"
set xtics 1 nomirror
set ytics nomirror
set y2tics
set grid ytics lt 1 lc "#e8eaed"
set xrange [0.5:{}]
set yrange [0:*]
set y2range [0:*]
set key below
$figures << EOD
)",
                                   static_cast<double>(all.back().nodes) + 0.5);
  for (const figures& f : all) {
    script += fmt::format("{} {} {} {}\n", f.nodes, in_ms(f.median), in_ms(f.p99), f.per_second);
  }
  script += R"(EOD
plot $figures using 1:2 with linespoints lw 2 pt 7 ps 0.6 lc "#1a73e8" title "median", \
  "" using 1:3 with linespoints lw 2 pt 7 ps 0.6 lc "#e8710a" title "99 %", \
  "" using 1:4 axes x1y2 with linespoints lw 2 pt 7 ps 0.6 lc "#188038" title "a second"
)";
  // NOLINTNEXTLINE(bugprone-command-processor): the only variable word is quoted.
  FILE* const gnuplot = ::popen(("gnuplot >" + shell_word(file)).c_str(), "w");
  const bool written = gnuplot != nullptr && std::fputs(script.c_str(), gnuplot) >= 0;
  if (gnuplot == nullptr || ::pclose(gnuplot) != 0 || !written) {
    throw failed(exit_code::output, fmt::format("gnuplot could not draw {}", printable(file)));
  }
}

// The entries that vote now. Says why the others do not. A cluster needs all its masters, since the
// scratch locks are spread over all lanes.
options usable(const options& all) {
  lock_manager locks(all);
  std::map<std::string, std::vector<std::string>> left_out;  // by cause
  std::set<std::size_t> unusable;
  std::set<std::size_t> misconfigured;
  for (const node_status& n : await_nodes(locks, all)) {
    const std::string why = n.state == node_state::up ? n.no_vote_text() : n.last_error;
    if (!why.empty()) {
      unusable.insert(n.entry);
      left_out[why].push_back(n.node);
    }
    if (n.state == node_state::denied || n.state == node_state::duplicate) {
      misconfigured.insert(n.entry);
    }
  }
  for (const auto& [why, names] : left_out) {
    warn(printable(fmt::format("{}: left out: {}", fmt::join(names, ", "), why)));
  }
  options some = all;
  some.nodes.clear();
  for (std::size_t entry = 0; entry < all.nodes.size(); ++entry) {
    if (!unusable.contains(entry)) some.nodes.push_back(all.nodes[entry]);
  }
  if (some.nodes.size() > all.nodes.size() / 2) return some;
  const bool is_permanent = all.nodes.size() - misconfigured.size() <= all.nodes.size() / 2;
  throw failed(is_permanent ? exit_code::misconfigured : exit_code::unavailable,
               node_count(all) > all.nodes.size()
                   ? "bench needs all masters of the cluster"
                   : fmt::format("{} of {} nodes vote, {} needed", some.nodes.size(),
                                 all.nodes.size(), all.nodes.size() / 2 + 1));
}

// The first entry, the first two, and so on, by their number of nodes. A cluster counts as its
// votes.
std::map<std::size_t, options> prefixes_of(options some) {
  std::map<std::size_t, options> all;
  for (; !some.nodes.empty(); some.nodes.pop_back()) all.emplace(node_count(some), some);
  return all;
}

// Throws failed(code) if no first entries have one of `sizes`.
std::vector<options> lists_to_measure(const options& o, const std::set<std::size_t>& sizes,
                                      int code, const char* entries) {
  const std::map<std::size_t, options> prefixes = prefixes_of(o);
  std::vector<options> chosen;
  std::vector<std::size_t> possible;
  for (const auto& [size, list] : prefixes) {
    if (sizes.empty() || sizes.contains(size)) chosen.push_back(list);
    possible.push_back(size);
  }
  for (const std::size_t size : sizes) {
    if (prefixes.contains(size)) continue;
    throw failed(code, fmt::format("--sizes has {}, but {} allow only {}", size, entries,
                                   fmt::join(possible, ",")));
  }
  return chosen;
}

int run(const bench_request& r) {
  if (!r.plot.empty() && !find_program("gnuplot")) {
    throw failed(exit_code::not_found, "--plot needs gnuplot, which is not there");
  }
  static_cast<void>(lists_to_measure(r.nodes, r.sizes, exit_code::usage, "the listed nodes"));
  const std::vector<options> lists =
      lists_to_measure(usable(r.nodes), r.sizes, exit_code::unavailable, "the nodes that vote");
  if (std::ranges::any_of(lists.back().nodes, &endpoint::durable)) {
    warn(
        "masters with durable=1 sync each write, so this measures their disks; those of "
        "'redlock sandbox --guarded' do not");
  }
  std::vector<figures> all;
  all.reserve(lists.size());
  for (const options& some : lists) all.push_back(measure(some, r));
  print(r.json ? as_json(all) : as_table(all));
  if (!r.plot.empty()) draw(all, r.plot);
  return exit_code::ok;
}

}  // namespace

command bench_command() {
  return make_command<bench_request>({"bench", "[OPTIONS]", "Measure lock latency and throughput"},
                                     add_flags, complete, run);
}

}  // namespace redlock::tool
