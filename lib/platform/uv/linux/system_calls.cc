#include "platform/uv/system_calls.h"

#include <fcntl.h>
#include <linux/futex.h>
#include <linux/magic.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <system_error>
#include <utility>

#include "redlock/detail/descriptor_latch.h"
#include "redlock/detail/wake_up.h"
#include "util/check.h"

namespace redlock::platform::uv {

// getrandom() fails if the kernel lacks it or a sandbox forbids it, and can be interrupted while
// the system boots.
void check_random_source() {
  char byte = 0;
  while (::getrandom(&byte, 1, 0) < 0) {
    if (errno != EINTR) throw std::system_error(errno, std::system_category(), "getrandom");
  }
}

// After one success, a read of up to 256 bytes cannot fail or be short.
void read_random(std::span<std::byte> into) noexcept {
  util::check(::getrandom(into.data(), into.size(), 0) == std::ssize(into));
}

void check_free_descriptors() {
  std::array<int, 7> probes{};
  int error = 0;
  for (int& fd : probes) {
    fd = ::eventfd(0, EFD_CLOEXEC);
    if (fd < 0) error = errno;
  }
  for (const int fd : probes) {
    if (fd >= 0) ::close(fd);
  }
  if (error != 0) throw std::system_error(error, std::system_category(), "eventfd");
}

int open_socket(int family) noexcept {
  return ::socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

int open_placeholder(int /*standard*/) noexcept {
  const int placeholder = ::open("/dev/null", O_PATH | O_CLOEXEC);
  return placeholder >= 0 ? placeholder : ::open("/", O_PATH | O_CLOEXEC);  // a chroot without /dev
}

bool is_named_pipe(const std::string& path) noexcept {
  struct statfs system {};
  return ::statfs(path.c_str(), &system) == 0 && system.f_type != PIPEFS_MAGIC;
}

int pin_named_pipe(const std::string& path) {
  for (;;) {
    const int pin = ::open(path.c_str(), O_PATH | O_CLOEXEC);
    if (pin >= 0) return pin;
    if (errno != EINTR) throw std::system_error(errno, std::generic_category());
  }
}

bool wipe_on_fork(void* pages, std::size_t bytes) noexcept {
  return ::madvise(pages, bytes, MADV_WIPEONFORK) == 0;
}

}  // namespace redlock::platform::uv

namespace redlock::detail {

// An eventfd is both ends at once, so the caller closes the only descriptor.
descriptor_latch::~descriptor_latch() {}  // NOLINT(modernize-use-equals-default): see portable/

int descriptor_latch::open() noexcept {
  return written_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE);
}

// A semaphore with the highest count stays readable even if the caller reads it.
void descriptor_latch::set() const noexcept { ::eventfd_write(written_, UINT64_MAX - 1); }

void wake_up::wait(std::unique_lock<std::mutex>& lock) noexcept {
  is_awaited_ = 1;
  lock.unlock();
  ::syscall(SYS_futex, &is_awaited_, FUTEX_WAIT_PRIVATE, 1, nullptr);
  lock.lock();
}

// A thread that is woken before the unlock only blocks again. After the unlock, the object may be
// gone: the kernel does not read the address, and any new user of it tolerates a spurious wake.
void wake_up::notify_and_unlock(std::unique_lock<std::mutex>& lock) noexcept {
  const auto address = reinterpret_cast<std::uintptr_t>(&is_awaited_);
  const bool was_awaited = std::exchange(is_awaited_, 0) != 0;
  lock.unlock();
  if (was_awaited) ::syscall(SYS_futex, address, FUTEX_WAKE_PRIVATE, 1);
}

}  // namespace redlock::detail
