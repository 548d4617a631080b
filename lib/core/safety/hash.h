// The hash by which all clients turn names and identities into numbers.

#ifndef REDLOCK_LIB_CORE_SAFETY_HASH_H
#define REDLOCK_LIB_CORE_SAFETY_HASH_H

#include <cstdint>
#include <string_view>

namespace redlock::core {

// FNV-1a, 64 bits. The lanes depend on it, so it is part of the stored format.
[[nodiscard]] constexpr std::uint64_t hash_of(std::string_view text) noexcept {
  std::uint64_t h = 14695981039346656037U;
  for (const char c : text) h = (h ^ static_cast<unsigned char>(c)) * 1099511628211U;
  return h;
}

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_HASH_H
