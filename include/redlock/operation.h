/// @file
/// Asynchronous operations.

#ifndef REDLOCK_OPERATION_H
#define REDLOCK_OPERATION_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include <concepts>
#include <future>
#include <memory>
#include <type_traits>
#include <utility>

#include "redlock/detail/awaiting.h"
#include "redlock/detail/completion.h"
#include "redlock/detail/contract.h"
#include "redlock/result.h"

namespace redlock {
namespace detail {
template <class Asio>
class asio_adapter;
}  // namespace detail

/// An asynchronous call that has not started yet.
///
/// It starts when it is consumed in one of these ways, and ends exactly once, with a `result<T>`:
///
///     result<T> r = std::move(op).get();                  // blocks this thread
///     std::future<result<T>> f = std::move(op).future();  // returns at once
///     std::move(op).then([](result<T> r) noexcept {…});   // calls back on the executor
///     result<T> r = co_await std::move(op);               // resumes on the executor
///
/// asio.h and boost_asio.h add Asio completion tokens. For the executor, see options::executor. An
/// operation is move-only. One that is destroyed unconsumed never starts.
///
/// Requires: it is consumed at most once, and not after it was moved from. Otherwise the process
/// aborts with a message, in release builds too.
///
/// Thread safety: one thread at a time. It need not be consumed on the thread that created it.
template <class T>
class [[nodiscard]] operation {
 public:
  /// Internal: only the library creates operations.
  explicit operation(std::unique_ptr<detail::starter<T>> what) noexcept : what_(std::move(what)) {}

  /// Starts the operation and waits for its result.
  ///
  /// On the thread of options::loop, it fails with `would_deadlock` and starts nothing.
  [[nodiscard]] result<T> get() && {
    const auto what = consume();
    if (what->would_deadlock()) return errc::would_deadlock;
    detail::blocked<T> waiter;
    what->start(waiter, detail::delivery::waiting);
    what->wait(waiter);
    return waiter.take();
  }

  /// Starts the operation and returns a future, which never holds an exception.
  ///
  /// Dropping the future does not cancel the operation; use lock_options::stop for that. The result
  /// is then dropped too, which releases a lease.
  [[nodiscard]] std::future<result<T>> future() && {
    auto promised = std::make_unique<detail::promised<T>>();
    std::future<result<T>> later = promised->future();
    consume()->start(*promised.release(), detail::delivery::direct);
    return later;
  }

  /// Starts the operation, and later calls `f` once with the result, on the executor.
  ///
  /// The call returns at once, and `f` never runs inside it. `f` may be anything that std::invoke
  /// can call with a `result<T>`, even if it is move-only or callable only once. Its return value
  /// is ignored. It may make any call of the library, and must not throw.
  template <class F>
  requires std::invocable<std::decay_t<F>, result<T>> && std::constructible_from<std::decay_t<F>, F>
  void then(F&& f) && {
    auto called =
        std::make_unique<detail::called<T, std::decay_t<F>>>(std::decay_t<F>(std::forward<F>(f)));
    consume()->start(*called.release(), detail::delivery::executor);
  }

  /// Starts the operation and suspends the coroutine, which resumes on the executor.
  ///
  /// There it may call the library, block and await, like a callback of then().
  ///
  /// The coroutine may be destroyed while it is suspended. It is then not resumed, an acquire stops
  /// waiting as if by lock_options::stop, and a lease that is granted anyway is released. Like any
  /// coroutine, it must not be running at that moment. Destroy it on the executor, in a callback of
  /// the same manager, or where the operation cannot have ended yet. A detected violation aborts
  /// the process with a message.
  ///
  /// To end the wait from any other thread, use lock_options::stop. The coroutine then resumes with
  /// `cancelled`.
  [[nodiscard]] detail::awaiter<T> operator co_await() && { return detail::awaiter<T>(consume()); }

 private:
  template <class Asio>
  friend class detail::asio_adapter;

  std::unique_ptr<detail::starter<T>> consume() noexcept {
    if (what_ == nullptr) detail::broken("an operation was consumed twice, or after a move");
    return std::move(what_);
  }

  std::unique_ptr<detail::starter<T>> what_;
};

}  // namespace redlock

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_OPERATION_H
