// Acquires and releases a lock with co_await, without blocking a thread.

#include <redlock/redlock.h>

#include <chrono>
#include <coroutine>
#include <cstdio>
#include <exception>
#include <future>
#include <utility>

using namespace std::chrono_literals;

namespace {

// A minimal task type. The library provides none, so use your own or your framework's.
struct future_of_int {
  std::coroutine_handle<> start;  // call it once
  std::future<int> value;

  struct promise_type {
    std::promise<int> promise;
    future_of_int get_return_object() {
      return {std::coroutine_handle<promise_type>::from_promise(*this), promise.get_future()};
    }
    // With g++ 16, a coroutine must not end on another thread before its call has returned.
    std::suspend_always initial_suspend() noexcept { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_value(int n) { promise.set_value(n); }
    void unhandled_exception() { promise.set_exception(std::current_exception()); }
  };
};

future_of_int work(redlock::lock_manager& locks) {
  // The coroutine resumes on the manager's executor.
  auto lease = co_await locks.acquire_async("report/daily", {.ttl = 10s, .wait = 30s});
  if (!lease) {
    std::fprintf(stderr, "not acquired: %s\n", lease.error().message().c_str());
    co_return 69;
  }

  for (int page = 1; page <= 3; ++page) {
    if (!lease->held()) co_return 74;
    std::printf("page %d\n", page);
  }

  auto released = co_await lease->release_async();
  std::printf("released: %s\n", released ? "confirmed" : "unconfirmed");
  co_return 0;
}

}  // namespace

int main() {
  redlock::lock_manager locks(redlock::options::from_environment());
  future_of_int task = work(locks);
  task.start();
  return task.value.get();
}
