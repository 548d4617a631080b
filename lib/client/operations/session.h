// session: acquires, renews and releases one lease for a lock_observer, on the loop thread.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_SESSION_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_SESSION_H

#include <functional>
#include <string_view>

#include "core/safety/messages.h"
#include "redlock/failure.h"

namespace redlock::client {

// Why a lease is lost that no node disowns.
inline constexpr const char* ran_out = "its time ran out before a renewal was confirmed";

struct grant {
  core::operation_id id{};  // with the attempt, the token
  core::attempt_id attempt = 0;
  std::uint64_t fence = 0;
  core::time_point valid_until{};
  std::string_view label = {};  // in the token, if it is not the client's name
};

// lock_observer: receives the news of a session, on the loop thread. Its functions must return at
// once, and may call a session only through a posted job.
class lock_observer {
 public:
  virtual ~lock_observer() = default;

  // Exactly one of these two ends the acquire, or the adoption.
  virtual void on_acquired(const grant& g) noexcept = 0;
  virtual void on_gave_up(failure why) noexcept = 0;
  // The acquire has to wait for the lock, or for the nodes. May be called many times.
  virtual void on_waiting() noexcept {}
  // A campaign waits although the nodes refuse it (D8).
  virtual void on_denied(const failure& /*why*/) noexcept {}

  // Whether the handle considers itself held. If not, no renewal is written for it (N1, R5).
  [[nodiscard]] virtual bool is_held() const noexcept = 0;

  // Whether the handle was detached, so that nothing may be released (R5).
  [[nodiscard]] virtual bool is_detached() const noexcept { return false; }

  // `in_part`: another resource of the lease failed its last renewal, or still waits for one. False
  // if the observer has seen the validity end before: then the lease is lost (N4).
  enum class renewed : std::uint8_t { in_part, as_a_whole };
  [[nodiscard]] virtual bool on_renewed(core::time_point valid_until, renewed how) noexcept = 0;
  virtual void on_renew_failed(failure why) noexcept = 0;
  virtual void on_nodes_held(std::size_t count) noexcept = 0;

  // The observer must signal stop; the lease is still held.
  virtual void on_expiring() noexcept = 0;

  // The lease has ended. The observer must signal stop, and then call session::stop_signalled(). If
  // nobody listens for the signal, it returns true instead.
  [[nodiscard]] virtual bool on_lost(failure why) noexcept = 0;

  // The requested release has ended, confirmed by a quorum or not. `votes` returns what the nodes
  // said, if anybody wants to know.
  virtual void on_released(bool confirmed, const std::function<failure()>& votes) noexcept = 0;

  // The manager is closing and the lease is held. Otherwise as on_lost().
  [[nodiscard]] virtual bool on_closing() noexcept = 0;

  // Whether nobody relies on the lease any more that was lost.
  [[nodiscard]] virtual bool is_abandoned() const noexcept { return true; }

  // The session is gone after this.
  virtual void on_destroyed() noexcept = 0;
};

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
