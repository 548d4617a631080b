/// @file
/// The adapter for standalone Asio. For Boost.Asio, include boost_asio.h.

#ifndef REDLOCK_ASIO_H
#define REDLOCK_ASIO_H

#include <asio/associated_executor.hpp>
#include <asio/async_result.hpp>
#include <asio/execution/context.hpp>
#include <asio/execution_context.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>
#include <asio/query.hpp>
#include <asio/system_executor.hpp>
#include <asio/version.hpp>
#if ASIO_VERSION >= 102000
#include <asio/associated_cancellation_slot.hpp>
#endif

#include "redlock/detail/asio_adapter.h"

namespace redlock {
namespace detail {

struct standalone_asio_traits {
  using execution_context = ::asio::execution_context;
  using context_property = ::asio::execution::context_t;
  using system_executor = ::asio::system_executor;
  template <class Executor>
  using work_guard = ::asio::executor_work_guard<Executor>;
  template <class Handler, class Executor>
  using associated_executor = ::asio::associated_executor<Handler, Executor>;
#if ASIO_VERSION >= 102000
  template <class Handler>
  using associated_cancellation_slot = ::asio::associated_cancellation_slot<Handler>;
#endif
  static constexpr auto query = ::asio::query;

  static void post(const auto& executor, auto function) {
    ::asio::post(executor, std::move(function));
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
/// The completion signature is `void(result<T>)`. The handler is posted to its associated executor,
/// which has outstanding work until then. A handler without one runs on the executor or context in
/// the optional first argument, or else on Asio's system executor.
///
/// Per-operation cancellation of any type (Asio 1.20, Boost 1.77) ends an acquire or an adoption
/// with `cancelled`, and releases a lease that the handler has not received yet. Other operations
/// finish normally. Destroying the execution context cancels in the same way, and destroys the
/// handler without calling it. See docs/asio.md.
///
/// Thread safety: any thread.
inline constexpr detail::asio_adapter<detail::standalone_asio_traits> async{};
}  // namespace standalone_asio

}  // namespace redlock

#endif  // REDLOCK_ASIO_H
