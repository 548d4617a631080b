/// @file
/// Lets `std::format` print a redlock::failure or a redlock::event as its `message()`.
///
///     std::string line = std::format("not acquired: {}", lease.error());
///
/// The format specifications are those of a string. A program's own full specialization of
/// `std::formatter` takes precedence. If it has a partial one for these types, omit this header.
///
/// The header is empty unless the standard library has `<format>`, as from g++ 13. See also fmt.h.

#ifndef REDLOCK_FORMAT_H
#define REDLOCK_FORMAT_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK
#if __has_include(<format>)

#include <concepts>
#include <format>
#include <string_view>

#include "redlock/event.h"
#include "redlock/failure.h"

// Doxygen cannot place a specialization in namespace std.
/// @cond
template <class T>
requires std::same_as<T, redlock::failure> || std::same_as<T, redlock::event>
// NOLINTNEXTLINE(bugprone-std-namespace-modification): T is one of our types.
struct std::formatter<T, char> : std::formatter<std::string_view, char> {
  template <class Context>
  auto format(const T& value, Context& context) const {
    return std::formatter<std::string_view, char>::format(value.message(), context);
  }
};
/// @endcond

#endif  // __has_include(<format>)
#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_FORMAT_H
