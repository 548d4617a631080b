// loop: the event_loop on libuv, either on a loop of its own or on the user's.

#ifndef REDLOCK_LIB_PLATFORM_UV_LOOP_H
#define REDLOCK_LIB_PLATFORM_UV_LOOP_H

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <span>
#include <thread>
#include <utility>

#include "platform/event_loop.h"
#include "platform/uv/inbox.h"
#include "platform/uv/resolver.h"
#include "platform/uv/shared_loop.h"
#include "util/check.h"

struct uv_async_s;
struct uv_loop_s;
struct uv_prepare_s;

namespace redlock::platform::uv {

class alarm;

class loop final : public event_loop {
 public:
  // `users`: the user's loop, or null to make our own. Throws std::system_error if the system gives
  // no descriptor, timer or random bytes, or if the process uses an unsuitable libuv.
  explicit loop(uv_loop_s* users);
  loop(const loop&) = delete;
  loop& operator=(const loop&) = delete;
  ~loop() override;

  // f is called on the loop thread at the end of each iteration, after everything else. REQUIRES:
  // nothing runs the loop.
  void at_iteration_end(std::function<void()> f) { at_iteration_end_ = std::move(f); }

  // On the user's loop, f is called after close(), once no handle is left. It may destroy this.
  void when_gone(std::function<void()> f) { when_gone_ = std::move(f); }

  // ---- These may be called from any thread ----

  [[nodiscard]] time_point now() const noexcept override { return clock::now(); }
  [[nodiscard]] std::chrono::system_clock::time_point wall_now() const noexcept override;
  bool post(job& j) override { return post(j, inbox::poster::another_thread); }
  bool post(job& j, inbox::poster who);
  [[nodiscard]] bool is_run_here() const noexcept;
  // Whether close() has left a lookup running.
  [[nodiscard]] bool has_detached_threads() const noexcept { return lookups_.has_detached(); }

  // Runs our own loop on its own thread. Returns once no handle is left on the loop.
  void run() noexcept { shared_->run(); }
  // Lets an idle thread run our own loop. Returns false if another thread is running it. Otherwise
  // the caller is the loop thread until it calls leave().
  [[nodiscard]] bool enter() noexcept { return shared_ && shared_->enter(); }
  // Waits for an event, at most until `until`, and runs one iteration. Returns false if the time is
  // up, or the loop has ended.
  bool iterate(time_point until = never) noexcept { return shared_->iterate(until); }
  void leave() noexcept { shared_->leave(); }
  // Wakes the loop for the jobs of a thread that has posted them but could not enter().
  void wake() noexcept { mail_->wake(); }
  // Posts a job to our own loop that waits for others of its kind, at most until `until`; see
  // inbox::gather(). REQUIRES: only one thread calls this.
  bool gather(job& j, time_point until);
  // The caller must then enter() or wake() the loop.
  void stop_gathering() noexcept { mail_->stop_gathering(); }

  // ---- These may be called only on the loop thread ----

  void open(loop_handler& handler) noexcept override;
  void close() noexcept override;
  void fill_random(std::span<std::uint64_t> words) noexcept override;
  [[nodiscard]] std::optional<route> resolve_now(const route_request& request) override;
  void resolve(route_request request, std::function<void(route)> then) override;
  [[nodiscard]] std::unique_ptr<stream> make_stream(stream::handler& handler) override;

  // Keeps the user's loop alive until the returned function is called, once, from any thread. The
  // loop then calls f as it calls that of when_gone(). REQUIRES: called by the f of when_gone().
  [[nodiscard]] std::function<void()> expect_call(std::function<void()> f);

  // These two are for the loop's streams.
  void begin_event(time_point now) noexcept;  // call it first in every event
  [[nodiscard]] uv_loop_s* uv() noexcept { return uv_; }
  // The connections read into this, one after the other. It is too large for the stack of a user's
  // thread that runs the loop for a moment.
  [[nodiscard]] std::span<char> buffer() noexcept { return buffer_; }

 private:
  struct loop_deleter {
    void operator()(uv_loop_s* loop) const noexcept;
  };
  struct handle_closer {
    void operator()(uv_async_s* handle) const noexcept;
    void operator()(uv_prepare_s* handle) const noexcept;
  };

  void on_iteration_end() noexcept;
  static void close_last_handle(uv_async_s* last) noexcept;  // and then calls when_gone_

  loop_handler* handler_ = nullptr;
  std::unique_ptr<uv_loop_s, loop_deleter> own_;  // Null if the loop is the user's.
  uv_loop_s* uv_;
  std::unique_ptr<shared_loop> shared_;  // Null if the loop is the user's.
  std::atomic<std::thread::id> thread_;  // The thread that runs the user's loop.
  // True while the loop is certain to check its inbox before it sleeps. Used only on the loop
  // thread.
  bool awake_ = false;
  bool closed_ = false;
  time_point polled_at_{};  // the latest poll returned at this time or later
  std::shared_ptr<inbox> mail_ = std::make_shared<inbox>();
  lookup_threads lookups_{mail_};
  std::unique_ptr<uv_async_s, handle_closer> wake_;
  std::unique_ptr<uv_prepare_s, handle_closer> iteration_end_;
  std::unique_ptr<alarm> alarm_;
  // For gather(), so it outlasts close(). Null if the loop is the user's, or if other threads
  // cannot set an alarm.
  std::unique_ptr<alarm> jobs_alarm_;
  std::function<void()> when_gone_;
  std::function<void()> at_iteration_end_;
  std::array<char, std::size_t{16} * 1024> buffer_{};
};

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_LOOP_H
