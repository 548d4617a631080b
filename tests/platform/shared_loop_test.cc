// shared_loop: one thread at a time runs a loop, and none of its events is lost between them.

#include "platform/uv/shared_loop.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/epoll.h>
#include <uv.h>

#include <atomic>
#include <functional>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "support/eventually.h"

namespace {

// Each runs once, and stands for a preemption of this thread at that point.
thread_local std::function<void()> before_watch_ends;
thread_local std::function<void()> after_watch_begins;

// The epoll instance in which the loop's own thread is waiting, or -1.
std::atomic<int> awaited_epoll = -1;

}  // namespace

// The linker's --wrap sends the library's calls of these functions here.
// NOLINTBEGIN(*-reserved-*identifier, readability-identifier-naming)
extern "C" {
int __real_epoll_ctl(int epoll, int how, int fd, epoll_event* event);
int __real_epoll_wait(int epoll, epoll_event* events, int count, int timeout_ms);

int __wrap_epoll_ctl(int epoll, int how, int fd, epoll_event* event) {
  if (how != EPOLL_CTL_MOD) return __real_epoll_ctl(epoll, how, fd, event);
  if (event->events == 0 && before_watch_ends) std::exchange(before_watch_ends, {})();
  const int result = __real_epoll_ctl(epoll, how, fd, event);
  if (event->events != 0 && after_watch_begins) std::exchange(after_watch_begins, {})();
  return result;
}

int __wrap_epoll_wait(int epoll, epoll_event* events, int count, int timeout_ms) {
  awaited_epoll = epoll;
  const int result = __real_epoll_wait(epoll, events, count, timeout_ms);
  awaited_epoll = -1;
  return result;
}
}
// NOLINTEND(*-reserved-*identifier, readability-identifier-naming)

namespace redlock::platform::uv {
namespace {

// A loop with one handle that others wake, as the driver's.
class woken_loop {
 public:
  woken_loop() {
    uv_loop_init(&loop_);
    wake_.data = this;
    uv_async_init(&loop_, &wake_, [](uv_async_t* handle) {
      auto* self = static_cast<woken_loop*>(handle->data);
      EXPECT_TRUE(self->shared_->is_run_here());
      EXPECT_FALSE(self->is_inside_.exchange(true)) << "two threads run the loop";
      ++self->iterations_;
      if (self->ends_) {
        uv_close(reinterpret_cast<uv_handle_t*>(handle), nullptr);
        uv_close(reinterpret_cast<uv_handle_t*>(&self->iteration_end_), nullptr);
      }
      self->is_inside_ = false;
    });
    iteration_end_.data = this;
    uv_prepare_init(&loop_, &iteration_end_);
    uv_prepare_start(&iteration_end_, [](uv_prepare_t* handle) {
      auto* self = static_cast<woken_loop*>(handle->data);
      if (self->posted_) self->done_ = true;
    });
    shared_.emplace(&loop_, is_unsettled_);
    thread_ = std::thread([this] { shared_->run(); });
  }
  ~woken_loop() {
    thread_.join();
    shared_.reset();
    EXPECT_EQ(uv_loop_close(&loop_), 0);
  }
  woken_loop(const woken_loop&) = delete;
  woken_loop& operator=(const woken_loop&) = delete;

  void wake() { uv_async_send(&wake_); }
  // Something for the next iteration, as a thread does that will run it: the loop is not woken.
  void post() { posted_ = true; }
  [[nodiscard]] bool is_done() const { return done_; }
  void end() {
    ends_ = true;
    wake();
  }
  // Its thread gives way once something has happened on the loop.
  void enter() {
    while (!shared_->enter()) {
      wake();
      std::this_thread::yield();
    }
  }
  [[nodiscard]] shared_loop& shared() { return *shared_; }
  [[nodiscard]] int iterations() const { return iterations_; }

 private:
  uv_loop_t loop_{};
  uv_async_t wake_{};
  uv_prepare_t iteration_end_{};
  const bool is_unsettled_ = false;
  std::optional<shared_loop> shared_;
  std::atomic<bool> is_inside_ = false;
  std::atomic<bool> ends_ = false;
  std::atomic<bool> posted_ = false;
  std::atomic<bool> done_ = false;
  std::atomic<int> iterations_ = 0;
  std::thread thread_;
};

TEST(ASharedLoop, IsRunByItsOwnThreadWhileNobodyElseDoes) {
  woken_loop loop;
  loop.enter();
  loop.shared().leave();
  EXPECT_FALSE(loop.shared().is_run_here());
  for (int i = 0; i < 300; ++i) {  // more often than it gives way to guests that do not come
    const int before = loop.iterations();
    loop.wake();
    while (loop.iterations() == before) std::this_thread::yield();
  }
  loop.end();
}

TEST(ASharedLoop, IsRunByAGuestUntilItLeaves) {
  woken_loop loop;
  loop.enter();
  EXPECT_TRUE(loop.shared().is_run_here());
  const int before = loop.iterations();
  for (int i = 1; i <= 10; ++i) {
    loop.wake();
    ASSERT_TRUE(loop.shared().iterate());
  }
  EXPECT_GT(loop.iterations(), before);
  loop.shared().leave();
  loop.end();
}

// Else a guest would wait for an event, though what it came for is done.
TEST(ASharedLoop, DoesWhatAGuestHasPostedBeforeItWaits) {
  woken_loop loop;
  loop.enter();
  loop.shared().leave();
  loop.post();
  while (!loop.shared().enter()) std::this_thread::yield();
  EXPECT_TRUE(loop.is_done());
  loop.shared().leave();
  loop.end();
}

TEST(ASharedLoop, LetsItsThreadGoWhenItEndsUnderAGuest) {
  woken_loop loop;
  loop.enter();
  loop.end();
  while (loop.shared().iterate()) {
  }
  loop.shared().leave();
  EXPECT_FALSE(loop.shared().enter()) << "nothing is left to run";
}

TEST(ASharedLoop, LosesNoEventBetweenItsThreads) {
  woken_loop loop;
  std::vector<std::thread> guests;
  guests.reserve(3);
  for (int guest = 0; guest < 3; ++guest) {
    guests.emplace_back([&loop] {
      for (int i = 0; i < 2000; ++i) {
        const int before = loop.iterations();
        const bool runs = loop.shared().enter();
        loop.wake();
        while (loop.iterations() == before) {
          if (runs) loop.shared().iterate();
        }
        if (runs) loop.shared().leave();
      }
    });
  }
  for (std::thread& guest : guests) guest.join();
  loop.end();
}

// True if the loop's own thread is in epoll_wait(), and nothing there is ready to wake it.
bool is_own_thread_asleep() {
  pollfd ready{.fd = awaited_epoll, .events = POLLIN, .revents = 0};
  return ready.fd >= 0 && ::poll(&ready, 1, 0) == 0;
}

// On a busy core, a spinning thread would keep that very guest from running.
TEST(ASharedLoop, LetsItsThreadSleepBehindAGuestThatIsPausedWhileEntering) {
  woken_loop loop;
  bool has_slept = false;
  before_watch_ends = [&] {
    loop.wake();
    has_slept = live::eventually(is_own_thread_asleep);
  };
  loop.enter();
  EXPECT_TRUE(has_slept);
  loop.shared().leave();
  loop.end();
}

// A watch fires once. If the guest still had the loop then, nobody would handle the event.
TEST(ASharedLoop, HandlesAnEventBehindAGuestThatIsPausedWhileLeaving) {
  woken_loop loop;
  loop.enter();
  bool is_handled = false;
  after_watch_begins = [&] {
    const int before = loop.iterations();
    loop.wake();
    is_handled = live::eventually([&] { return loop.iterations() > before; });
  };
  loop.shared().leave();
  EXPECT_TRUE(is_handled);
  loop.enter();  // After a lost event, only a guest can end the loop.
  loop.end();
  loop.shared().leave();
}

// A later thread may get the ID of one that has ended.
TEST(ASharedLoop, IsRunByNobodyOnceItHasEnded) {
  uv_loop_t loop;
  ASSERT_EQ(uv_loop_init(&loop), 0);
  {
    const bool is_unsettled = false;
    shared_loop shared(&loop, is_unsettled);
    shared.run();
    EXPECT_FALSE(shared.is_run_here());
  }
  EXPECT_EQ(uv_loop_close(&loop), 0);
}

}  // namespace
}  // namespace redlock::platform::uv
