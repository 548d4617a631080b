// A scheduler that runs its task in one process at a time, on one Asio thread.

#ifndef EXAMPLES_SCHEDULER_H
#define EXAMPLES_SCHEDULER_H

#include <redlock/asio.h>
#include <redlock/redlock.h>

#include <asio/experimental/awaitable_operators.hpp>
#include <asio/steady_timer.hpp>
#include <asio/use_awaitable.hpp>
#include <exception>
#include <functional>

struct schedule {
  std::chrono::milliseconds period;
  std::function<void(std::uint64_t term)> task;  // sends the term with each write
  std::function<void(const redlock::failure& why)> on_deposed;
};

// Returns the task's exception as a value. Asio's || waits for a success, so after a throw it would
// keep waiting for the end of a term that renews itself for ever.
inline asio::awaitable<std::exception_ptr> repeat_task(const redlock::lease& term,
                                                       const schedule& plan) {
  asio::steady_timer timer(co_await asio::this_coro::executor);
  for (;;) {
    try {
      if (term.held()) plan.task(term.fence());  // check after every suspension
    } catch (...) {
      co_return std::current_exception();
    }
    timer.expires_after(plan.period);
    co_await timer.async_wait(asio::use_awaitable);
  }
}

// Leads whenever it can. It ends when the manager is closed or the campaign fails, and says why.
// If the task throws, it gives up the term and rethrows.
inline asio::awaitable<redlock::result<void>> run_scheduler(redlock::election& election,
                                                            schedule plan) {
  using asio::experimental::awaitable_operators::operator||;
  for (;;) {
    auto term = co_await redlock::async(election.campaign_async(), asio::use_awaitable);
    if (!term.has_value()) co_return term.error();
    auto ended = co_await (redlock::async(term->stopped_async(), asio::use_awaitable) ||
                           repeat_task(*term, plan));
    if (ended.index() == 1) std::rethrow_exception(std::get<1>(ended));
    plan.on_deposed(std::get<0>(ended).error());
  }  // the lease's destructor releases without blocking
}

#endif  // EXAMPLES_SCHEDULER_H
