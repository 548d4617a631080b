// The white space and quotes of text that people type, paste or save.

#ifndef REDLOCK_LIB_UTIL_USER_INPUT_H
#define REDLOCK_LIB_UTIL_USER_INPUT_H

#include <cstddef>
#include <string>
#include <string_view>

namespace redlock::util {

inline constexpr std::string_view byte_order_mark = "\uFEFF";

// The length in bytes of the first or last character if it is white space or invisible; else 0.
[[nodiscard]] std::size_t leading_blank(std::string_view text) noexcept;
[[nodiscard]] std::size_t trailing_blank(std::string_view text) noexcept;
[[nodiscard]] std::string_view trim_blanks(std::string_view text) noexcept;

// The length in bytes of the first character if it is a straight or typographic quote; else 0.
[[nodiscard]] std::size_t leading_quote(std::string_view text) noexcept;

// Changes ASCII letters only, in any locale.
[[nodiscard]] std::string lower_case(std::string_view text);

}  // namespace redlock::util

#endif  // REDLOCK_LIB_UTIL_USER_INPUT_H
