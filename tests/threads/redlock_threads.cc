// redlock-threads SECONDS [FIRST_SEED]: runs a random workload of the public API on the library's
// real threads and on real servers, with pauses. It ends at the first violation. The seed fixes the
// choices of a trial, but not the scheduler's.

#include <charconv>
#include <cinttypes>
#include <cstdio>

#include "trial.h"
#include "wire_checker.h"

namespace redlock::threads {
namespace {

bool parse_number(std::string_view text, std::uint64_t& number) {
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end();
}

// An empty lease has no state, so this needs a real one.
bool has_pause_points(live::masters& nodes) {
  lock_manager locks(nodes.options());
  const lease held = locks.acquire("probe", {.wait = 20s}).value();
  const std::uint64_t before = count_pauses().points_on_this_thread;
  return held.held() && count_pauses().points_on_this_thread > before;
}

int run_trials(std::chrono::seconds time, std::uint64_t first_seed) {
  live::masters one(1);
  live::masters three(3);
  if (!has_pause_points(one)) {
    std::fputs("redlock-threads: the library has no pause points: use the preset threads\n",
               stderr);
    return 2;
  }
  const std::jthread watchdog([](const std::stop_token& stop) {
    const without_pauses quiet;
    for (; !stop.stop_requested(); std::this_thread::sleep_for(100ms)) open_call::check_for_hangs();
  });
  std::uint64_t seed = first_seed;
  for (const auto end = clock::now() + time; clock::now() < end; ++seed) {
    trial(seed % 3 == 0 ? three : one, seed).run();
  }
  const pause_counts counts = count_pauses();
  std::printf("%" PRIu64 " managers, %" PRIu64 " calls, %" PRIu64 " releases checked, %" PRIu64
              " pauses, %" PRIu64 " meetings\n",
              seed - first_seed, open_call::count_all(), count_checked_releases(), counts.pauses,
              counts.meetings);
  if (count_checked_releases() == 0 || counts.meetings == 0)
    violated("the run has checked nothing");
  std::puts("violations: 0");
  return 0;
}

}  // namespace
}  // namespace redlock::threads

int main(int argc, char** argv) {
  using redlock::threads::parse_number;
  std::uint64_t seconds = 0;
  std::uint64_t seed = 1;
  if (argc < 2 || argc > 3 || !parse_number(argv[1], seconds) || seconds > 1'000'000 ||
      (argc == 3 && !parse_number(argv[2], seed))) {
    std::fputs("usage: redlock-threads SECONDS [FIRST_SEED]\n", stderr);
    return 64;
  }
  return redlock::threads::run_trials(std::chrono::seconds(seconds), seed);
}
