/// @file
/// Converts a redlock::result to a `std::expected`.
///
/// The header is empty unless the standard library has that type, which needs C++23.

#ifndef REDLOCK_EXPECTED_H
#define REDLOCK_EXPECTED_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK
// Doxygen defines neither macro.
#if defined(__cpp_lib_expected) || !defined(__cplusplus)

#include <expected>
#include <type_traits>
#include <utility>

#include "redlock/failure.h"
#include "redlock/result.h"

namespace redlock {

/// Returns the value or the failure of `r` as a `std::expected`. `T` may be void.
///
/// A `result<lease>` in a variable needs `std::move`. Keep the returned lease in a variable too:
/// `if (to_expected(locks.acquire("x"))) {…}` compiles, but releases the lock before the block.
template <class T>
[[nodiscard]] std::expected<T, failure> to_expected(result<T> r) {
  if (!r.has_value()) return std::expected<T, failure>(std::unexpect, std::move(r).error());
  if constexpr (std::is_void_v<T>) {
    return {};
  } else {
    return std::expected<T, failure>(std::in_place, *std::move(r));
  }
}

}  // namespace redlock

#endif  // __cpp_lib_expected
#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_EXPECTED_H
