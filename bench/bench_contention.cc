// bench_contention: how several processes compete for one key, also in trouble.
//
// Conflicting grants are an error. The columns are:
// - hand_over: Grants that go to a different process than the last one.
// - commands/grant: Script calls on all nodes together, per grant.
// - gap: Time from a release call to the next grant.
// - stall_share: Share of gaps above 80 ms, which suggest a missed wake-up or an unused
//   reservation.
// - least/most: Grants of the least served process, relative to the most served.
// - wait_max: Longest wait, including processes that are never served.
// - cpu_%: Share of one core per process.
// - fault_gap_ms: Longest gap after an injected fault.
// - rate_after/before, least/most_after: These count from half a second after the fault.
//
// The faults apply to `plain` only. The workloads of --kind are:
// - plain (default), fenced: An exclusive lock, without and with a fencing token.
// - owners: A re-entrant lock, with a different owner for each waiter.
// - readers: One writer for every three readers. A gap starts when the last holder releases.
// - permits: A semaphore with 3 permits. A gap is the idle time of one slot.
// - sets: Two resources, which half of the waiters name in reverse order.

#include <cstdio>
#include <cstdlib>
#include <exception>
#include <stdexcept>
#include <string>
#include <vector>

#include "bench/contention/command_line.h"
#include "bench/contention/measure.h"
#include "bench/contention/table.h"

namespace redlock::bench {
namespace {

double load_average() {
  double load = 0;
  return ::getloadavg(&load, 1) == 1 ? load : 0;
}

void run(const setting& s) {
  std::printf("# %s, %.1f s, load average %.2f\n", description(s).c_str(),
              std::chrono::duration<double>(s.measured).count(), load_average());
  std::vector<row> rows;
  for (std::size_t i = 1; i <= s.runs; ++i) {
    rows.push_back(measure(s));
    if (i == 1) print_header(rows.back());
    print_row(std::to_string(i), rows.back());
  }
  if (s.runs > 1) print_row("median", median_of(rows));
}

bool run_all(const std::vector<setting>& settings) {
  bool all_well = true;
  for (const setting& s : settings) {
    try {
      run(s);
    } catch (const std::exception& e) {
      std::printf("contention ERROR OCCURRED: '%s'\n", e.what());
      all_well = false;
    }
    std::fflush(stdout);
  }
  return all_well;
}

}  // namespace
}  // namespace redlock::bench

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  std::vector<redlock::bench::setting> settings;
  if (words == std::vector<std::string>{"--help"}) {
    std::fputs(redlock::bench::usage.data(), stdout);
    return 0;
  }
  try {
    settings = redlock::bench::settings_of(words);
  } catch (const std::invalid_argument& e) {
    std::fprintf(stderr, "bench_contention: %s\n%s", e.what(), redlock::bench::usage.data());
    return 64;
  }
  return redlock::bench::run_all(settings) ? 0 : 1;
}
