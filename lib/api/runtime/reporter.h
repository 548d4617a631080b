// reporter: calls options::on_event on a thread of its own.

#ifndef REDLOCK_LIB_API_RUNTIME_REPORTER_H
#define REDLOCK_LIB_API_RUNTIME_REPORTER_H

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

#include "api/runtime/worker.h"
#include "redlock/event.h"

namespace redlock::detail {

// Thread safety: the loop thread, or any other while nothing runs the loop.
class reporter {
 public:
  // Throws std::system_error if the system gives no thread.
  explicit reporter(std::function<void(const event&)> f);

  // Wakes the thread only with wake_up().
  void report(event e);
  void wake_up() noexcept { thread_.wake_up(); }

  // Tells what is left, then ends the thread. Waits for that, unless called on it.
  void stop() noexcept { thread_.stop(); }

 private:
  struct listener {
    explicit listener(std::function<void(const event&)> its_f) : f(std::move(its_f)) {}
    const std::function<void(const event&)> f;
    std::atomic<std::size_t> waiting = 0;
  };
  const std::shared_ptr<listener> listener_;  // may outlive the reporter, as the thread may
  std::uint64_t missed_ = 0;
  worker thread_;
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_RUNTIME_REPORTER_H
