// words: splits a text without copying it.

#ifndef REDLOCK_LIB_UTIL_WORDS_H
#define REDLOCK_LIB_UTIL_WORDS_H

#include <algorithm>
#include <string_view>

namespace redlock::util {

// Removes the text up to the first separator, and that separator. Without one, it takes all.
constexpr std::string_view take_word(std::string_view& rest, char separator) noexcept {
  const std::string_view word = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(rest.size(), word.size() + 1));
  return word;
}

}  // namespace redlock::util

#endif  // REDLOCK_LIB_UTIL_WORDS_H
