// runtime: the state that a lock_manager and its leases share. It owns the client, takes calls to
// the loop and results back, and lives as long as any of them. uv_runtime.cc implements it with
// threads, and virtual_runtime.cc in virtual time. Code outside this folder cannot tell which.

#ifndef REDLOCK_LIB_API_RUNTIME_RUNTIME_H
#define REDLOCK_LIB_API_RUNTIME_RUNTIME_H

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <stop_token>
#include <type_traits>
#include <utility>

#include "api/runtime/fork_guard.h"
#include "api/runtime/lock_inventory.h"
#include "api/runtime/shutdown.h"
#include "client/driver.h"
#include "platform/virtual_loop.h"
#include "redlock/detail/completion.h"
#include "redlock/detail/condition.h"
#include "redlock/operation.h"

namespace redlock {
class lease;
}  // namespace redlock

namespace redlock::detail {

// The library calls a completion only through these four functions.
//
// A completion is constructed in the user's code, which may be compiled with -fno-rtti. Its vtable
// then has no type information, so UBSan's vptr check would report a valid object as invalid.
template <class T>
__attribute__((no_sanitize("vptr"))) void complete(completion<T>& target, result<T>&& r) noexcept {
  target.complete(std::move(r));
}

template <class T>
__attribute__((no_sanitize("vptr"))) std::stop_token abandonment_of(
    const completion<T>& target) noexcept {
  return target.abandoned();
}

template <class T>
__attribute__((no_sanitize("vptr"))) bool has_completed(blocked<T>& target) noexcept {
  return target.has_ended();
}

template <class T>
__attribute__((no_sanitize("vptr"))) void await_completion(blocked<T>& target) noexcept {
  target.wait();
}

class lease_state;

// The text for a failure that runtime::longest_wait() has caused.
inline constexpr const char* wait_limit_text =
    "a single-threaded test cluster ends a wait after one virtual hour";

// The receiver of an operation's result, and the way to deliver it.
template <class T>
struct recipient {
  completion<T>* target = nullptr;
  delivery how = delivery::direct;
  bool is_external = false;  // counted by virtual_loop::count_external_waits()
};

// Ends an operation that no runtime has started.
template <class T>
void deliver_without_runtime(completion<T>& target, delivery how, failure why) {
  if (how != delivery::executor) {
    complete<T>(target, std::move(why));
  } else {
    auto call = [&target, why = std::move(why)]() mutable { complete<T>(target, std::move(why)); };
    post_without_manager(platform::job(std::move(call)));
  }
}

// Thread safety: any thread.
class runtime : public std::enable_shared_from_this<runtime> {
 public:
  runtime(const runtime&) = delete;
  runtime& operator=(const runtime&) = delete;
  virtual ~runtime() = default;  // REQUIRES: stop() was called

  [[nodiscard]] const redlock::options& options() const noexcept { return options_; }
  [[nodiscard]] client::driver& driver() noexcept { return driver_; }
  [[nodiscard]] lock_inventory& inventory() noexcept { return inventory_; }
  [[nodiscard]] clock::time_point now() const noexcept { return event_loop_->now(); }
  [[nodiscard]] bool in_child() const noexcept { return fork_guard_.in_child(); }
  // Null in real time. Only for this folder and lib/testing.
  [[nodiscard]] platform::virtual_loop* virtual_time() const noexcept { return virtual_time_; }

  // The limit on a blocking call that nothing else would end.
  [[nodiscard]] virtual nanoseconds longest_wait() const { return wait_forever; }

  // Reads the clock that `deadline` was computed from.
  using wide_time = std::chrono::time_point<clock, std::chrono::duration<long double, std::nano>>;
  [[nodiscard]] virtual clock::time_point now_for(wide_time /*deadline*/) const {
    return clock::now();
  }

  // Blocks until `done`, `stop`, or the end of `limit`, which may be wait_forever. `lock` is held
  // on entry, on return, and during `done`. Returns true if longest_wait() ended the wait instead.
  virtual bool wait(condition& changed, std::unique_lock<std::mutex>& lock,
                    const std::stop_token& stop, nanoseconds limit,
                    const std::function<bool()>& done) const;

  // Called on the loop, before the result of an acquire is delivered.
  virtual void on_acquired(const std::shared_ptr<lease_state>& /*granted*/) {}
  virtual void on_acquire_failed() {}

  // Whether this is the thread of the user's loop, where waiting for the loop would deadlock.
  [[nodiscard]] virtual bool is_loop_thread() const noexcept { return false; }

  // Called once when an operation begins; deliver() is called once when it ends.
  void begin_call() noexcept { ++calls_; }

  // Runs f on the loop thread, for the recipient w. Returns false if the driver is closed.
  template <class T, class F>
  [[nodiscard]] bool post(const recipient<T>& w, F f) {
    platform::job j(std::move(f));
    j.is_deferrable = std::is_same_v<T, lease>;
    return post_job(j, w.how);
  }

  // Called by a thread that is about to block for what it has posted. May run the loop meanwhile.
  virtual void help(const std::function<bool()>& has_ended) noexcept = 0;

  template <class T>
  void deliver(recipient<T> to, std::type_identity_t<result<T>> r) {
    --calls_;
    if (to.is_external) virtual_time()->count_external_waits(-1);
    if (to.how != delivery::executor) {
      complete(*to.target, std::move(r));
    } else if (options_.executor) {
      hand_over([to, counted = handed_over_, shared = std::make_shared<result<T>>(std::move(r))] {
        complete(*to.target, std::move(*shared));
      });
    } else {
      call_back(
          platform::job([to, r = std::move(r)]() mutable { complete(*to.target, std::move(r)); }));
    }
  }

  // Calls `request` later. It runs the user's stop callbacks, so it stays off the loop that renews,
  // unless that loop is the user's.
  virtual void signal(std::function<void()> request) = 0;

  // Starts to close. The recipient is told when everything has ended.
  virtual void close(recipient<void> w) = 0;

  // On the loop thread only: counts the leases that close() ended and whose release no quorum has
  // confirmed yet.
  void count_awaited_releases(int change) noexcept { unconfirmed_ += change; }

  // stop() requests this once all leases have ended, and before it waits for the last callbacks.
  [[nodiscard]] std::stop_token shutdown_token() const noexcept { return shutdown_.get_token(); }

  // Closes, and ends the threads. Waits at most one node time-out for the releases, and for user
  // code that is running, unless that runs on this thread. On the user's loop it only begins to
  // close, and never waits.
  virtual void stop() noexcept = 0;

 protected:
  runtime(redlock::options o, client::settings s, std::unique_ptr<platform::event_loop> loop);

  [[nodiscard]] int calls() const noexcept { return calls_; }  // in progress
  [[nodiscard]] result<void> outcome_of_close() const;
  void announce_shutdown() noexcept { shutdown_.request_stop(); }
  // Whether the user's executor still has a completion.
  [[nodiscard]] bool has_handed_over() const noexcept { return handed_over_.use_count() > 1; }

 private:
  virtual bool post_job(platform::job& j, delivery how) = 0;
  virtual void call_back(platform::job completion) = 0;       // on the default executor
  void hand_over(std::function<void()> completion) noexcept;  // to the user's executor

  fork_guard fork_guard_;
  const redlock::options options_;
  const std::unique_ptr<platform::event_loop> event_loop_;
  platform::virtual_loop* const virtual_time_ =
      options_.platform ? static_cast<platform::virtual_loop*>(event_loop_.get()) : nullptr;
  lock_inventory inventory_;
  client::driver driver_;
  std::ptrdiff_t unconfirmed_ = 0;  // only on the loop thread
  std::stop_source shutdown_;
  std::atomic<int> calls_ = 0;
  // Its use count shows how many completions the user's executor still has.
  const std::shared_ptr<const void> handed_over_ = std::make_shared<char>();
};

// Starts the runtime that the options ask for. `caller` is an address in the code that creates the
// manager. Throws lock_error, or std::system_error.
[[nodiscard]] std::shared_ptr<runtime> start_runtime(options o, const void* caller);
[[nodiscard]] std::shared_ptr<runtime> start_uv_runtime(options o, const void* caller,
                                                        bool only_observes = false);
[[nodiscard]] std::shared_ptr<runtime> start_virtual_runtime(options o);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_RUNTIME_RUNTIME_H
