// jitter: random numbers (splitmix64) for pauses that must differ between clients; never for a
// token.

#ifndef REDLOCK_LIB_CORE_SAFETY_JITTER_H
#define REDLOCK_LIB_CORE_SAFETY_JITTER_H

#include <chrono>
#include <cstdint>

namespace redlock::core {

class jitter {
 public:
  explicit constexpr jitter(std::uint64_t seed) noexcept : state_(seed) {}

  [[nodiscard]] constexpr std::uint64_t operator()() noexcept {
    std::uint64_t z = (state_ += 0x9e3779b97f4a7c15U);
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9U;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebU;
    return z ^ (z >> 31);
  }

 private:
  std::uint64_t state_;
};

// Uniform in [from, to].
[[nodiscard]] constexpr std::chrono::nanoseconds between(std::chrono::nanoseconds from,
                                                         std::chrono::nanoseconds to,
                                                         std::uint64_t random) noexcept {
  const auto span = static_cast<std::uint64_t>((to - from).count()) + 1;
  return from + std::chrono::nanoseconds{static_cast<std::int64_t>(random % span)};
}

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_JITTER_H
