/// @file
/// The return type of calls that can fail.

#ifndef REDLOCK_RESULT_H
#define REDLOCK_RESULT_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include <functional>
#include <type_traits>
#include <utility>
#include <variant>

#include "redlock/detail/contract.h"
#include "redlock/failure.h"

namespace redlock {
namespace detail {

// True if destroying a T releases something, so that a temporary result<T> must not be tested:
// `if (locks.acquire("x")) {…}` would hold nothing inside its block. Such a T can also fail later,
// and has the members has_failed() and kept_failure().
template <class T>
inline constexpr bool gives_back_when_dropped = false;

// These return the value or the failure, and abort if the result holds the other.
template <class State>
auto& value_of(State& state) noexcept {
  auto* value = std::get_if<0>(&state);
  if (value == nullptr) broken("the value of a result that is a failure was used");
  return *value;
}
template <class State>
auto& failure_of(State& state) noexcept {
  auto* why = std::get_if<1>(&state);
  if (why == nullptr) broken("the error of a result that is a success was used");
  return *why;
}

}  // namespace detail

/// A `T`, or the failure that prevented it.
///
/// Its members follow `std::expected<T, failure>`. It is not an alias of that type, because the ABI
/// would then depend on the caller's language version. expected.h converts to it.
///
/// Unlike those of `std::expected`, and_then(), or_else() and transform() take only an rvalue, so a
/// variable needs `std::move(r).and_then(f)`. The error type is always `failure`.
///
/// A `result<lease>` also follows its lease. Once that is lost, or its manager has closed, the
/// result tests false, and error() says why. After a release it stays true. has_value() tells only
/// whether the lease was granted, and the lease stays accessible.
///
/// Reading a value or error that it does not contain aborts the process with a message, in release
/// builds too. Only value() throws instead.
///
/// Thread safety: as for `T`.
template <class T>
class [[nodiscard]] result {
  static constexpr bool has_lease = detail::gives_back_when_dropped<T>;
  // A reference into a temporary would outlive the lease, whereas a value lives as long as its
  // name.
  using taken = std::conditional_t<has_lease, T, T&&>;

 public:
  using value_type = T;        ///< The type of a success.
  using error_type = failure;  ///< The type of an error.

  /// Creates a success.
  result(T value) noexcept(std::is_nothrow_move_constructible_v<T>)  // NOLINT: implicit by design
      : state_(std::in_place_index<0>, std::move(value)) {}

  /// Creates a failure.
  result(failure why) noexcept : state_(std::in_place_index<1>, std::move(why)) {}  // NOLINT

  /// Creates a failure that has only a code.
  result(errc code) noexcept : state_(std::in_place_index<1>, code) {}  // NOLINT

  /// True for a success.
  [[nodiscard]] bool has_value() const& noexcept { return state_.index() == 0; }

  /// Same as has_value(), but also false for a lease that is lost or whose manager has closed.
  explicit operator bool() const& noexcept {
    if constexpr (has_lease) return has_value() && !detail::value_of(state_).has_failed();
    return has_value();
  }

  /// Deleted for a temporary `result<lease>`, which would release the lock before the block that it
  /// guards. Keep it in a variable: `if (auto lease = locks.acquire("x")) {…}`.
  explicit operator bool() const&& requires has_lease = delete;

  /// Deleted for a temporary `result<lease>`, like the test above.
  bool has_value() const&& requires has_lease = delete;

  /// Returns the value. Requires: has_value().
  T& operator*() & noexcept { return detail::value_of(state_); }

  /// Returns the value. Requires: has_value().
  const T& operator*() const& noexcept { return detail::value_of(state_); }

  /// Returns the value as an rvalue. Requires: has_value().
  taken operator*() && noexcept { return std::move(detail::value_of(state_)); }

  /// Accesses a member of the value. Requires: has_value().
  T* operator->() & noexcept { return &detail::value_of(state_); }

  /// Accesses a member of the value. Requires: has_value().
  const T* operator->() const& noexcept { return &detail::value_of(state_); }

  /// Accesses a member of a temporary's value. Requires: has_value().
  T* operator->() && noexcept requires(!has_lease) { return &detail::value_of(state_); }

  /// Deleted for a temporary `result<lease>`, whose lock would end with the expression.
  const T* operator->() const&& requires has_lease = delete;

  /// Returns the value, or throws lock_error.
  [[nodiscard]] T& value() & { return check(), detail::value_of(state_); }

  /// Returns the value, or throws lock_error.
  [[nodiscard]] const T& value() const& { return check(), detail::value_of(state_); }

  /// Returns the value as an rvalue, or throws lock_error.
  [[nodiscard]] taken value() && { return check(), std::move(detail::value_of(state_)); }

  /// Returns a copy of the value, or `otherwise` for a failure.
  template <class U>
  [[nodiscard]] T value_or(U&& otherwise) const& {
    return has_value() ? detail::value_of(state_) : static_cast<T>(std::forward<U>(otherwise));
  }

  /// Moves the value out, or returns `otherwise` for a failure.
  template <class U>
  [[nodiscard]] T value_or(U&& otherwise) && {
    return has_value() ? std::move(detail::value_of(state_))
                       : static_cast<T>(std::forward<U>(otherwise));
  }

  /// Returns the failure. Requires: the result tests false.
  [[nodiscard]] const failure& error() const& noexcept { return error_in(state_); }

  /// Returns the failure. Requires: the result tests false.
  [[nodiscard]] failure& error() & noexcept { return error_in(state_); }

  /// Returns the failure as an rvalue. Requires: the result tests false.
  [[nodiscard]] failure&& error() && noexcept { return std::move(error_in(state_)); }

  /// Returns `f(T&&)`, which must be a result, or passes the failure on.
  template <class F>
  auto and_then(F&& f) && -> std::remove_cvref_t<std::invoke_result_t<F, T&&>> {
    if (!has_value()) return std::move(detail::failure_of(state_));
    return std::invoke(std::forward<F>(f), std::move(detail::value_of(state_)));
  }

  /// Returns `f(failure&&)`, which must be a `result<T>`, or passes the value on.
  template <class F>
  result or_else(F&& f) && {
    if (has_value()) return std::move(*this);
    return std::invoke(std::forward<F>(f), std::move(detail::failure_of(state_)));
  }

  /// Returns `f(T&&)` wrapped in a result, or passes the failure on. `f` may return void.
  template <class F>
  auto transform(F&& f) && -> result<std::remove_cv_t<std::invoke_result_t<F, T&&>>> {
    if (!has_value()) return std::move(detail::failure_of(state_));
    if constexpr (std::is_void_v<std::invoke_result_t<F, T&&>>) {
      std::invoke(std::forward<F>(f), std::move(detail::value_of(state_)));
      return {};
    } else {
      return std::invoke(std::forward<F>(f), std::move(detail::value_of(state_)));
    }
  }

  /// Replaces the failure with `f(failure&&)`, a failure or an errc, or passes the value on.
  template <class F>
  result transform_error(F&& f) && {
    if (has_value()) return std::move(*this);
    return failure(std::invoke(std::forward<F>(f), std::move(*this).error()));
  }

  /// Like the overload for an rvalue, but calls `f(const failure&)` or copies the value.
  template <class F>
  result transform_error(F&& f) const& {
    if (has_value()) return *this;
    return failure(std::invoke(std::forward<F>(f), error()));
  }

 private:
  template <class State>
  static auto error_in(State& state) noexcept -> decltype(detail::failure_of(state)) {
    if constexpr (has_lease) {
      const T* const granted = std::get_if<0>(&state);
      if (granted != nullptr && granted->has_failed()) return granted->kept_failure();
    }
    return detail::failure_of(state);
  }

  void check() const {
    if (!has_value()) detail::throw_lock_error(detail::failure_of(state_));
  }

  std::variant<T, failure> state_;
};

/// A success without a value, or a failure. It follows the same rules as `result<T>`.
template <>
class [[nodiscard]] result<void> {
 public:
  using value_type = void;     ///< A success has no value.
  using error_type = failure;  ///< The type of an error.

  /// Creates a success.
  result() noexcept = default;

  /// Creates a failure.
  result(failure why) noexcept : state_(std::in_place_index<1>, std::move(why)) {}  // NOLINT

  /// Creates a failure that has only a code.
  result(errc code) noexcept : state_(std::in_place_index<1>, code) {}  // NOLINT

  /// True for a success.
  [[nodiscard]] bool has_value() const noexcept { return state_.index() == 0; }

  /// Same as has_value().
  explicit operator bool() const noexcept { return has_value(); }

  /// Does nothing. Requires: has_value().
  void operator*() const noexcept { static_cast<void>(detail::value_of(state_)); }

  /// Throws lock_error unless has_value().
  void value() const {
    if (!has_value()) detail::throw_lock_error(error());
  }

  /// Returns the failure. Requires: has_value() is false.
  [[nodiscard]] const failure& error() const& noexcept { return detail::failure_of(state_); }

  /// Returns the failure as an rvalue. Requires: has_value() is false.
  [[nodiscard]] failure&& error() && noexcept { return std::move(detail::failure_of(state_)); }

  /// Returns `f()`, which must be a result, or passes the failure on.
  template <class F>
  auto and_then(F&& f) && -> std::remove_cvref_t<std::invoke_result_t<F>> {
    if (!has_value()) return std::move(*this).error();
    return std::invoke(std::forward<F>(f));
  }

  /// Returns `f(failure&&)`, which must be a `result<void>`, or passes the success on.
  template <class F>
  result or_else(F&& f) && {
    if (has_value()) return {};
    return std::invoke(std::forward<F>(f), std::move(*this).error());
  }

  /// Returns `f()` wrapped in a result, or passes the failure on. `f` may return void.
  template <class F>
  auto transform(F&& f) && -> result<std::remove_cv_t<std::invoke_result_t<F>>> {
    if (!has_value()) return std::move(*this).error();
    if constexpr (std::is_void_v<std::invoke_result_t<F>>) {
      std::invoke(std::forward<F>(f));
      return {};
    } else {
      return std::invoke(std::forward<F>(f));
    }
  }

  /// Replaces the failure with `f(failure&&)`, a failure or an errc, or passes the success on.
  template <class F>
  result transform_error(F&& f) && {
    if (has_value()) return {};
    return failure(std::invoke(std::forward<F>(f), std::move(*this).error()));
  }

  /// Like the overload for an rvalue, but calls `f(const failure&)`.
  template <class F>
  result transform_error(F&& f) const& {
    if (has_value()) return {};
    return failure(std::invoke(std::forward<F>(f), error()));
  }

 private:
  std::variant<std::monostate, failure> state_;
};

}  // namespace redlock

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_RESULT_H
