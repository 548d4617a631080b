// shared_memory: a T that several processes have in common.

#ifndef REDLOCK_SUPPORT_SHARED_MEMORY_H
#define REDLOCK_SUPPORT_SHARED_MEMORY_H

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <filesystem>
#include <type_traits>

#include "sockets.h"

namespace redlock::live {

// All of the T is zero at first; no constructor and no destructor is called. What is never touched
// costs no memory. Thread and process safety: that of T, so its members are atomics.
template <class T>
class shared_memory {
 public:
  // Of this process, and of those that it forks. Throws std::system_error.
  shared_memory() : shared_memory(descriptor(), MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE) {}
  // Of all processes that name the same file, which is made if it is not there. Throws the same.
  explicit shared_memory(const std::filesystem::path& file)
      : shared_memory(sized(file), MAP_SHARED) {}
  shared_memory(const shared_memory&) = delete;
  shared_memory& operator=(const shared_memory&) = delete;
  ~shared_memory() { ::munmap(memory_, sizeof(T)); }

  [[nodiscard]] T& operator*() const noexcept { return *static_cast<T*>(memory_); }
  [[nodiscard]] T* operator->() const noexcept { return &**this; }

 private:
  static_assert(std::is_trivially_destructible_v<T>);

  shared_memory(const descriptor& from, int flags)
      : memory_(::mmap(nullptr, sizeof(T), PROT_READ | PROT_WRITE, flags, from.get(), 0)) {
    if (memory_ == MAP_FAILED) checked(-1, "mmap");
  }
  static descriptor sized(const std::filesystem::path& file) {
    descriptor fd(checked(::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600), "open"));
    checked(::ftruncate(fd.get(), sizeof(T)), "ftruncate");
    return fd;
  }

  void* memory_;
};

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_SHARED_MEMORY_H
