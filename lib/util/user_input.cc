// Character tables, and the UTF-16 decoder.

#include "util/user_input.h"

#include <optional>

namespace redlock::util {
namespace {

constexpr std::string_view blank_characters[] = {
    " ",      "\t",     "\r",     "\n",     "\v",     "\f",           "\u00A0",
    "\u2002", "\u2003", "\u2007", "\u2009", "\u200A", "\u200B",       "\u200E",
    "\u2028", "\u2029", "\u202F", "\u2060", "\u3000", byte_order_mark};
constexpr std::string_view quote_characters[] = {"\"", "'", "`", "‘", "’", "‚",
                                                 "“",  "”", "„", "«", "»"};

void append_utf8(std::string& to, unsigned code) {
  constexpr unsigned first_byte[] = {0x00, 0xC0, 0xE0, 0xF0};
  unsigned more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  to += static_cast<char>(first_byte[more] | (code >> (6 * more)));
  while (more-- > 0) to += static_cast<char>(0x80 | ((code >> (6 * more)) & 0x3F));
}

std::optional<std::string> from_utf16(std::string_view bytes, bool is_big_endian) {
  if (bytes.size() % 2 != 0) return {};
  std::string text;
  unsigned high_surrogate = 0;
  for (std::size_t i = 0; i < bytes.size(); i += 2) {
    const unsigned first = static_cast<unsigned char>(bytes[i]);
    const unsigned second = static_cast<unsigned char>(bytes[i + 1]);
    const unsigned unit = is_big_endian ? first << 8 | second : second << 8 | first;
    const bool is_low_surrogate = (unit & 0xFC00) == 0xDC00;
    if (is_low_surrogate != (high_surrogate != 0)) return {};
    if (is_low_surrogate) {
      append_utf8(text, 0x10000 + ((high_surrogate & 0x3FF) << 10) + (unit & 0x3FF));
      high_surrogate = 0;
    } else if ((unit & 0xFC00) == 0xD800) {
      high_surrogate = unit;
    } else {
      append_utf8(text, unit);
    }
  }
  if (high_surrogate != 0) return {};
  return text;
}

}  // namespace

std::string to_utf8(std::string_view bytes) {
  const bool is_big_endian = bytes.starts_with("\xFE\xFF");
  if (is_big_endian || bytes.starts_with("\xFF\xFE")) {
    if (const auto text = from_utf16(bytes.substr(2), is_big_endian)) return *text;
  }
  if (bytes.starts_with(byte_order_mark)) bytes.remove_prefix(byte_order_mark.size());
  return std::string(bytes);
}

std::size_t leading_blank(std::string_view text) noexcept {
  for (const std::string_view blank : blank_characters) {
    if (text.starts_with(blank)) return blank.size();
  }
  return 0;
}

std::size_t trailing_blank(std::string_view text) noexcept {
  for (const std::string_view blank : blank_characters) {
    if (text.ends_with(blank)) return blank.size();
  }
  return 0;
}

std::string_view trim_blanks(std::string_view text) noexcept {
  while (const std::size_t n = leading_blank(text)) text.remove_prefix(n);
  while (const std::size_t n = trailing_blank(text)) text.remove_suffix(n);
  return text;
}

std::size_t leading_quote(std::string_view text) noexcept {
  for (const std::string_view quote : quote_characters) {
    if (text.starts_with(quote)) return quote.size();
  }
  return 0;
}

std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return lower;
}

}  // namespace redlock::util
