// The calls that have two implementations. linux/ uses that kernel's own calls, and portable/ only
// POSIX and libuv. A build takes one of the two directories, so Linux can test the code of macOS.
//
// Thread safety: any thread.

#ifndef REDLOCK_LIB_PLATFORM_UV_SYSTEM_CALLS_H
#define REDLOCK_LIB_PLATFORM_UV_SYSTEM_CALLS_H

#include <cstddef>
#include <span>
#include <string>

namespace redlock::platform::uv {

// Throws std::system_error if the system gives no random bytes.
void check_random_source();
// REQUIRES: check_random_source() has passed, and `into` has at most 256 bytes.
void read_random(std::span<std::byte> into) noexcept;

// Throws std::system_error if the process lacks the descriptors that a loop of its own needs. The
// first uv_loop_init() of a process aborts if it gets no pipe, and a later one may leak a
// descriptor when it fails.
void check_free_descriptors();

// Returns a non-blocking stream socket that exec() closes, or -1 with errno set.
[[nodiscard]] int open_socket(int family) noexcept;

// Returns a descriptor that exec() closes, and on which the usual use of the standard descriptor
// `standard` fails with EBADF. Returns -1 if there is none.
[[nodiscard]] int open_placeholder(int standard) noexcept;

// True if the pipe at `path` has a name in a file system, so that new writers can open it.
[[nodiscard]] bool is_named_pipe(const std::string& path) noexcept;
// Returns a descriptor that keeps a named pipe's inode number from being reused, and is neither its
// reader nor its writer. Returns -1 if the system has none. Throws std::system_error.
[[nodiscard]] int pin_named_pipe(const std::string& path);

// Has the kernel zero these pages in every child process. Returns false if it cannot.
[[nodiscard]] bool wipe_on_fork(void* pages, std::size_t bytes) noexcept;

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_SYSTEM_CALLS_H
