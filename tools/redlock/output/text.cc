#include "output/text.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "util/text.h"
#include "util/utf8.h"

namespace redlock::tool {
namespace {

// False for characters that are invisible or turn the direction of writing around.
bool is_harmless(std::uint32_t c) {
  if (c == 0xAD || c == 0x61C || c == 0xFEFF) return false;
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
    const util::text_character c = util::first_text_character(bytes);
    const std::size_t length = std::max<std::size_t>(c.length, 1);
    if (c.length == 0 || !is_harmless(c.value)) {
      for (const char byte : bytes.substr(0, length)) out += util::hex_escape(byte);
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
    return i < text.size() && (static_cast<unsigned char>(text[i]) & 0xC0U) == 0x80;
  };
  const std::size_t room = bytes - std::min(bytes, mark.size());
  std::size_t head = room / 4;
  std::size_t tail = text.size() - (room - head);
  while (head > 0 && is_inside_character(head)) --head;
  while (is_inside_character(tail)) ++tail;
  return fmt::format("{}{}{}", text.substr(0, head), mark.substr(0, bytes), text.substr(tail));
}

std::pair<int, int> version_in(std::string_view text) noexcept {
  const auto take_number = [&text] {
    const std::string_view part = util::take_word(text, '.');
    return util::number_in<int>(part.substr(0, part.find_first_not_of("0123456789"))).value_or(0);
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
