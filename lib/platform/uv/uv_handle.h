// Owns libuv handles, which must live until the loop has closed them, and reports libuv's errors.

#ifndef REDLOCK_LIB_PLATFORM_UV_UV_HANDLE_H
#define REDLOCK_LIB_PLATFORM_UV_UV_HANDLE_H

#include <uv.h>

#include <memory>
#include <system_error>

namespace redlock::platform::uv {

// Closes the handle, and frees it when the loop is done with it. Callbacks that still come find
// null in `data`.
template <class Handle>
struct uv_closer {
  void operator()(Handle* handle) const noexcept {
    handle->data = nullptr;
    uv_close(reinterpret_cast<uv_handle_t*>(handle),
             [](uv_handle_t* closed) { delete reinterpret_cast<Handle*>(closed); });
  }
};

template <class Handle>
using uv_handle = std::unique_ptr<Handle, uv_closer<Handle>>;

inline void throw_if_failed(int uv_status, const char* call) {
  if (uv_status != 0) throw std::system_error(-uv_status, std::system_category(), call);
}

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_UV_HANDLE_H
