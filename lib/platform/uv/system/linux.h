// Linux's part of system.h.

#ifndef REDLOCK_LIB_PLATFORM_UV_SYSTEM_LINUX_H
#define REDLOCK_LIB_PLATFORM_UV_SYSTEM_LINUX_H

#include <netinet/tcp.h>
#include <sys/auxv.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <bit>
#include <cstdlib>
#include <ctime>

namespace redlock::platform::uv::os {

// Never goes back, and counts a suspend (C1).
inline constexpr clockid_t lease_clock = CLOCK_BOOTTIME;

// The TCP option for the idle time before the first keep-alive, in seconds.
inline constexpr int keep_alive_idle = TCP_KEEPIDLE;

// send() with these flags raises no SIGPIPE, once suppress_sigpipe() has returned true for the
// socket. On false, errno has the cause.
inline constexpr int send_flags = MSG_NOSIGNAL;
inline bool suppress_sigpipe(int /*socket*/) noexcept { return true; }

// Like getenv(), but returns null in a program that has gained privileges, such as by set-user-ID.
inline const char* trusted_variable(const char* name) noexcept { return ::secure_getenv(name); }

// When the file's content or attributes last changed.
inline timespec change_time(const struct stat& status) noexcept { return status.st_ctim; }

// An address in the main program, as opposed to a shared object.
inline const void* program_address() noexcept {
  return std::bit_cast<const void*>(::getauxval(AT_PHDR));
}

}  // namespace redlock::platform::uv::os

#endif  // REDLOCK_LIB_PLATFORM_UV_SYSTEM_LINUX_H
