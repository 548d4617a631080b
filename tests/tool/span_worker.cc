// span_worker SECONDS [--ignore-loss]: takes one lock again and again. For each lease, it prints
// two times of the machine's monotonic clock between which it took itself for the holder.

#include <chrono>
#include <cstdio>
#include <random>
#include <string>
#include <thread>

#include "redlock/redlock.h"

using namespace std::chrono_literals;

int main(int argc, char** argv) {
  const auto now = [] { return std::chrono::steady_clock::now().time_since_epoch(); };
  const auto end = now() + std::chrono::seconds{std::stoi(argv[1])};
  const bool ignores_loss = argc > 2;
  std::mt19937 random(std::random_device{}());
  redlock::lock_manager locks(redlock::options::from_environment());
  while (now() < end) {
    const auto lease = locks.acquire("job", {.ttl = 2s, .wait = 5s});
    if (!lease) continue;
    const auto first = now();
    const auto until = first + (ignores_loss ? 8s : 1ms * (random() % 4'000));
    auto last = first;
    // The clock is read first, so the lease was still held at that time.
    for (auto t = first; t < until && (ignores_loss || lease->held()); t = now()) {
      last = t;
      std::this_thread::sleep_for(10ms);
    }
    if (last == first) continue;
    std::printf("%f %f\n", std::chrono::duration<double>(first).count(),
                std::chrono::duration<double>(last).count());
  }
}
