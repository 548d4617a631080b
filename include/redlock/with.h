/// @file
/// The contract of redlock::lock_manager::with(), which runs a function under a lock.
///
///     auto rendered = locks.with(
///         "invoice/42", {.wait = 2s},
///         [&](const redlock::lease& lease, std::stop_token stop) -> redlock::result<void> {
///           for (int row = 0; row < rows; ++row) {
///             if (stop.stop_requested() || !lease.held()) return redlock::errc::cancelled;
///             render(row);
///           }
///           return {};
///         });
///
/// `with` acquires the lock like `acquire`, calls `f` once on the calling thread, and releases the
/// lock. It blocks for up to `lock_options::wait`, while `f` runs, and for up to one node timeout
/// to release. `lock_options::give_up_after` limits only the acquire. `f` takes one or both of
/// these, in this order:
/// - A `const lease&`. Check `held()` right before each effect. It reads the clock, so it is
///   correct even after a process pause, when the stop request may be late.
/// - A `std::stop_token`, for work that sleeps or blocks. It is stopped with the lease's token, and
///   with `lock_options::stop`, which also ends the wait for the lock.
///
/// A function that can take either one alone gets the token. Nothing interrupts `f` when the lock
/// is lost; it has to check its arguments.
///
/// A function that stops early must return a failure itself. After a stop margin or
/// `lock_options::stop`, the lease is still held, so `with` cannot tell that the work is
/// incomplete.
///
/// If `f` returns `R` or `result<R>`, `with` returns `result<R>`, and `R` may be void. The result
/// is:
/// - The failure of the acquire. `f` was not called.
/// - The value or failure that `f` returned, if the lease was still held right afterwards. No
///   conflicting lease was then held while `f` ran. An unconfirmed release is not reported, since
///   the work was done under the lock and the keys expire with their TTL.
/// - `lost` if the lease had ended when `f` returned, or if its release found its keys gone, and
///   `shut_down` if the manager was closed. The return value is dropped, since another client may
///   have held the lock while `f` ran. The effects of `f` remain, even a commit, so a blind retry
///   can do the work twice.
///
/// An exception from `f` goes to the caller. The lease is then released without waiting for the
/// nodes, and a loss is not reported.
///
/// Thread safety: any thread.

#ifndef REDLOCK_WITH_H
#define REDLOCK_WITH_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include <concepts>
#include <functional>
#include <optional>
#include <stop_token>
#include <type_traits>
#include <utility>

#include "redlock/lease.h"
#include "redlock/result.h"

namespace redlock::detail {

template <class F>
concept guarded_function = std::invocable<F, const lease&, std::stop_token> ||
    std::invocable<F, std::stop_token> || std::invocable<F, const lease&>;

// A token that is stopped once either of two is.
class either_stop {
 public:
  either_stop(std::stop_token one, std::stop_token other)
      : one_(std::move(one), request{this}), other_(std::move(other), request{this}) {}
  [[nodiscard]] std::stop_token token() const noexcept { return source_.get_token(); }

 private:
  struct request {
    either_stop* self;
    void operator()() const noexcept { self->source_.request_stop(); }
  };
  std::stop_source source_;
  std::stop_callback<request> one_;
  std::stop_callback<request> other_;
};

template <class F>
decltype(auto) guarded_invoke(F&& f, const lease& l, const std::stop_token& callers) {
  const either_stop stop(l.stop_token(), callers);
  if constexpr (std::invocable<F, const lease&, std::stop_token>) {
    return std::invoke(std::forward<F>(f), l, stop.token());
  } else if constexpr (std::invocable<F, std::stop_token>) {
    return std::invoke(std::forward<F>(f), stop.token());
  } else {
    return std::invoke(std::forward<F>(f), l);
  }
}

template <class F>
using guarded_returned = decltype(guarded_invoke(std::declval<F>(), std::declval<const lease&>(),
                                                 std::declval<const std::stop_token&>()));

template <class R>
struct guarded {
  using type = result<R>;
};
template <class R>
struct guarded<result<R>> {
  using type = result<R>;
};

template <class F>
using guarded_result = typename guarded<std::remove_cvref_t<guarded_returned<F>>>::type;

// Releases the lease after its work. Returns a failure if it may not have covered all of that work.
[[nodiscard]] inline std::optional<failure> finish_work(lease& l) {
  if (!l.held()) return l.why().value_or(errc::lost);
  result<void> released = l.release();
  if (released || released.error() != errc::lost) return {};
  return std::move(released).error();
}

template <class F>
guarded_result<F> guarded_call(lease& l, F&& f, const std::stop_token& callers = {}) {
  if constexpr (std::is_void_v<guarded_returned<F>>) {
    guarded_invoke(std::forward<F>(f), l, callers);
    if (auto loss = finish_work(l)) return *std::move(loss);
    return {};
  } else {
    guarded_result<F> r = guarded_invoke(std::forward<F>(f), l, callers);
    if (auto loss = finish_work(l)) return *std::move(loss);
    return r;
  }
}

template <class F>
guarded_result<F> guarded_call(result<lease> granted, F&& f, const std::stop_token& callers) {
  if (!granted) return std::move(granted).error();
  return guarded_call(*granted, std::forward<F>(f), callers);
}

}  // namespace redlock::detail

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_WITH_H
