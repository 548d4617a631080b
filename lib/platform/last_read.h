// last_read: the last usable content of a password or TLS file. It stands in once the file cannot
// be opened, as after chdir() or setuid().

#ifndef REDLOCK_LIB_PLATFORM_LAST_READ_H
#define REDLOCK_LIB_PLATFORM_LAST_READ_H

#include <memory>
#include <mutex>

namespace redlock::platform {

// Thread safety: any thread. If two lookups overlap with a change of the file, either content may
// remain.
template <class Content>
class last_read {
 public:
  // Null if the file has never been usable.
  [[nodiscard]] std::shared_ptr<const Content> get() const {
    const std::lock_guard lock(mutex_);
    return content_;
  }

  void set(std::shared_ptr<const Content> content) {
    const std::lock_guard lock(mutex_);
    content_.swap(content);  // The old content is destroyed after the unlock.
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const Content> content_;
};

}  // namespace redlock::platform

#endif  // REDLOCK_LIB_PLATFORM_LAST_READ_H
