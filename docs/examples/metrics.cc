// Serves Prometheus metrics with prometheus-cpp while taking locks.
// Usage: example_metrics [SECONDS [PORT]]

#include <prometheus/exposer.h>
#include <redlock/prometheus.h>
#include <redlock/redlock.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>
#include <thread>

using namespace std::chrono_literals;

int main(int argc, char** argv) {
  const std::chrono::seconds span(argc > 1 ? std::atoi(argv[1]) : 1);
  const std::string port = argc > 2 ? argv[2] : "0";

  redlock::lock_manager locks(redlock::options::from_environment());
  const auto collector = std::make_shared<redlock::prometheus_collector>(locks);
  prometheus::Exposer exposer("127.0.0.1:" + port);
  exposer.RegisterCollectable(collector);
  std::printf("http://127.0.0.1:%d/metrics\n", exposer.GetListeningPorts().front());
  std::fflush(stdout);

  // An election, whose leader produces renewals, and many short locks.
  redlock::election vote(locks, "leader", {.ttl = 1s});
  const auto term = vote.campaign_async().future();
  const auto end = std::chrono::steady_clock::now() + span;
  for (int i = 0; std::chrono::steady_clock::now() < end; ++i) {
    const auto lease = locks.acquire("job/" + std::to_string(i % 10), {.ttl = 3s, .wait = 1s});
    std::this_thread::sleep_for(lease ? 20ms : 200ms);
  }
  std::printf("%d grants\n", static_cast<int>(locks.metrics().grants));
  return 0;
}
