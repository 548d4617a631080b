// check: an invariant that must hold in release builds too. A lock that continues after one is
// broken could let two holders in; ending the process cannot.

#ifndef REDLOCK_LIB_UTIL_CHECK_H
#define REDLOCK_LIB_UTIL_CHECK_H

#include <cstdio>
#include <cstdlib>
#include <string_view>

#include "redlock/version.h"

namespace redlock::util {

// Defined here because the core and the testing library are linked without the rest of lib/util.
[[noreturn, gnu::cold, gnu::noinline]] inline void fail_check(const char* file, int line) noexcept {
  const std::size_t lib = std::string_view(file).rfind("/lib/");
  if (lib != std::string_view::npos) file += lib + 1;
  std::fprintf(stderr, "redlock " REDLOCK_VERSION ": internal check failed at %s:%d\n", file, line);
  std::fflush(stderr);
  std::abort();
}

// Uses the builtins because clang 14 has no std::source_location.
constexpr void check(bool holds, const char* file = __builtin_FILE(),
                     int line = __builtin_LINE()) noexcept {
  if (!holds) [[unlikely]] {
    fail_check(file, line);
  }
}

}  // namespace redlock::util

#endif  // REDLOCK_LIB_UTIL_CHECK_H
