// alarm: wakes a libuv loop at a time of redlock::clock, sometimes earlier. A plain uv timer would
// not do, since it stops while the machine is suspended (C4).

#ifndef REDLOCK_LIB_PLATFORM_UV_ALARM_H
#define REDLOCK_LIB_PLATFORM_UV_ALARM_H

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

#include "platform/event_loop.h"

struct uv_loop_s;

namespace redlock::platform::uv {

// Thread safety: the loop thread, except as is_thread_safe() says.
class alarm {
 public:
  // Receives a time before which the loop has already polled every socket.
  using ring_handler = std::function<void(time_point polled_at)>;

  // Throws std::system_error if the system gives no working timer.
  [[nodiscard]] static std::unique_ptr<alarm> make(uv_loop_s* loop, ring_handler on_ring);
  // True if set() may be called on any one thread.
  [[nodiscard]] static bool is_thread_safe() noexcept;

  alarm(const alarm&) = delete;
  alarm& operator=(const alarm&) = delete;
  virtual ~alarm() = default;

  // Sets the alarm to `at` if that is earlier than its present time; never postpones it.
  void set(time_point at) noexcept {
    // An alarm that fires too early costs one iteration, which is cheaper than a system call for
    // every change.
    if (at >= armed_.load()) return;
    armed_ = at;
    arm(at);
  }

  // After this call, set() is still allowed, but wakes nothing.
  virtual void leave_loop() noexcept = 0;

 protected:
  alarm() = default;
  virtual void arm(time_point at) noexcept = 0;
  time_point disarm() noexcept { return armed_.exchange(never); }  // Returns its time.

 private:
  std::atomic<time_point> armed_ = never;
};

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_ALARM_H
