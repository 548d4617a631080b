// event_reporter: calls options::on_event on a thread of its own.

#ifndef REDLOCK_LIB_API_RUNTIME_EVENT_REPORTER_H
#define REDLOCK_LIB_API_RUNTIME_EVENT_REPORTER_H

#include <deque>
#include <functional>
#include <memory>
#include <mutex>

#include "api/runtime/worker.h"
#include "redlock/event.h"

namespace redlock::detail {

// Thread safety: the loop thread, or any other while nothing runs the loop.
class event_reporter {
 public:
  // Throws std::system_error if the system gives no thread.
  event_reporter(std::function<void(const event&)> f, platform::uv::code_pin pin)
      : queue_(std::make_shared<queue>(std::move(f))), thread_({}, {}, pin) {}

  // Queues the event until wake_up(). In a full queue it replaces the newest event, and counts that
  // one as missed. The last event thus always arrives, with all that is left to count.
  void report(event e);
  void wake_up() noexcept { thread_.wake_up(); }

  [[nodiscard]] bool is_this_thread() const noexcept { return thread_.is_this_thread(); }

  // Calls `f` on the reporter's thread, once the queued events are delivered.
  void after_events(std::function<void()> f) { thread_.post(std::move(f)); }

  // Delivers the queued events and ends the thread. Waits for that, unless called on it.
  void stop() noexcept { thread_.stop(); }

 private:
  struct queue {
    explicit queue(std::function<void(const event&)> f) : on_event(std::move(f)) {}
    void deliver_oldest();

    const std::function<void(const event&)> on_event;
    std::mutex mutex;
    std::deque<event> events;
  };
  const std::shared_ptr<queue> queue_;  // may outlive the reporter, as the thread may
  worker thread_;
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_RUNTIME_EVENT_REPORTER_H
