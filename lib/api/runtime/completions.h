// The library's calls on completions. Every such call goes through this file.
//
// A completion is constructed in the user's code, which may be compiled with -fno-rtti. Its vtable
// then has no type information, so UBSan's vptr check would report a valid object as invalid.

#ifndef REDLOCK_LIB_API_RUNTIME_COMPLETIONS_H
#define REDLOCK_LIB_API_RUNTIME_COMPLETIONS_H

#include <stop_token>
#include <utility>

#include "redlock/detail/completion.h"

namespace redlock::detail {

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

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_RUNTIME_COMPLETIONS_H
