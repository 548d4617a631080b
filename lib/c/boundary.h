// Turns arguments from C into checked values, and results and exceptions into status codes.

#ifndef REDLOCK_LIB_C_BOUNDARY_H
#define REDLOCK_LIB_C_BOUNDARY_H

#include <pthread.h>

#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "c/handles.h"

namespace redlock::c {

[[noreturn]] void refuse(std::string why);  // throws lock_error(invalid_argument)

template <class T>
T* required(T* argument, const char* name) {
  if (argument == nullptr) refuse(name + std::string(" must not be NULL"));
  return argument;
}

// Checks the length before anything reads the bytes.
[[nodiscard]] std::string_view text_of(const char* bytes, std::size_t length, std::size_t most,
                                       const char* name);

[[nodiscard]] inline std::stop_token token_of(const redlock_cancel* cancel) noexcept {
  return cancel != nullptr ? cancel->source.get_token() : std::stop_token();
}

// Both write to `message` unless it is null. The second must be called in a catch block.
redlock_status report(const failure& why, char** message) noexcept;
redlock_status report_exception(char** message) noexcept;

void on_callback_unwound(void* unused) noexcept;

// Calls a user's callback, which may end its own thread, as Python does during its shutdown. This
// is never inlined, since a noexcept caller could lose the cleanup for that case.
template <class F, class... Arguments>
[[gnu::noinline]] void call_user(F* callback, Arguments... arguments) {
  pthread_cleanup_push(on_callback_unwound, nullptr);
  callback(arguments...);
  pthread_cleanup_pop(0);
}

// Runs the body of a function of the C API. `body` returns a result<void>.
template <class F>
redlock_status guarded(char** message, F body) noexcept {
  if (message != nullptr) *message = nullptr;
  try {
    const result<void> outcome = body();
    return outcome ? REDLOCK_OK : report(outcome.error(), message);
  } catch (...) {
    return report_exception(message);
  }
}

// Runs the body of a function that returns a handle. `make` returns a new handle.
template <class Handle, class F>
redlock_status create(Handle** out, char** message, F make) noexcept {
  return guarded(message, [&]() -> result<void> {
    *required(out, "the pointer for the result") = nullptr;
    *out = make();
    return {};
  });
}

// Waits for the operation that `start` returns, and wraps its value in a handle. `review` gets the
// operation's result, and returns the one to report.
template <class Handle, class F, class Review = std::identity>
redlock_status await(Handle** out, char** message, F start, Review review = {}) noexcept {
  return guarded(message, [&]() -> result<void> {
    *required(out, "the pointer for the result") = nullptr;
    auto handle = std::make_unique<Handle>();
    auto outcome = review(start().get());
    if (!outcome.has_value()) return std::move(outcome).error();
    handle->value = *std::move(outcome);
    *out = handle.release();
    return {};
  });
}

// Starts the operation, and passes the handle to a callback. The handle is allocated first, so that
// a failed allocation cannot lose a grant. `review` is as for await().
template <class Handle, class F, class Review = std::identity>
redlock_status call_back(void (*callback)(void*, redlock_status, const char*, Handle*),
                         void* context, char** message, F start, Review review = {}) noexcept {
  return guarded(message, [&]() -> result<void> {
    required(callback, "the callback");
    start().then(
        [callback, context, review, handle = std::make_unique<Handle>()](auto given) mutable {
          auto outcome = review(std::move(given));
          if (outcome.has_value()) {
            handle->value = *std::move(outcome);
            return call_user(callback, context, REDLOCK_OK, "", handle.release());
          }
          char* text = nullptr;
          const redlock_status status = report(outcome.error(), &text);
          call_user(callback, context, status, text != nullptr ? text : "", nullptr);
          redlock_free(text);
        });
    return {};
  });  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the closure owns the handle
}

}  // namespace redlock::c

#endif  // REDLOCK_LIB_C_BOUNDARY_H
