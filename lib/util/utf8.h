// Tells text from other bytes.

#ifndef REDLOCK_LIB_UTIL_UTF8_H
#define REDLOCK_LIB_UTIL_UTF8_H

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace redlock::util {

struct text_character {
  std::uint32_t value = 0;  // The code point.
  std::size_t length = 0;   // In bytes; 0 for a control character, or if the bytes are not UTF-8.
};

// REQUIRES: `bytes` is not empty.
[[nodiscard]] constexpr text_character first_text_character(std::string_view bytes) noexcept {
  const auto first = static_cast<unsigned char>(bytes.front());
  if (first < 0x80) return {first, first >= 0x20 && first != 0x7f ? 1U : 0U};
  const auto length = static_cast<std::size_t>(std::countl_one(first));
  if (length < 2 || length > 4 || length > bytes.size()) return {};
  std::uint32_t value = first & (0x7fU >> length);
  for (const char c : bytes.substr(1, length - 1)) {
    const auto next = static_cast<unsigned char>(c);
    if ((next & 0xc0U) != 0x80) return {};
    value = value << 6U | (next & 0x3fU);
  }
  // A lower value is an overlong form, or one of the control characters U+0080 to U+009F.
  const std::uint32_t least = length == 2 ? 0xa0 : length == 3 ? 0x800 : 0x10000;
  const bool is_surrogate = value >= 0xd800 && value <= 0xdfff;
  return {value, value >= least && value <= 0x10ffff && !is_surrogate ? length : 0};
}

// Returns the length of the longest prefix that is UTF-8 without control characters.
[[nodiscard]] constexpr std::size_t text_prefix_length(std::string_view bytes) noexcept {
  std::size_t end = 0;
  while (end < bytes.size()) {
    const std::size_t length = first_text_character(bytes.substr(end)).length;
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
