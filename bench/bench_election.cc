// How long an election among three processes on five masters has no leader: from a signal to the
// leader until the next leader's function starts. SIGTERM makes it resign; SIGKILL is a crash.

#include <benchmark/benchmark.h>

#include <algorithm>
#include <csignal>
#include <vector>

#include "tests/support/candidates.h"
#include "tests/support/eventually.h"
#include "tests/support/masters.h"
#include "tests/support/signals.h"

namespace redlock::bench {
namespace {

using fractional_ms = std::chrono::duration<double, std::milli>;
constexpr std::chrono::milliseconds election_ttl{1000};

void takeover(benchmark::State& state, int signal) {
  live::masters nodes(5);
  live::candidates all(election_ttl);
  for (int i = 0; i < 2; ++i) all.start(nodes.endpoints());
  std::vector<double> times_ms;
  while (state.KeepRunning()) {
    all.start(nodes.endpoints());
    const live::term_record& term = all.await_leader();
    // A crash is worst right after a renewal.
    const clock::time_point until = term.until;
    if (!live::eventually([&] { return term.until.load() > until; })) {
      return state.SkipWithError("the leader did not renew its lease");
    }
    const clock::time_point signalled = clock::now();
    live::send_signal(term.leader, signal);
    times_ms.push_back(
        fractional_ms(all.await_leader(term.leader).from.load() - signalled).count());
    state.SetIterationTime(times_ms.back() / 1000);
  }
  if (const std::string violation = first_violation(all.log()); !violation.empty()) {
    const char* const text = violation.c_str();  // Debian 12's SkipWithError takes no string
    return state.SkipWithError(text);
  }
  std::ranges::sort(times_ms);
  state.counters["p50_ms"] = times_ms[times_ms.size() / 2];
  state.counters["max_ms"] = times_ms.back();
  state.counters["ttl_ms"] = fractional_ms(election_ttl).count();
}

BENCHMARK_CAPTURE(takeover, resignation, SIGTERM)->Iterations(20)->UseManualTime();
BENCHMARK_CAPTURE(takeover, crash, SIGKILL)->Iterations(20)->UseManualTime();

}  // namespace
}  // namespace redlock::bench

BENCHMARK_MAIN();
