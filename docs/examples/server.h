// A request handler that keeps its deadline. docs/locks.md explains it, in "In a server".

#ifndef EXAMPLES_SERVER_H
#define EXAMPLES_SERVER_H

#include <redlock/redlock.h>

#include <chrono>
#include <functional>
#include <iostream>

// Returns a request's HTTP status. `render` returns false if it stopped because the lease ended.
inline int serve_invoice(redlock::lock_manager& locks,
                         std::chrono::steady_clock::time_point deadline,
                         const std::function<bool(const redlock::lease&)>& render) {
  using namespace std::chrono_literals;
  const auto left = deadline - std::chrono::steady_clock::now() - 200ms;  // Leave time to render.
  const auto lease =
      locks.acquire("invoice/42", {.wait = left, .max_hold = 20s, .give_up_after = left});
  if (lease) return render(*lease) ? 200 : 503;

  std::clog << lease.error() << '\n';
  switch (lease.error().code()) {
    case redlock::errc::held_by_other:
      return 409;
    case redlock::errc::invalid_argument:
    case redlock::errc::would_deadlock:
      return 500;
    default:
      return 503;
  }
}

#endif  // EXAMPLES_SERVER_H
