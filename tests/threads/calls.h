// Consumes an operation in one of the ways that the API offers, and checks its callback.

#ifndef REDLOCK_THREADS_CALLS_H
#define REDLOCK_THREADS_CALLS_H

#include <future>
#include <memory>
#include <optional>

#include "task.h"
#include "trial.h"

namespace redlock::threads {

template <class T, class F>
task await_and_call(operation<T> op, F f) {
  f(co_await std::move(op));
}

// Callbacks may call the library, and may even be the last owner of the manager.
inline void call_from_a_callback(trial& r) {
  const std::shared_ptr<lock_manager> locks = r.manager();
  if (locks == nullptr) return;
  auto call = std::make_shared<open_call>("acquire() in a callback");
  operation<lease> op = locks->acquire_async(r.new_resource(true), {.ttl = long_ttl});
  if (one_in(2)) {
    r.expect("acquire() in a callback", std::move(op).get(), {errc::would_deadlock});
  } else {
    std::move(op).then([call](const result<lease>& /*unused*/) {});
  }
}

// Starts `op` with a callback or a coroutine.
template <class T>
[[nodiscard]] std::future<result<T>> start(trial& r, std::string_view name, operation<T> op) {
  struct call_state {
    std::promise<result<T>> promise;
    std::atomic<int> callbacks = 0;
    std::atomic<bool> precedes_destructor = false;
  };
  const auto state = std::make_shared<call_state>();
  auto callback = [&r, name, state](result<T> outcome) {
    std::optional<trial::callback_scope> scope(std::in_place, r);
    if (++state->callbacks > 1) violated(std::string(name).append(" calls back twice"));
    if (r.is_ending()) nap(10ms);
    if (state->precedes_destructor) r.expect_to_precede_the_destructor(name);
    if (one_in(4)) call_from_a_callback(r);
    scope.reset();  // The trial may end with the next line.
    state->promise.set_value(std::move(outcome));
  };
  std::future<result<T>> later = state->promise.get_future();
  if (one_in(3)) {
    await_and_call(std::move(op), std::move(callback)).start();
  } else {
    std::move(op).then(std::move(callback));
  }
  state->precedes_destructor = !r.is_being_destroyed();
  return later;
}

// Runs `op` to its end.
template <class T>
result<T> finish(trial& r, std::string_view name, operation<T> op) {
  const open_call call(name);
  if (one_in(2)) return std::move(op).get();
  return (one_in(3) ? std::move(op).future() : start(r, name, std::move(op))).get();
}

}  // namespace redlock::threads

#endif  // REDLOCK_THREADS_CALLS_H
