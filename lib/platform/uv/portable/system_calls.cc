#include "platform/uv/system_calls.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <string_view>
#include <system_error>

#include "platform/uv/uv_handle.h"
#include "redlock/detail/descriptor_latch.h"
#include "redlock/detail/wake_up.h"
#include "util/check.h"

namespace redlock::platform::uv {

void check_random_source() {
  char byte = 0;
  throw_if_failed(uv_random(nullptr, nullptr, &byte, 1, 0, nullptr), "uv_random");
}

void read_random(std::span<std::byte> into) noexcept {
  util::check(uv_random(nullptr, nullptr, into.data(), into.size(), 0, nullptr) == 0);
}

// libuv needs at most a backend, two pipes for signals and one for waking the loop.
void check_free_descriptors() {
  std::array<int, 7> probes{};
  int error = 0;
  for (int& fd : probes) {
    fd = open_socket(AF_UNIX);
    if (fd < 0) error = errno;
  }
  for (const int fd : probes) {
    if (fd >= 0) ::close(fd);
  }
  if (error != 0) throw std::system_error(error, std::system_category(), "socket");
}

// A program that another thread starts between these calls inherits the socket.
int open_socket(int family) noexcept {
  const int fd = ::socket(family, SOCK_STREAM, 0);
  if (fd < 0) return fd;
  if (::fcntl(fd, F_SETFD, FD_CLOEXEC) == 0 && ::fcntl(fd, F_SETFL, O_NONBLOCK) == 0) return fd;
  const int error = errno;
  ::close(fd);
  errno = error;
  return -1;
}

int open_placeholder(int standard) noexcept {
  const int unusual_use = standard == STDIN_FILENO ? O_WRONLY : O_RDONLY;
  const int placeholder = ::open("/dev/null", unusual_use | O_CLOEXEC);
  return placeholder >= 0 ? placeholder : ::open("/", O_RDONLY | O_CLOEXEC);  // without /dev
}

// An anonymous pipe has a path only through a descriptor. On macOS that path stays in /dev/fd, and
// on Linux it leads nowhere.
bool is_named_pipe(const std::string& path) noexcept {
  std::array<char, PATH_MAX> real{};
  return ::realpath(path.c_str(), real.data()) != nullptr &&
         !std::string_view(real.data()).starts_with("/dev/fd/");
}

// APFS does not reuse inode numbers.
int pin_named_pipe(const std::string& /*path*/) { return -1; }

bool wipe_on_fork(void* /*pages*/, std::size_t /*bytes*/) noexcept { return false; }

}  // namespace redlock::platform::uv

namespace redlock::detail {

descriptor_latch::~descriptor_latch() {
  if (written_ >= 0) ::close(written_);
}

int descriptor_latch::open() noexcept {
  std::array<uv_os_sock_t, 2> ends{};
  const int status = uv_socketpair(SOCK_STREAM, 0, ends.data(), UV_NONBLOCK_PIPE, UV_NONBLOCK_PIPE);
  if (status != 0) {
    errno = -status;
    return -1;
  }
  written_ = ends[1];
  return ends[0];
}

// The end of a stream stays readable. Unlike close(), this works while a forked child has a copy.
void descriptor_latch::set() const noexcept { ::shutdown(written_, SHUT_WR); }

void wake_up::wait(std::unique_lock<std::mutex>& lock) noexcept {
  is_awaited_ = 1;
  notified_.wait(lock);
}

void wake_up::notify_and_unlock(std::unique_lock<std::mutex>& lock) noexcept {
  if (is_awaited_ != 0) notified_.notify_one();
  lock.unlock();
}

}  // namespace redlock::detail
