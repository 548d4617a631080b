// Random choices and delays. Each thread has its own generator, seeded by the thread that starts
// it.

#ifndef REDLOCK_THREADS_DICE_H
#define REDLOCK_THREADS_DICE_H

#include <chrono>
#include <cstdint>
#include <random>
#include <thread>
#include <utility>

#include "redlock/clock.h"

namespace redlock::threads {

using namespace std::chrono_literals;

// The library's threads have no seed of ours, so their choices differ from run to run.
inline thread_local std::mt19937_64 dice{std::random_device()()};

[[nodiscard]] inline int below(int bound) {
  return static_cast<int>(dice() % static_cast<std::uint64_t>(bound));
}

[[nodiscard]] inline bool one_in(int n) { return below(n) == 0; }

[[nodiscard]] inline std::chrono::microseconds up_to(std::chrono::microseconds limit) {
  return std::chrono::microseconds{below(static_cast<int>(limit.count()))};
}

inline void nap(std::chrono::microseconds limit) { std::this_thread::sleep_for(up_to(limit)); }

// Wakes up between 1 ms before `moment` and a few milliseconds after it.
inline void sleep_until_about(clock::time_point moment) {
  std::this_thread::sleep_for(moment - clock::now() - 1ms + up_to(2ms * (1 << below(4))));
}

template <class F>
[[nodiscard]] std::jthread in_a_thread(F f) {
  return std::jthread([f = std::move(f), seed = dice()]() mutable {
    dice.seed(seed);
    f();
  });
}

}  // namespace redlock::threads

#endif  // REDLOCK_THREADS_DICE_H
