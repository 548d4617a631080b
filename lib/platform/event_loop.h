// event_loop: all that the client needs from the operating system. platform/uv implements it with
// libuv, and lib/testing in memory with virtual time.

#ifndef REDLOCK_LIB_PLATFORM_EVENT_LOOP_H
#define REDLOCK_LIB_PLATFORM_EVENT_LOOP_H

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>

#include "platform/job.h"
#include "platform/stream.h"

namespace redlock::platform {

inline constexpr time_point never = time_point::max();

// Thread safety: any thread.
class clock_source {
 public:
  virtual ~clock_source() = default;
  // Never goes back, and counts time spent suspended (C1).
  [[nodiscard]] virtual time_point now() const noexcept = 0;
  [[nodiscard]] virtual std::chrono::system_clock::time_point wall_now() const noexcept = 0;
};

class loop_handler {
 public:
  // Called when the alarm is due, and before any other event, so that deadlines come first (C4).
  virtual void on_event(time_point now) noexcept = 0;
  // Called before the loop waits. The streams have delivered all data that arrived before
  // `read_until`. It reaches the time of an alarm that has fired in this call or the next. Returns
  // the time of the next alarm, or `never`.
  [[nodiscard]] virtual time_point on_iteration_end(time_point read_until,
                                                    time_point now) noexcept = 0;

 protected:
  ~loop_handler() = default;
};

// Thread safety: the clocks and post() from any thread; all else on the loop thread.
class event_loop : public clock_source {
 public:
  // The handler must live until close().
  virtual void open(loop_handler& handler) noexcept = 0;
  // Runs the posted jobs, and refuses further ones. REQUIRES: all streams are closed.
  virtual void close() noexcept = 0;

  // Runs the job later on the loop thread. After close(), returns false and leaves it untouched.
  virtual bool post(job& j) = 0;

  // Fills `words` with unpredictable bits, since tokens are made of them (T1). REQUIRES: at most 32
  // words.
  virtual void fill_random(std::span<std::uint64_t> words) noexcept = 0;

  // Returns the route if it can be found without blocking, and otherwise nothing.
  [[nodiscard]] virtual std::optional<route> resolve_now(const route_request& request) = 0;
  // Calls `then` later on the loop thread, unless the loop is closed by then.
  virtual void resolve(route_request request, std::function<void(route)> then) = 0;

  // Returns a closed stream. The handler and the loop must outlive it.
  [[nodiscard]] virtual std::unique_ptr<stream> make_stream(stream::handler& handler) = 0;
};

}  // namespace redlock::platform

#endif  // REDLOCK_LIB_PLATFORM_EVENT_LOOP_H
