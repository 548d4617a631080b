/// @file
/// The adapter for Boost.Asio. For standalone Asio, include asio.h.

#ifndef REDLOCK_BOOST_ASIO_H
#define REDLOCK_BOOST_ASIO_H

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/execution/context.hpp>
#include <boost/asio/execution_context.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/query.hpp>
#include <boost/asio/system_executor.hpp>
#include <boost/asio/version.hpp>
#if BOOST_ASIO_VERSION >= 102000
#include <boost/asio/associated_cancellation_slot.hpp>
#endif

#include "redlock/detail/asio_adapter.h"

namespace redlock {
namespace detail {

struct boost_asio_traits {
  using execution_context = ::boost::asio::execution_context;
  using context_property = ::boost::asio::execution::context_t;
  using system_executor = ::boost::asio::system_executor;
  template <class Executor>
  using work_guard = ::boost::asio::executor_work_guard<Executor>;
  template <class Handler, class Executor>
  using associated_executor = ::boost::asio::associated_executor<Handler, Executor>;
#if BOOST_ASIO_VERSION >= 102000
  template <class Handler>
  using associated_cancellation_slot = ::boost::asio::associated_cancellation_slot<Handler>;
#endif
  static constexpr auto query = ::boost::asio::query;

  static void post(const auto& executor, auto function) {
    ::boost::asio::post(executor, std::move(function));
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

#endif  // REDLOCK_BOOST_ASIO_H
