// Keeps the library's descriptors off the numbers of stdin, stdout and stderr.

#ifndef REDLOCK_LIB_PLATFORM_UV_STANDARD_DESCRIPTORS_H
#define REDLOCK_LIB_PLATFORM_UV_STANDARD_DESCRIPTORS_H

#include <fcntl.h>
#include <unistd.h>

#include "platform/uv/system_calls.h"

namespace redlock::platform::uv {

// Call this before opening a descriptor. If the process has closed 0, 1 or 2, the next descriptor
// gets that number: libuv aborts when it closes one, and the program's output could go to a server.
//
// Each closed number gets a permanent placeholder that behaves like a closed descriptor: input and
// output fail with EBADF, and exec() closes it. dup2() may replace it. Thread safety: any thread.
inline void reserve_standard_descriptors() noexcept {
  for (int standard = STDIN_FILENO; standard <= STDERR_FILENO; ++standard) {
    if (::fcntl(standard, F_GETFD) >= 0) continue;
    const int placeholder = open_placeholder(standard);
    if (placeholder > STDERR_FILENO) ::close(placeholder);  // another thread took the number
  }
}

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_STANDARD_DESCRIPTORS_H
