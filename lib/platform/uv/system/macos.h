// The part of system.h for macOS. linux.h states the contracts, and the comments here name their
// sources in Apple's manual pages.

#ifndef REDLOCK_LIB_PLATFORM_UV_SYSTEM_MACOS_H
#define REDLOCK_LIB_PLATFORM_UV_SYSTEM_MACOS_H
#ifdef __APPLE__  // The linter reads every header on Linux.

#include <mach-o/dyld.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <ctime>

namespace redlock::platform::uv::os {

// clock_gettime(3): this clock counts while the system sleeps, unlike CLOCK_UPTIME_RAW, and ignores
// adjustments of the time, unlike CLOCK_MONOTONIC.
inline constexpr clockid_t lease_clock = CLOCK_MONOTONIC_RAW;

inline constexpr int keep_alive_idle = TCP_KEEPALIVE;  // tcp(4)

// setsockopt(2): with SO_NOSIGPIPE, a write to a closed connection fails with EPIPE.
inline constexpr int send_flags = 0;
inline bool suppress_sigpipe(int socket) noexcept {
  const int on = 1;
  return ::setsockopt(socket, SOL_SOCKET, SO_NOSIGPIPE, &on, sizeof on) == 0;
}

inline const char* trusted_variable(const char* name) noexcept {
  return ::issetugid() == 0 ? std::getenv(name) : nullptr;  // issetugid(2)
}

inline timespec change_time(const struct stat& status) noexcept { return status.st_ctimespec; }

inline const void* program_address() noexcept { return ::_dyld_get_image_header(0); }  // dyld(3)

}  // namespace redlock::platform::uv::os

#endif  // __APPLE__
#endif  // REDLOCK_LIB_PLATFORM_UV_SYSTEM_MACOS_H
