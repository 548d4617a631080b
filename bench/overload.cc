#include "bench/overload.h"

#include <atomic>
#include <stdexcept>
#include <string>

#include "bench/entrant.h"
#include "bench/redlock_client.h"
#include "tests/support/eventually.h"
#include "tests/support/masters.h"

namespace redlock::bench {
namespace {

constexpr std::chrono::seconds load_length{2};
constexpr std::chrono::seconds load_limit{15};

// Starts a new pair whenever one ends or fails.
class steady_load {
 public:
  explicit steady_load(options o) : locks_(std::move(o)) {
    if (!live::all_up(locks_)) throw std::runtime_error("not all nodes come up");
  }

  void run(benchmark::State& state, std::size_t in_flight) {
    const stopwatch::time_point start = stopwatch::now();
    until_ = start + load_length;
    unfinished_ = in_flight;
    for (std::size_t i = 0; i < in_flight; ++i) acquire();
    static_cast<void>(live::eventually([this] { return unfinished_ == 0; },
                                       start + load_limit - stopwatch::now()));
    const std::chrono::duration<double> took = stopwatch::now() - start;
    const auto grants = static_cast<double>(grants_);
    state.counters["grants"] = grants;
    state.counters["grants_per_second"] = grants / took.count();
    state.counters["failures"] = static_cast<double>(failures_);
    state.counters["unfinished"] = static_cast<double>(unfinished_);
    state.counters["attempts"] = static_cast<double>(locks_.metrics().attempts);
  }

 private:
  void acquire() {
    // A new name each time keeps the keys of a failed attempt out of the next one's way.
    locks_.acquire_async("load/" + std::to_string(acquires_++))
        .then([this](result<lease> held) noexcept {
          if (!held) {
            ++failures_;
            return next();
          }
          ++grants_;
          held->release_async().then([this](const result<void>&) noexcept { next(); });
        });
  }

  void next() {
    if (stopwatch::now() < until_) return acquire();
    --unfinished_;
  }

  stopwatch::time_point until_{};
  std::atomic<std::size_t> acquires_ = 0;
  std::atomic<std::size_t> grants_ = 0;
  std::atomic<std::size_t> failures_ = 0;
  std::atomic<std::size_t> unfinished_ = 0;
  lock_manager locks_;  // last, because its destructor runs the callbacks of unfinished pairs
};

}  // namespace

void measure_overload(benchmark::State& state, std::size_t in_flight) {
  live::masters nodes(5);
  steady_load load(with_default_timeouts(nodes));
  for ([[maybe_unused]] auto _ : state) load.run(state, in_flight);
}

}  // namespace redlock::bench
