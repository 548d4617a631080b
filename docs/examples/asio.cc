// Three Asio coroutines take turns on one lock, on one thread.

#include <redlock/asio.h>
#include <redlock/redlock.h>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <asio/use_awaitable.hpp>
#include <cstdio>

using namespace std::chrono_literals;

namespace {

asio::awaitable<bool> render(redlock::lock_manager& locks, int row) {
  auto lease = co_await redlock::async(locks.acquire_async("invoice/42", {.wait = 30s}),
                                       asio::use_awaitable);
  if (!lease) {
    std::fprintf(stderr, "not acquired: %s\n", lease.error().message().c_str());
    co_return false;
  }

  asio::steady_timer lookup(co_await asio::this_coro::executor, 20ms);  // stands for real I/O
  co_await lookup.async_wait(asio::use_awaitable);
  if (!lease->held()) co_return false;  // check after every suspension
  std::printf("rendered row %d\n", row);
  co_return true;  // the destructor releases without blocking
}

}  // namespace

int main() {
  redlock::lock_manager locks(redlock::options::from_environment());
  asio::io_context io;
  int rendered = 0;
  for (int row = 0; row < 3; ++row) {
    asio::co_spawn(io, render(locks, row), [&](const std::exception_ptr& error, bool ok) {
      if (error) std::rethrow_exception(error);
      if (ok) ++rendered;
    });
  }
  io.run();
  return rendered == 3 ? 0 : 1;
}
