// call: an operation of the library, for which a thread, a task or a greenlet waits.

#ifndef REDLOCK_LIB_PYTHON_NATIVE_CALL_H
#define REDLOCK_LIB_PYTHON_NATIVE_CALL_H

#include <semaphore.h>

#include <functional>
#include <variant>

#include "python/native/mailbox.h"
#include "redlock/election.h"

namespace redlock::python {

using key_mailbox = mailbox<std::uint64_t>;  // receives the keys of calls that are done

// Destroying a call cancels it. Thread safety: only with the GIL.
class call {
 public:
  using outcome = std::variant<std::monostate, failure, lease, lock_status, leader_info>;

  call() = default;
  call(const call&) = delete;
  ~call() { cancel(); }

  // Returns the token that cancel() stops.
  std::stop_token cancellation() { return (state_->stop = std::stop_source()).get_token(); }

  template <class T>
  void start(operation<T> what) {
    std::move(what).then([to = state_](result<T> r) noexcept {
      if (!r.has_value()) return to->finish(std::move(r).error());
      if constexpr (std::is_void_v<T>) {
        to->finish({});
      } else {
        to->finish(*std::move(r));
      }
    });
  }

  // Unlike lease::stopped_async(), this leaves nothing behind when it is cancelled.
  void start(const std::stop_token& signal) {
    state_->on_stop.emplace(signal, [to = state_.get()] { to->finish({}); });
  }

  // Blocks for up to `seconds`, or until a signal. Returns true if the call has ended.
  bool wait(double seconds) {
    if (state_->is_done || state_->is_inherited()) return true;
    timespec end{};
    ::clock_gettime(CLOCK_MONOTONIC, &end);
    const auto ns = end.tv_nsec + static_cast<std::int64_t>(seconds * 1e9);
    end = {end.tv_sec + ns / 1'000'000'000, ns % 1'000'000'000};
    without_gil([&] { ::sem_clockwait(&state_->done, CLOCK_MONOTONIC, &end); });
    return state_->is_done;
  }

  // Returns a new key, which is put into the mailbox once the call is done.
  std::uint64_t announce(key_mailbox& to) {
    static std::uint64_t last_key = 0;
    const std::lock_guard lock(state_->mutex);
    state_->key = ++last_key;
    if (state_->is_done) to.put(last_key);
    state_->listener = to.shared_from_this();  // A pointer from nanobind would need the GIL.
    return last_key;
  }

  // Ends the wait of an acquire. A lease that comes anyway is released.
  void cancel() {
    if (state_->is_inherited()) return;
    state_->on_stop.reset();
    state_->stop.request_stop();
    const std::lock_guard lock(state_->mutex);
    state_->is_cancelled = true;
  }

  // True until the call is done or cancelled. Only cancel() writes that flag, and it has the GIL.
  [[nodiscard]] bool is_pending() const noexcept {
    return !state_->is_done && !state_->is_cancelled;
  }

  // Returns null while the call is not done, or if it has ended in another way.
  template <class T>
  [[nodiscard]] T* get() const noexcept {
    return state_->is_done ? std::get_if<T>(&state_->ended) : nullptr;
  }

  [[nodiscard]] std::optional<failure> error() const {
    if (state_->is_inherited()) return failure(errc::shut_down, "the call began before fork()");
    return get<failure>() != nullptr ? std::optional(*get<failure>()) : std::nullopt;
  }

 protected:
  // The part that the library's callback shares.
  struct state : process_local {
    state() { ::sem_init(&done, 0, 0); }

    void finish(outcome how) noexcept {
      std::unique_lock lock(mutex);
      if (is_cancelled) return;
      ended = std::move(how);
      ended_at = std::chrono::system_clock::now();
      is_done = true;
      const auto to = std::move(listener);
      lock.unlock();
      if (to) to->put(key);
      ::sem_post(&done);
    }

    std::mutex mutex;  // guards the next five, until `is_done`
    bool is_cancelled = false;
    std::shared_ptr<key_mailbox> listener;
    std::uint64_t key = 0;
    outcome ended;
    std::chrono::system_clock::time_point ended_at;  // comparable with event::at
    std::atomic<bool> is_done = false;
    sem_t done{};  // A signal ends a wait for a semaphore, but not for a condition variable.
    std::stop_source stop{std::nostopstate};
    std::optional<std::stop_callback<std::function<void()>>> on_stop;
  };
  const std::shared_ptr<state> state_ = make_local<state>();
};

template <class What>
std::unique_ptr<call> start_call(What what) {
  auto started = std::make_unique<call>();
  started->start(std::move(what));
  return started;
}

}  // namespace redlock::python

#endif  // REDLOCK_LIB_PYTHON_NATIVE_CALL_H
