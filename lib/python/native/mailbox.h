// mailbox: passes items from the library's threads to Python, without the GIL.

#ifndef REDLOCK_LIB_PYTHON_NATIVE_MAILBOX_H
#define REDLOCK_LIB_PYTHON_NATIVE_MAILBOX_H

#include <poll.h>
#include <sys/eventfd.h>

#include <mutex>
#include <system_error>
#include <vector>

#include "python/native/process.h"

namespace redlock::python {

// Its descriptor is readable while it has items. Thread safety: any thread.
template <class Item>
class mailbox : public process_local, public std::enable_shared_from_this<mailbox<Item>> {
 public:
  mailbox() {
    if (descriptor_ < 0) throw std::system_error(errno, std::system_category(), "eventfd");
  }
  ~mailbox() { ::close(descriptor_); }

  [[nodiscard]] int descriptor() const noexcept { return descriptor_; }

  // Returns false, and drops the item, if `limit` items are waiting.
  bool put(Item one, std::size_t limit = SIZE_MAX) {
    std::unique_lock lock(mutex_);
    if (items_.size() >= limit) return false;
    items_.push_back(std::move(one));
    const bool is_first = items_.size() == 1;
    lock.unlock();
    if (is_first) wake();
    return true;
  }

  void wake() const noexcept { ::eventfd_write(descriptor_, 1); }

  // Blocks until there is an item, a wake() or a signal. A negative time has no limit.
  void wait(int milliseconds) const noexcept {
    pollfd readable{.fd = descriptor_, .events = POLLIN, .revents = 0};
    ::poll(&readable, 1, milliseconds);
  }

  std::vector<Item> take() {
    if (is_inherited()) return {};  // a read would take the parent's wake-up
    eventfd_t ignored = 0;
    ::eventfd_read(descriptor_, &ignored);
    const std::lock_guard lock(mutex_);
    return std::exchange(items_, {});
  }

 private:
  const int descriptor_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  std::mutex mutex_;
  std::vector<Item> items_;
};

}  // namespace redlock::python

#endif  // REDLOCK_LIB_PYTHON_NATIVE_MAILBOX_H
