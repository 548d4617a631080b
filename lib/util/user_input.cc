// The tables of blanks and quotes.

#include "util/user_input.h"

namespace redlock::util {
namespace {

constexpr std::string_view blank_characters[] = {
    " ",      "\t",     "\r",     "\n",     "\v",     "\f",           "\u00A0",
    "\u2002", "\u2003", "\u2007", "\u2009", "\u200A", "\u200B",       "\u200E",
    "\u2028", "\u2029", "\u202F", "\u2060", "\u3000", byte_order_mark};
constexpr std::string_view quote_characters[] = {"\"", "'", "`", "‘", "’", "‚",
                                                 "“",  "”", "„", "«", "»"};

}  // namespace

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
