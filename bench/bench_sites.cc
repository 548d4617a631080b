// bench_sites: acquire latency with masters in three zones or three regions, as the Markdown table
// of docs/internals/benchmarks.md. It runs in virtual time, so every run prints the same figures.

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <optional>
#include <random>
#include <vector>

#include "redlock/redlock.h"
#include "redlock/testing.h"

namespace redlock::bench {
namespace {

using namespace std::chrono_literals;
using std::chrono::microseconds;
using fractional_ms = std::chrono::duration<double, std::milli>;

constexpr std::size_t site_count = 3;
constexpr std::size_t sample_count = 1000;
constexpr double mean_jitter = 0.1;  // relative to the round trip
constexpr std::array<const char*, site_count> site_names{"A", "B", "C"};

struct layout {
  const char* name;
  std::array<microseconds, site_count> round_trips;  // from the client
};

constexpr std::array layouts{layout{"Zones", {200us, 1ms, 2ms}},
                             layout{"Regions", {1ms, 30ms, 80ms}}};

// Master i is in site i % site_count.
struct deployment {
  layout sites;
  std::size_t masters;
  std::optional<std::size_t> site_down;
};

// std::exponential_distribution would give different figures with each standard library.
microseconds with_jitter(microseconds round_trip, std::mt19937& random) {
  const double uniform = (static_cast<double>(random()) + 1) / 0x1p32;
  return std::chrono::round<microseconds>(round_trip * (1 - mean_jitter * std::log(uniform)));
}

std::vector<fractional_ms> sorted_latencies(const deployment& setup, bool fenced) {
  testing::cluster nodes(setup.masters);
  std::mt19937 random;  // NOLINT(cert-msc32-c,cert-msc51-cpp): the figures must repeat
  const auto draw_delays = [&] {
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      nodes.delay(i, with_jitter(setup.sites.round_trips.at(i % site_count), random));
    }
  };
  draw_delays();
  options o = nodes.options();
  o.node_timeout = options{}.node_timeout;  // that of a test cluster is shorter
  lock_manager locks(o);
  nodes.advance(o.connect_timeout);
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (i % site_count == setup.site_down) nodes.stop(i);
  }

  std::vector<fractional_ms> latencies;
  while (latencies.size() < sample_count) {
    draw_delays();
    const clock::time_point start = nodes.now();
    lease held = locks.acquire("resource", {.fenced = fenced}).value();
    latencies.emplace_back(nodes.now() - start);
    held.release().value();
    nodes.advance(o.node_timeout);  // so that late replies do not delay the next sample
  }
  std::ranges::sort(latencies);
  return latencies;
}

void print_row(const deployment& setup) {
  std::printf("| %s | %zu | %s |", setup.sites.name, setup.masters,
              setup.site_down ? site_names.at(*setup.site_down) : "none");
  for (const bool fenced : {false, true}) {
    const std::vector<fractional_ms> latencies = sorted_latencies(setup, fenced);
    std::printf(" %.1f / %.1f |", latencies[(sample_count - 1) / 2].count(),
                latencies[(sample_count - 1) * 99 / 100].count());
  }
  std::puts("");
}

void print_table() {
  std::puts("| Sites | Masters | Site down | Plain, p50 / p99 (ms) | Fenced, p50 / p99 (ms) |");
  std::puts("| --- | ---: | --- | ---: | ---: |");
  for (const layout& sites : layouts) {
    for (const std::size_t masters : {3U, 5U}) {
      print_row({sites, masters, std::nullopt});
      // Losing A's masters is like losing B's: the quorum then needs C.
      for (const std::size_t site_down : {1U, 2U}) print_row({sites, masters, site_down});
    }
  }
}

}  // namespace
}  // namespace redlock::bench

int main() {
  try {
    redlock::bench::print_table();
    return 0;
  } catch (const std::exception& e) {
    std::fprintf(stderr, "bench_sites: %s\n", e.what());
    return 1;
  }
}
