// Standalone Asio, or with REDLOCK_TEST_BOOST Boost.Asio under the same names, and its adapter.

#ifndef REDLOCK_TESTS_ASIO_EITHER_ASIO_H
#define REDLOCK_TESTS_ASIO_EITHER_ASIO_H

#include <utility>  // Boost 1.74 forgets it

#ifdef REDLOCK_TEST_BOOST
#include <boost/asio.hpp>

#include "redlock/boost_asio.h"
#if BOOST_ASIO_VERSION >= 102000
#include <boost/asio/experimental/awaitable_operators.hpp>
#endif
namespace asio = boost::asio;
#define ASIO_VERSION BOOST_ASIO_VERSION
#define ASIO_CONCURRENCY_HINT_SAFE BOOST_ASIO_CONCURRENCY_HINT_SAFE
#define ASIO_CONCURRENCY_HINT_UNSAFE BOOST_ASIO_CONCURRENCY_HINT_UNSAFE
#define ASIO_CONCURRENCY_HINT_UNSAFE_IO BOOST_ASIO_CONCURRENCY_HINT_UNSAFE_IO
#else
#include <asio.hpp>
#include <asio/experimental/awaitable_operators.hpp>

#include "redlock/asio.h"
#endif

#endif  // REDLOCK_TESTS_ASIO_EITHER_ASIO_H
