// The alarm on a uv timer. It rings early at short intervals, so that the loop reads its own clock
// soon after a suspend.

#include "platform/uv/alarm.h"

#include <algorithm>
#include <chrono>

#include "platform/uv/uv_handle.h"
#include "util/check.h"

namespace redlock::platform::uv {
namespace {

// The longest time for which a suspend goes unnoticed.
constexpr std::chrono::milliseconds sleep_max{100};

class timer_alarm final : public alarm {
 public:
  timer_alarm(uv_loop_s* loop, ring_handler on_ring) : on_ring_(std::move(on_ring)) {
    auto timer = std::make_unique<uv_timer_t>();
    throw_if_failed(uv_timer_init(loop, timer.get()), "uv_timer_init");
    timer_.reset(timer.release());
    timer_->data = this;
  }

  void leave_loop() noexcept override { timer_.reset(); }

 private:
  void arm(time_point at) noexcept override {
    if (!timer_) return;
    const time_point now = clock::now();
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(std::max(at, now) - now);
    const auto timeout = static_cast<std::uint64_t>(std::min(left, sleep_max).count());
    uv_update_time(timer_->loop);  // A timer counts from the loop's cached time.
    const auto on_timeout = [](uv_timer_t* handle) {
      static_cast<timer_alarm*>(handle->data)->ring();
    };
    util::check(uv_timer_start(timer_.get(), on_timeout, timeout, 0) == 0);
  }

  // A timer can expire after the poll, so it says nothing about the sockets.
  void ring() noexcept {
    disarm();
    on_ring_(time_point{});
  }

  const ring_handler on_ring_;
  uv_handle<uv_timer_t> timer_;
};

}  // namespace

std::unique_ptr<alarm> alarm::make(uv_loop_s* loop, ring_handler on_ring) {
  return std::make_unique<timer_alarm>(loop, std::move(on_ring));
}

bool alarm::is_thread_safe() noexcept { return false; }

}  // namespace redlock::platform::uv
