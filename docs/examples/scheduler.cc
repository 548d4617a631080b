// Runs the scheduler of scheduler.h until SIGINT or SIGTERM, or for three tasks.

#include "scheduler.h"

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <csignal>
#include <iostream>

using namespace std::chrono_literals;

int main() {
  redlock::lock_manager locks(redlock::options::from_environment());
  redlock::election election(locks, "scheduler", {.ttl = 5s, .value = "10.0.0.7:8080"});
  asio::io_context io;

  // Closing ends the campaign or the term, and hands the lock to the next candidate.
  const auto shut_down = [&] { redlock::async(io, locks.close(), [](const auto&) {}); };
  asio::signal_set signals(io, SIGINT, SIGTERM);
  signals.async_wait([&](std::error_code error, int) {
    if (!error) shut_down();
  });

  int tasks = 0;
  const auto task = [&](std::uint64_t term) {
    std::cout << "task " << ++tasks << " in term " << term << '\n';
    if (tasks == 3) shut_down();
  };
  const auto report = [](const redlock::failure& why) { std::cout << why.message() << '\n'; };

  int status = 0;
  asio::co_spawn(io, run_scheduler(election, {100ms, task, report}),
                 [&](const std::exception_ptr& thrown, const redlock::result<void>& ended) {
                   if (thrown) std::rethrow_exception(thrown);
                   if (ended.error().code() != redlock::errc::shut_down) {
                     report(ended.error());
                     status = 1;
                   }
                   signals.cancel();
                 });
  try {
    io.run();
  } catch (const std::exception& error) {
    // An uncaught exception could end the process before the manager has released the lock.
    std::cerr << "the task failed: " << error.what() << '\n';
    return 1;  // a supervisor can restart the process as a standby
  }
  return status;
}
