// Tells text from other bytes.

#ifndef REDLOCK_LIB_UTIL_UTF8_H
#define REDLOCK_LIB_UTIL_UTF8_H

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace redlock::util {

// Returns the length of the first character, or 0 if that is a control character or not UTF-8.
// REQUIRES: `bytes` is not empty.
[[nodiscard]] constexpr std::size_t text_character_length(std::string_view bytes) noexcept {
  const auto first = static_cast<unsigned char>(bytes.front());
  if (first < 0x80) return first >= 0x20 && first != 0x7f ? 1 : 0;
  const auto length = static_cast<std::size_t>(std::countl_one(first));
  if (length < 2 || length > 4 || length > bytes.size()) return 0;
  std::uint32_t value = first & (0x7fU >> length);
  for (const char c : bytes.substr(1, length - 1)) {
    const auto next = static_cast<unsigned char>(c);
    if ((next & 0xc0U) != 0x80) return 0;
    value = value << 6U | (next & 0x3fU);
  }
  // A lower value is an overlong form, or one of the control characters U+0080 to U+009F.
  const std::uint32_t least = length == 2 ? 0xa0 : length == 3 ? 0x800 : 0x10000;
  const bool is_surrogate = value >= 0xd800 && value <= 0xdfff;
  return value >= least && value <= 0x10ffff && !is_surrogate ? length : 0;
}

// Returns the length of the longest prefix that is UTF-8 without control characters.
[[nodiscard]] constexpr std::size_t text_prefix_length(std::string_view bytes) noexcept {
  std::size_t end = 0;
  while (end < bytes.size()) {
    const std::size_t length = text_character_length(bytes.substr(end));
    if (length == 0) break;
    end += length;
  }
  return end;
}

// Returns the byte as \xNN.
[[nodiscard]] inline std::string hex_escape(char c) {
  constexpr std::string_view digit = "0123456789abcdef";
  const auto byte = static_cast<unsigned char>(c);
  return {'\\', 'x', digit[byte >> 4U], digit[byte & 15U]};
}

}  // namespace redlock::util

#endif  // REDLOCK_LIB_UTIL_UTF8_H
