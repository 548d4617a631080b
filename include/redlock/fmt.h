/// @file
/// Lets {fmt} print a redlock::failure or a redlock::event as its `message()`.
///
///     std::string line = fmt::format("not acquired: {}", lease.error());
///
/// The format specifications are those of a string. A program's own full specialization of
/// `fmt::formatter` takes precedence. If it has a partial one for these types, omit this header.
///
/// It needs {fmt} 8.1 or later, which the program must link itself.

#ifndef REDLOCK_FMT_H
#define REDLOCK_FMT_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include <fmt/format.h>

#include <concepts>

#include "redlock/event.h"
#include "redlock/failure.h"

// Doxygen cannot place a specialization in namespace fmt.
/// @cond
template <class T>
requires std::same_as<T, redlock::failure> || std::same_as<T, redlock::event>
struct fmt::formatter<T, char> : fmt::formatter<fmt::string_view, char> {
  template <class Context>
  auto format(const T& value, Context& context) const {
    return fmt::formatter<fmt::string_view, char>::format(value.message(), context);
  }
};
/// @endcond

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_FMT_H
