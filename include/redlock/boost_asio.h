/// @file
/// The adapter for Boost.Asio. For standalone Asio, include asio.h.

#ifndef REDLOCK_BOOST_ASIO_H
#define REDLOCK_BOOST_ASIO_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include <boost/asio/associated_allocator.hpp>
#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/detail/scheduler.hpp>
#include <boost/asio/detail/strand_executor_service.hpp>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/execution/blocking.hpp>
#include <boost/asio/execution/context.hpp>
#include <boost/asio/execution/executor.hpp>
#include <boost/asio/execution_context.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/posix/basic_stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/query.hpp>
#include <boost/asio/require.hpp>
#include <boost/asio/system_executor.hpp>
#include <boost/asio/version.hpp>
#if BOOST_ASIO_VERSION >= 102000
#include <boost/asio/associated_cancellation_slot.hpp>
#endif
#if __has_include(<boost/asio/config.hpp>)
#include <boost/asio/config.hpp>
#endif

#include "redlock/detail/asio_adapter.h"

namespace redlock {
namespace detail {

struct boost_asio_traits {
  using execution_context = ::boost::asio::execution_context;
  using context_property = ::boost::asio::execution::context_t;
  using never_blocking = ::boost::asio::execution::blocking_t::never_t;
  using strand_service = ::boost::asio::detail::strand_executor_service;
  using system_executor = ::boost::asio::system_executor;
  template <class Executor>
  using work_guard = ::boost::asio::executor_work_guard<Executor>;
  template <class Handler, class Executor>
  using associated_executor = ::boost::asio::associated_executor<Handler, Executor>;
#if BOOST_ASIO_VERSION >= 102000
  template <class Handler>
  using associated_cancellation_slot = ::boost::asio::associated_cancellation_slot<Handler>;
#endif
  template <class Executor>
  using descriptor = ::boost::asio::posix::basic_stream_descriptor<Executor>;
  static constexpr auto query = ::boost::asio::query;

  template <class Executor>
  static constexpr bool can_post =
      !::boost::asio::execution::is_executor<Executor>::value ||
      ::boost::asio::can_require<const Executor&, never_blocking>::value;

  // Whether other threads may post to the context. Older Asio has no public way to ask.
  static bool does_locking([[maybe_unused]] execution_context& context) {
#if !defined(BOOST_ASIO_HAS_THREADS)
    return false;
#elif __has_include(<boost/asio/config.hpp>)
    return ::boost::asio::config(context).get("scheduler", "locking", true);
#else
    using scheduler = ::boost::asio::detail::scheduler;
    if (!::boost::asio::has_service<scheduler>(context)) return true;
    const int hint = ::boost::asio::use_service<scheduler>(context).concurrency_hint();
    return BOOST_ASIO_CONCURRENCY_HINT_IS_LOCKING(SCHEDULER, hint);
#endif
  }

  static auto allocator_of(const auto& handler) noexcept {
    return ::boost::asio::get_associated_allocator(handler);
  }

  static void post(const auto& executor, auto function) {
    ::boost::asio::post(executor, std::move(function));
  }
  static void dispatch(const auto& executor, auto function) {
    ::boost::asio::dispatch(executor, std::move(function));
  }

  template <class Token, class Signature>
  static auto initiate(auto initiation, Token& token, auto op) {
    return ::boost::asio::async_initiate<Token, Signature>(std::move(initiation), token,
                                                           std::move(op));
  }
};

}  // namespace detail

/// The adapter for Boost.Asio. The inline namespace lets different files of one program use
/// different adapters.
inline namespace boost_asio {
/// Starts an operation with a Boost.Asio completion token. asio.h states the contract.
inline constexpr detail::asio_adapter<detail::boost_asio_traits> async{};
}  // namespace boost_asio

}  // namespace redlock

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_BOOST_ASIO_H
