/// @file
/// The adapter for standalone Asio. For Boost.Asio, include boost_asio.h.

#ifndef REDLOCK_ASIO_H
#define REDLOCK_ASIO_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include <asio/associated_allocator.hpp>
#include <asio/associated_executor.hpp>
#include <asio/async_result.hpp>
#include <asio/detail/scheduler.hpp>
#include <asio/detail/strand_executor_service.hpp>
#include <asio/dispatch.hpp>
#include <asio/execution/blocking.hpp>
#include <asio/execution/context.hpp>
#include <asio/execution/executor.hpp>
#include <asio/execution_context.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/posix/basic_stream_descriptor.hpp>
#include <asio/post.hpp>
#include <asio/query.hpp>
#include <asio/require.hpp>
#include <asio/system_executor.hpp>
#include <asio/version.hpp>
#if ASIO_VERSION >= 102000
#include <asio/associated_cancellation_slot.hpp>
#endif
#if __has_include(<asio/config.hpp>)
#include <asio/config.hpp>
#endif

#include "redlock/detail/asio_adapter.h"

namespace redlock {
namespace detail {

struct standalone_asio_traits {
  using execution_context = ::asio::execution_context;
  using context_property = ::asio::execution::context_t;
  using never_blocking = ::asio::execution::blocking_t::never_t;
  using strand_service = ::asio::detail::strand_executor_service;
  using system_executor = ::asio::system_executor;
  template <class Executor>
  using work_guard = ::asio::executor_work_guard<Executor>;
  template <class Handler, class Executor>
  using associated_executor = ::asio::associated_executor<Handler, Executor>;
#if ASIO_VERSION >= 102000
  template <class Handler>
  using associated_cancellation_slot = ::asio::associated_cancellation_slot<Handler>;
#endif
  template <class Executor>
  using descriptor = ::asio::posix::basic_stream_descriptor<Executor>;
  static constexpr auto query = ::asio::query;

  template <class Executor>
  static constexpr bool can_post = !::asio::execution::is_executor<Executor>::value ||
                                   ::asio::can_require<const Executor&, never_blocking>::value;

  // Whether other threads may post to the context. Older Asio has no public way to ask.
  static bool does_locking([[maybe_unused]] execution_context& context) {
#if !defined(ASIO_HAS_THREADS)
    return false;
#elif __has_include(<asio/config.hpp>)
    return ::asio::config(context).get("scheduler", "locking", true);
#else
    using scheduler = ::asio::detail::scheduler;
    if (!::asio::has_service<scheduler>(context)) return true;
    const int hint = ::asio::use_service<scheduler>(context).concurrency_hint();
    return ASIO_CONCURRENCY_HINT_IS_LOCKING(SCHEDULER, hint);
#endif
  }

  static auto allocator_of(const auto& handler) noexcept {
    return ::asio::get_associated_allocator(handler);
  }

  static void post(const auto& executor, auto function) {
    ::asio::post(executor, std::move(function));
  }
  static void dispatch(const auto& executor, auto function) {
    ::asio::dispatch(executor, std::move(function));
  }

  template <class Token, class Signature>
  static auto initiate(auto initiation, Token& token, auto op) {
    return ::asio::async_initiate<Token, Signature>(std::move(initiation), token, std::move(op));
  }
};

}  // namespace detail

/// The adapter for standalone Asio. The inline namespace lets different files of one program use
/// different adapters.
inline namespace standalone_asio {
/// Starts an operation with an Asio completion token.
///
///     auto lease = co_await redlock::async(locks.acquire_async("x"), asio::use_awaitable);
///     auto future = redlock::async(locks.acquire_async("x"), asio::use_future);
///     redlock::async(io, locks.acquire_async("x"), [](redlock::result<redlock::lease> lease) {…});
///
/// The completion signature is `void(result<T>)`. The optional first argument is the I/O executor
/// or its context, by default Asio's system executor. The handler runs on its associated executor,
/// or else on the I/O executor, and never inside this call. Both have outstanding work meanwhile.
/// The library's threads never copy, move or destroy the handler, and never use its allocator.
///
/// Per-operation cancellation of any type (Asio 1.20, Boost 1.77) ends an acquire, an adoption or
/// any other wait with `cancelled`, and releases a lease that the handler has not received yet.
/// Other operations finish normally. Destroying either executor's context cancels in the same way,
/// and destroys the handler without calling it. Destroying the manager gives `shut_down`.
///
/// The handler may be move-only or copy-only, and an exception from it leaves `run()`. It is stored
/// in memory from its allocator, which is freed before the call. It is posted straight to its
/// executor, so the I/O executor need not be running. If its executor cannot post, like
/// `any_completion_executor`, the I/O executor dispatches it. An `any_completion_handler` and the
/// members of a `parallel_group` need the first argument.
///
/// An operation never stops an `io_context` that is not running. To that end, a handler that runs
/// elsewhere leaves at most one empty function in the context's queue, which `run_one()` counts.
///
/// With `ASIO_CONCURRENCY_HINT_UNSAFE`, each pending operation uses a file descriptor to wake the
/// context, and fails with `limit_reached` if none is left. Such a context gets no outstanding work
/// for a handler that is posted to another one.
///
/// If your code does not compile:
/// - `co_await` on a bare operation does not work in an `asio::awaitable`. Wrap it in this
///   function.
/// - With clang, Asio 1.22 needs `-DASIO_HAS_CO_AWAIT -DASIO_HAS_STD_COROUTINE`, and Boost 1.74 the
///   same with the prefix `BOOST_`. Boost 1.74 also needs `<utility>` before `<boost/asio.hpp>`.
/// - `io_context::strand::wrap` copies the handler's arguments. Use `asio::bind_executor`.
/// - The headers of Asio and Boost.Asio can conflict, so use one adapter in each source file. With
///   versions that coexist, write `redlock::standalone_asio::async` or
///   `redlock::boost_asio::async`.
///
/// Thread safety: any thread that may start an operation on the executors' contexts.
inline constexpr detail::asio_adapter<detail::standalone_asio_traits> async{};
}  // namespace standalone_asio

}  // namespace redlock

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_ASIO_H
