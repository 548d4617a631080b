// Where the result of an operation goes, one class for each way to consume it, and the library's
// side that starts it. For operation.h; users need none of this.

#ifndef REDLOCK_DETAIL_COMPLETION_H
#define REDLOCK_DETAIL_COMPLETION_H

#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <utility>

#include "redlock/detail/wake_up.h"
#include "redlock/result.h"

namespace redlock::detail {

// `complete` is called exactly once and ends the object's use by the library.
template <class T>
struct completion {
  virtual void complete(result<T> r) noexcept = 0;

  // Stopped when nobody wants the result any more: an acquire under way then stops waiting. Asked
  // for at most once, when the operation starts.
  [[nodiscard]] virtual std::stop_token abandoned() const noexcept { return {}; }

 protected:
  ~completion() = default;
};

// Which thread calls complete(): the loop's own, for code of this library that only hands over, or
// the executor's, for code of the user. `waiting`: the first, for a thread that calls
// starter::wait() next.
enum class delivery : unsigned char { direct, waiting, executor };

// get(). On the stack of the thread that waits.
template <class T>
class blocked final : public completion<T> {
 public:
  void complete(result<T> r) noexcept override {
    std::unique_lock lock(mutex_);
    outcome_.emplace(std::move(r));
    ended_.notify_and_unlock(lock);  // The waiter may destroy this object at once.
  }

  [[nodiscard]] bool has_ended() noexcept {
    const std::lock_guard lock(mutex_);
    return outcome_.has_value();
  }

  void wait() noexcept {
    std::unique_lock lock(mutex_);
    while (!outcome_.has_value()) ended_.wait(lock);
  }

  // REQUIRES: has_ended()
  result<T> take() noexcept { return std::move(*outcome_); }

 private:
  std::mutex mutex_;
  wake_up ended_;
  std::optional<result<T>> outcome_;
};

// The library's side of an operation.
template <class T>
struct starter {
  virtual ~starter() = default;
  virtual void start(completion<T>& target, delivery how) noexcept = 0;
  // After start(…, waiting): returns when the operation has ended. This thread may do the library's
  // work meanwhile.
  virtual void wait(blocked<T>& target) noexcept { target.wait(); }
  // Whether this thread, if it waited for the end, would itself be what it waits for.
  [[nodiscard]] virtual bool would_deadlock() const noexcept { return false; }
};

// then(). Owns itself until it is called.
template <class T, class F>
class called final : public completion<T> {
 public:
  explicit called(F f) : function_(std::move(f)) {}
  // An exception thrown by a callback ends the process: there is nobody to hand it to.
  void complete(result<T> r) noexcept override {
    const std::unique_ptr<called> self(this);
    static_cast<void>(std::invoke(std::move(function_), std::move(r)));
  }

 private:
  F function_;
};

// future(). Owns itself until it is called.
template <class T>
class promised final : public completion<T> {
 public:
  // If nobody kept the future, the result ends here, and a lease in it is released.
  void complete(result<T> r) noexcept override {
    const std::unique_ptr<promised> self(this);
    promise_.set_value(std::move(r));
  }
  [[nodiscard]] std::future<result<T>> future() { return promise_.get_future(); }

 private:
  std::promise<result<T>> promise_;
};

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_COMPLETION_H
