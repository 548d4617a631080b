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
  explicit reporter(std::function<void(const event&)> f)
      : listener_(std::make_shared<listener>(std::move(f))) {}

  // Queues the event until wake_up(). Drops and counts it if the user's function is far behind.
  void report(event e) {
    if (listener_->waiting >= waiting_max) {
      ++missed_;
      return;
    }
    e.missed = std::exchange(missed_, 0);
    ++listener_->waiting;
    auto call = [to = listener_, e = std::move(e)] {
      to->f(e);
      --to->waiting;
    };
    thread_.post(std::move(call), worker::wake::later);
  }
  void wake_up() noexcept { thread_.wake_up(); }

  // Delivers the queued events and ends the thread. Waits for that, unless called on it.
  void stop() noexcept { thread_.stop(); }

 private:
  static constexpr std::size_t waiting_max = 10'000;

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
