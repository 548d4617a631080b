// Small helpers for text: parsing numbers and words, compact strings, and parts of messages.

#ifndef REDLOCK_LIB_UTIL_TEXT_H
#define REDLOCK_LIB_UTIL_TEXT_H

#include <algorithm>
#include <charconv>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

namespace redlock::util {

// Parses the whole text as a number, or returns nothing. A constant radix lets the compiler
// specialise the loop.
template <class Number, int Radix = 10>
[[nodiscard]] std::optional<Number> number_in(std::string_view text) noexcept {
  Number n = 0;
  const char* const end = text.data() + text.size();
  const auto [after, error] = std::from_chars(text.data(), end, n, Radix);
  if (error != std::errc{} || after != end) return {};
  return n;
}

// Removes and returns the text before the first separator, and drops that separator. Without a
// separator, it takes the whole text.
constexpr std::string_view take_word(std::string_view& rest, char separator) noexcept {
  const std::string_view word = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(rest.size(), word.size() + 1));
  return word;
}

// compact_string: a text that is usually empty, and then takes no more than a pointer.
class compact_string {
 public:
  explicit compact_string(std::string&& text)
      : text_(text.empty() ? nullptr : std::make_unique<const std::string>(std::move(text))) {}

  [[nodiscard]] bool empty() const noexcept { return text_ == nullptr; }
  [[nodiscard]] std::string_view view() const noexcept {
    return text_ != nullptr ? std::string_view(*text_) : std::string_view();
  }

 private:
  std::unique_ptr<const std::string> text_;
};

// Appends `text`, with each byte outside printable ASCII as \xNN.
inline void append_printable(std::string& out, std::string_view text) {
  static constexpr std::string_view digit = "0123456789abcdef";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x20 && byte < 0x7f) {
      out += c;
    } else {
      out += "\\x";
      out += digit[byte >> 4U];
      out += digit[byte & 15U];
    }
  }
}

// Formats a duration as "250 ms", rounded up.
[[nodiscard]] inline std::string in_ms(std::chrono::nanoseconds t) {
  return std::to_string(std::chrono::ceil<std::chrono::milliseconds>(t).count()) + " ms";
}

}  // namespace redlock::util

#endif  // REDLOCK_LIB_UTIL_TEXT_H
