// The alarm on a timerfd, which runs on the clock of the leases.

#include "platform/uv/alarm.h"

#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "platform/uv/system.h"
#include "platform/uv/uv_handle.h"
#include "util/check.h"

namespace redlock::platform::uv {
namespace {

class timerfd_alarm final : public alarm {
 public:
  timerfd_alarm(uv_loop_s* loop, ring_handler on_ring) : on_ring_(std::move(on_ring)) {
    // Allocated first, so that a failure cannot leak the descriptor.
    auto poll = std::make_unique<uv_poll_t>();
    fd_ = timerfd_create(os::lease_clock, TFD_NONBLOCK | TFD_CLOEXEC);
    if (fd_ < 0) throw std::system_error(errno, std::system_category(), "timerfd_create");
    try {
      const itimerspec off{};
      // Test the timer now, since set() cannot report an error.
      if (timerfd_settime(fd_, 0, &off, nullptr) != 0) {
        throw std::system_error(errno, std::system_category(), "timerfd_settime");
      }
      throw_if_failed(uv_poll_init(loop, poll.get(), fd_), "uv_poll_init");
    } catch (...) {
      ::close(fd_);
      throw;
    }
    poll_.reset(poll.release());
    poll_->data = this;
    util::check(uv_poll_start(poll_.get(), UV_READABLE, [](uv_poll_t* handle, int, int) {
                  static_cast<timerfd_alarm*>(handle->data)->ring();
                }) == 0);
  }
  ~timerfd_alarm() override {
    poll_.reset();  // The poll handle must close before its descriptor.
    ::close(fd_);
  }

  void leave_loop() noexcept override { poll_.reset(); }

 private:
  void arm(time_point at) noexcept override {
    // A time of zero would turn the timer off.
    const auto since_boot = std::max(at.time_since_epoch(), nanoseconds{1});
    const auto seconds = std::chrono::floor<std::chrono::seconds>(since_boot);
    itimerspec when{};
    when.it_value.tv_sec = static_cast<time_t>(seconds.count());
    when.it_value.tv_nsec = static_cast<long>((since_boot - seconds).count());
    util::check(timerfd_settime(fd_, TFD_TIMER_ABSTIME, &when, nullptr) == 0);
  }

  void ring() noexcept {
    std::uint64_t times = 0;
    if (::read(fd_, &times, sizeof times) < 0 && errno == EAGAIN) return;
    // The poll that reports the alarm also reports every socket that was readable by then.
    on_ring_(disarm());
  }

  const ring_handler on_ring_;
  int fd_ = -1;
  uv_handle<uv_poll_t> poll_;
};

}  // namespace

std::unique_ptr<alarm> alarm::make(uv_loop_s* loop, ring_handler on_ring) {
  return std::make_unique<timerfd_alarm>(loop, std::move(on_ring));
}

bool alarm::is_thread_safe() noexcept { return true; }

}  // namespace redlock::platform::uv
