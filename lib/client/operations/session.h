// session: acquires, renews and releases one lease for a lock_observer, on the loop thread.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_SESSION_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_SESSION_H

#include "core/safety/messages.h"
#include "redlock/failure.h"

namespace redlock::client {

class session {
 public:
  virtual void cancel(core::time_point now) noexcept = 0;   // ends the waiting; else does nothing
  virtual void renew(core::time_point now) noexcept = 0;    // REQUIRES: is_held()
  virtual void release(core::time_point now) noexcept = 0;  // REQUIRES: is_held() or is_lost()
  virtual void stop_signalled(core::time_point now) noexcept = 0;   // after on_lost(), on_closing()
  virtual void notice_detached(core::time_point now) noexcept = 0;  // ends it if the observer is

  // REQUIRES for both: is_held(); a plain or fenced lock on one resource, which alone overrides
  // them. lock_fsm.h describes them.
  virtual void renew_for(core::milliseconds /*ttl*/, core::time_point /*now*/) noexcept {
    core::check(false);
  }
  virtual void release_after(core::milliseconds /*ttl*/, core::time_point /*now*/) noexcept {
    core::check(false);
  }

  // What an acquire that is under way would fail with now.
  [[nodiscard]] virtual failure why_waiting() const = 0;

  [[nodiscard]] virtual bool is_held() const noexcept = 0;
  [[nodiscard]] virtual bool is_lost() const noexcept = 0;
  [[nodiscard]] virtual bool is_ended() const noexcept = 0;

 protected:
  ~session() = default;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_SESSION_H
