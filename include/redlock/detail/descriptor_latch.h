// descriptor_latch: a descriptor that becomes readable once, for an event loop to wait on.

#ifndef REDLOCK_DETAIL_DESCRIPTOR_LATCH_H
#define REDLOCK_DETAIL_DESCRIPTOR_LATCH_H

#include "redlock/detail/export.h"

namespace redlock::detail {

// Thread safety: set() from any thread.
class REDLOCK_API descriptor_latch {
 public:
  descriptor_latch() noexcept = default;
  descriptor_latch(const descriptor_latch&) = delete;
  descriptor_latch& operator=(const descriptor_latch&) = delete;
  ~descriptor_latch();

  // Returns the descriptor, which the caller must close, or -1 with errno set. REQUIRES: no earlier
  // call has succeeded.
  [[nodiscard]] int open() noexcept;

  // Makes the descriptor readable. It stays so even if it is read. REQUIRES: it is open.
  void set() const noexcept;

 private:
  int written_ = -1;  // The descriptor that set() uses.
};

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_DESCRIPTOR_LATCH_H
