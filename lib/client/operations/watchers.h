// watchers: sessions that are to be told when something changes. Thousands are told in slices, one
// in each iteration of the loop, so that other work does not wait for all of them.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_WATCHERS_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_WATCHERS_H

#include <cstddef>
#include <vector>

#include "core/safety/messages.h"

namespace redlock::client {

class lock_session;

class watchers {
 public:
  // The place of a session, which is in one list at most.
  struct position {
    watchers* list = nullptr;
    std::size_t index = 0;
  };

  explicit watchers(std::size_t slice) noexcept : slice_(slice) {}

  // Moves a session from the list where it stands to this one.
  void enter(lock_session& t);
  static void leave(lock_session& t) noexcept;

  // All sessions that are here now are to be told again.
  void mark_all() noexcept { untold_ = all_.size(); }
  // Tells a slice of them.
  void tell_some(core::time_point now) noexcept;
  [[nodiscard]] bool has_untold() const noexcept { return untold_ > 0; }

 private:
  const std::size_t slice_;
  std::vector<lock_session*> all_;
  std::size_t untold_ = 0;  // how many, from the front
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_WATCHERS_H
