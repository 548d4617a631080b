#include "output/text.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>

namespace redlock::tool {
namespace {

struct code_point {
  std::uint32_t value = 0;
  std::size_t bytes = 0;  // 0: not UTF-8
};

std::uint32_t byte_at(std::string_view s, std::size_t i) {
  return static_cast<unsigned char>(s[i]);
}

// The code point at the beginning of `s`, which is not empty. Overlong forms, surrogates and what
// lies beyond Unicode are not UTF-8.
code_point decode(std::string_view s) {
  const std::uint32_t first = byte_at(s, 0);
  if (first < 0x80) return {first, 1};
  const std::size_t length = first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : first >= 0xC0 ? 2 : 0;
  if (length == 0 || first > 0xF4 || s.size() < length) return {};
  std::uint32_t value = first & (0x7FU >> length);
  for (std::size_t i = 1; i < length; ++i) {
    if ((byte_at(s, i) & 0xC0U) != 0x80) return {};
    value = value << 6U | (byte_at(s, i) & 0x3FU);
  }
  const std::uint32_t least = length == 4 ? 0x10000 : length == 3 ? 0x800 : 0x80;
  if (value < least || value > 0x10FFFF || (value >= 0xD800 && value <= 0xDFFF)) return {};
  return {value, length};
}

// Control characters, and those that are invisible or turn the direction of writing around.
bool is_harmless(std::uint32_t c) {
  if (c < 0x20 || (c >= 0x7F && c < 0xA0) || c == 0xAD || c == 0x61C || c == 0xFEFF) return false;
  if (c >= 0x200B && c <= 0x200F) return false;
  if (c >= 0x2028 && c <= 0x202E) return false;
  return !(c >= 0x2060 && c <= 0x206F);
}

}  // namespace

std::string printable_message(std::string_view message) {
  std::string out;
  for (std::size_t end = 0; (end = message.find('\\')) != message.npos;) {
    out += printable(message.substr(0, end)) + '\\';
    message.remove_prefix(end + 1);
  }
  return out + printable(message);
}

std::string printable(std::string_view bytes) {
  std::string out;
  out.reserve(bytes.size());
  while (!bytes.empty()) {
    const code_point c = decode(bytes);
    const std::size_t length = c.bytes == 0 ? 1 : c.bytes;
    if (c.bytes == 0 || !is_harmless(c.value)) {
      for (std::size_t i = 0; i < length; ++i) out += fmt::format("\\x{:02x}", byte_at(bytes, i));
    } else if (c.value == '\\') {
      out += "\\\\";
    } else {
      out += bytes.substr(0, length);
    }
    bytes.remove_prefix(length);
  }
  return out;
}

std::string shortened(std::string_view text, std::size_t bytes) {
  constexpr std::string_view mark = "..";
  if (text.size() <= bytes) return std::string(text);
  const auto is_inside_character = [text](std::size_t i) {
    return i < text.size() && (byte_at(text, i) & 0xC0U) == 0x80;
  };
  const std::size_t room = bytes - std::min(bytes, mark.size());
  std::size_t head = room / 4;
  std::size_t tail = text.size() - (room - head);
  while (head > 0 && is_inside_character(head)) --head;
  while (is_inside_character(tail)) ++tail;
  return fmt::format("{}{}{}", text.substr(0, head), mark.substr(0, bytes), text.substr(tail));
}

std::int64_t number_in(std::string_view text) noexcept {
  std::int64_t n = 0;
  std::from_chars(text.data(), text.data() + text.size(), n);
  return n;
}

std::pair<int, int> version_in(std::string_view text) noexcept {
  const auto take_number = [&text] {
    const std::string_view digits = text.substr(0, text.find('.'));
    text.remove_prefix(std::min(text.size(), digits.size() + 1));
    return static_cast<int>(number_in(digits));
  };
  return {take_number(), take_number()};
}

std::string shell_word(std::string_view text) {
  const auto is_plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("+-_./:,@%").contains(c);
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return std::string(text);
  std::string out = "'";
  for (const char c : text) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

std::string glob_escaped(std::string_view text) {
  std::string pattern;
  for (const char c : text) {
    if (std::string_view("*?[]\\").contains(c)) pattern += '\\';
    pattern += c;
  }
  return pattern;
}

std::string_view holder_in(std::string_view token) noexcept {
  const std::size_t at = token.find('@');
  return at == std::string_view::npos ? token : token.substr(at + 1);
}

}  // namespace redlock::tool
