// shared_loop: a loop that is run either by its own thread or by a guest: a caller's thread that
// would otherwise just wait for it (H1). That saves a switch of threads, which takes longer than a
// master takes to answer.
//
//                    nothing to do                    enter()
//     its own thread ─────────────▶ nobody runs it ─────────────▶ a guest
//                    ◀─────────────                ◀─────────────
//                      an event                       leave()
//
// The thread that runs the loop owns everything on it. While no guests come, the loop's own thread
// stays in it, which saves a system call for each event. Guests need epoll, so the portable code
// admits none.

#ifndef REDLOCK_LIB_PLATFORM_UV_SHARED_LOOP_H
#define REDLOCK_LIB_PLATFORM_UV_SHARED_LOOP_H

#include <atomic>
#include <mutex>
#include <thread>

#include "platform/event_loop.h"
#include "util/check.h"

struct uv_loop_s;

namespace redlock::platform::uv {

class shared_loop {
 public:
  // `is_unsettled` is true whenever the loop needs another iteration to finish its work. Throws
  // std::system_error if no descriptor is available.
  shared_loop(uv_loop_s* loop, const bool& is_unsettled);
  shared_loop(const shared_loop&) = delete;
  shared_loop& operator=(const shared_loop&) = delete;
  ~shared_loop();

  // For the loop's own thread: runs the loop until nothing is left on it.
  void run() noexcept;

  // For any other thread: true if nobody ran the loop, so that this thread runs it until leave().
  // It has then already run one iteration, without waiting.
  [[nodiscard]] bool enter() noexcept;
  // Waits for an event, at most until `until`, and runs one iteration. Returns false if the time is
  // up, or no handle is left on the loop.
  bool iterate(time_point until = never) noexcept;
  void leave() noexcept;  // Ends the guest's turn. This takes a bounded time.

  // Thread safety: any thread.
  [[nodiscard]] bool is_run_here() const noexcept {
    return runner_.load(std::memory_order_relaxed) == std::this_thread::get_id();
  }

 private:
  void watch(bool on) noexcept;
  bool settle() noexcept;
  void give_way() noexcept;

  uv_loop_s* loop_;
  const bool& is_unsettled_;
  std::mutex running_;  // the thread that holds it runs the loop
  std::atomic<std::thread::id> runner_;
  std::atomic<int> way_ = 0;  // how many more times its own thread gives way, if no guest comes
  bool is_open_ = false;      // its own thread is in run(), and the loop has not ended
  int events_ = -1;           // where that thread waits while nobody runs the loop
  int bell_ = -1;             // wakes it there when a guest has left it something to do
};

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_SHARED_LOOP_H
