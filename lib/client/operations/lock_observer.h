// lock_observer: receives the news of a session, on the loop thread. Its functions must return at
// once, and may call a session only through a posted job.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_LOCK_OBSERVER_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_LOCK_OBSERVER_H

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

class lock_observer {
 public:
  virtual ~lock_observer() = default;

  // Exactly one of these two ends the acquire, or the adoption.
  virtual void on_acquired(const grant& g) noexcept = 0;
  virtual void on_gave_up(failure why) noexcept = 0;
  // The acquire has to wait for the lock, or for the nodes. May be called many times.
  virtual void on_waiting() noexcept {}
  // A campaign waits although the nodes refuse it (D8).
  virtual void on_refused(const failure& /*why*/) noexcept {}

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
  [[nodiscard]] virtual bool has_let_go() const noexcept { return true; }

  // The session is gone after this.
  virtual void on_retired() noexcept = 0;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_LOCK_OBSERVER_H
