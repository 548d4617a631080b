// fork_guard: tells whether this process is a forked child of the one that made the guard. A child
// must not hold or release its parent's locks (H3).

#ifndef REDLOCK_LIB_API_RUNTIME_FORK_GUARD_H
#define REDLOCK_LIB_API_RUNTIME_FORK_GUARD_H

#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <system_error>

#include "platform/uv/system_calls.h"

namespace redlock::detail {

// A page that the kernel zeroes in a child detects every kind of fork without a system call. Where
// it cannot (macOS, gVisor, Linux before 4.14), the process id is compared instead. A fork handler
// covers what those two miss: an emulator that ignores the request, and a descendant with the same
// process id.
//
// Thread safety: any thread.
class fork_guard {
 public:
  // Throws std::system_error if the system gives no memory.
  fork_guard()
      : page_(::mmap(nullptr, page_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1,
                     0)) {
    if (page_ == MAP_FAILED) throw std::system_error(errno, std::system_category(), "mmap");
    is_wiped_on_fork_ = platform::uv::wipe_on_fork(page_, page_bytes);
    *static_cast<char*>(page_) = 1;
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    ::pthread_once(&once, [] { ::pthread_atfork(nullptr, nullptr, [] { ++fork_depth; }); });
  }
  fork_guard(const fork_guard&) = delete;
  fork_guard& operator=(const fork_guard&) = delete;
  ~fork_guard() { ::munmap(page_, page_bytes); }

  [[nodiscard]] bool in_child() const noexcept {
    if (fork_depth.load(std::memory_order_relaxed) != depth_) return true;
    return is_wiped_on_fork_ ? *static_cast<const volatile char*>(page_) == 0 : ::getpid() != pid_;
  }

 private:
  static constexpr std::size_t page_bytes = 4096;
  static inline std::atomic<std::uint32_t> fork_depth = 0;  // greater in a child than in its parent

  const std::uint32_t depth_ = fork_depth;
  const pid_t pid_ = ::getpid();
  void* page_;
  bool is_wiped_on_fork_ = false;
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_RUNTIME_FORK_GUARD_H
