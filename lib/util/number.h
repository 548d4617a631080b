// number: a text that is a number.

#ifndef REDLOCK_LIB_UTIL_NUMBER_H
#define REDLOCK_LIB_UTIL_NUMBER_H

#include <charconv>
#include <optional>
#include <string_view>
#include <system_error>

namespace redlock::util {

// All of the text, or nothing. A constant radix lets the compiler specialise the loop.
template <class Number, int Radix = 10>
[[nodiscard]] std::optional<Number> number_in(std::string_view text) noexcept {
  Number n = 0;
  const char* const end = text.data() + text.size();
  const auto [after, error] = std::from_chars(text.data(), end, n, Radix);
  if (error != std::errc{} || after != end) return {};
  return n;
}

}  // namespace redlock::util

#endif  // REDLOCK_LIB_UTIL_NUMBER_H
