// The digest of a script whose text is known only at run time. OpenSSL is an optional dependency.

#ifndef REDLOCK_LIB_UTIL_SHA1_H
#define REDLOCK_LIB_UTIL_SHA1_H

#include <array>
#include <bit>
#include <cstdint>
#include <string>
#include <string_view>

namespace redlock::util {

using sha1_state = std::array<std::uint32_t, 5>;
inline constexpr std::size_t sha1_block = 64;  // bytes

inline void add_sha1_block(sha1_state& sum, std::string_view block) noexcept {
  std::array<std::uint32_t, 80> w{};
  for (std::size_t i = 0; i < sha1_block; ++i) {
    w[i / 4] = w[i / 4] << 8U | static_cast<unsigned char>(block[i]);
  }
  sha1_state v = sum;
  for (std::size_t t = 0; t < w.size(); ++t) {
    if (t >= 16) w[t] = std::rotl(w[t - 3] ^ w[t - 8] ^ w[t - 14] ^ w[t - 16], 1);
    const auto [a, b, c, d, e] = v;
    const std::uint32_t mixed = t < 20   ? ((b & c) | (~b & d)) + 0x5a827999U
                                : t < 40 ? (b ^ c ^ d) + 0x6ed9eba1U
                                : t < 60 ? ((b & c) | (b & d) | (c & d)) + 0x8f1bbcdcU
                                         : (b ^ c ^ d) + 0xca62c1d6U;
    v = {std::rotl(a, 5) + mixed + e + w[t], a, std::rotl(b, 30), c, d};
  }
  for (std::size_t i = 0; i < sum.size(); ++i) sum[i] += v[i];
}

// The digest by which a server names a script (FIPS 180-4), as 40 lower-case hexadecimal digits.
[[nodiscard]] inline std::string sha1_of(std::string_view text) {
  std::string padded(text);
  padded += '\x80';
  while (padded.size() % sha1_block != sha1_block - 8) padded += '\0';
  const std::uint64_t bits = std::uint64_t{text.size()} * 8;
  for (int shift = 56; shift >= 0; shift -= 8) padded += static_cast<char>(bits >> shift);

  sha1_state sum{0x67452301U, 0xefcdab89U, 0x98badcfeU, 0x10325476U, 0xc3d2e1f0U};
  for (std::size_t at = 0; at < padded.size(); at += sha1_block) {
    add_sha1_block(sum, std::string_view(padded).substr(at, sha1_block));
  }
  constexpr std::string_view digits = "0123456789abcdef";
  std::string digest;
  for (const std::uint32_t word : sum) {
    for (int shift = 28; shift >= 0; shift -= 4) digest += digits[(word >> shift) & 15U];
  }
  return digest;
}

}  // namespace redlock::util

#endif  // REDLOCK_LIB_UTIL_SHA1_H
