// The interface between a lease in lib/api and the client. A `session` acquires, renews and
// releases one lease, and reports to a `lock_observer`. Both are called only on the loop thread.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_SESSION_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_SESSION_H

#include <algorithm>
#include <functional>
#include <string_view>

#include "core/safety/lease_config.h"
#include "core/safety/messages.h"
#include "core/waiting/lateness.h"
#include "redlock/failure.h"

namespace redlock::client {

// The error text for a lease that has expired before a renewal was confirmed. No node has reported
// the key as missing.
inline constexpr const char* ran_out = "its time ran out";

// How far renewals are certain to extend the validity of the grant before max_hold stops them (N7).
[[nodiscard]] inline core::nanoseconds room_to_renew(const core::lease_config& c) noexcept {
  const auto limit = std::chrono::ceil<core::milliseconds>(c.max_hold);
  const auto last_ttl = c.renew_every.count() == 0 ? std::min(limit, c.max_ttl) : c.ttl;
  return c.max_hold - c.ttl + c.drift(c.ttl) - c.drift(last_ttl) - core::milliseconds{1};
}

// The result of a successful acquire or adoption.
struct grant {
  core::operation_id id{};  // The token's base.
  core::attempt_id attempt = 0;
  std::uint64_t fence = 0;
  core::time_point valid_until{};
  // The lock_observer::label() of the acquire that made the token.
  std::string_view label = {};
  // Only for an owner, whose leases all follow the first one's max_hold: a validity that reaches
  // this time has been capped.
  core::time_point capped_from{};
};

struct release_outcome {
  bool is_confirmed = true;  // A quorum has replied.
  bool was_lost = false;     // Too few nodes still had the key (R7).

  [[nodiscard]] bool has_failed() const noexcept { return was_lost || !is_confirmed; }
};

// lock_observer: receives the events of a session. Its functions must return at once, and may call
// the session only from a posted job.
class lock_observer {
 public:
  virtual ~lock_observer() = default;

  // The text that replaces the client's name in the token and the queue entry; empty for none. A
  // lock_session asks for it with each command, so its observer must always return the same text.
  [[nodiscard]] virtual std::string_view label() const noexcept { return {}; }

  // The limit of the acquire. The observer's own timer calls session::give_up() at its end.
  [[nodiscard]] virtual core::time_limit limit() const noexcept { return {}; }
  // For a resource of a set: how far the set is, and its last refusal or failed renewal.
  [[nodiscard]] virtual core::set_progress progress() const noexcept { return {}; }
  // REQUIRES: progress().has_setback.
  [[nodiscard]] virtual failure setback() const { return errc::too_slow; }

  // Exactly one of these three ends an acquire or adoption.
  virtual void on_acquired(const grant& g) noexcept = 0;
  virtual void on_gave_up(failure why) noexcept = 0;
  // The limit has come, or leaves no time for an attempt.
  virtual void on_out_of_time(failure why) noexcept { on_gave_up(std::move(why)); }
  // The acquire has to wait for the lock or for the nodes. This may be called many times.
  virtual void on_waiting() noexcept {}
  // The nodes deny the client's login or commands, but the acquire keeps waiting. This is called
  // only for a candidate in an election (D8).
  virtual void on_denied(const failure& /*why*/) noexcept {}

  // True if the user's lease object still counts as held. Once this is false, no renewal is
  // written, since it would keep the lock for a holder that has stopped (N1, R5).
  [[nodiscard]] virtual bool is_held() const noexcept = 0;

  // True once the lease has ended and its stop has been requested, or if the user never got the
  // lease. No key is released before that (N5, R4). It never becomes false again.
  [[nodiscard]] virtual bool has_stopped() const noexcept { return true; }

  // True if the user has detached the lease, so that its keys must not be released (R5).
  [[nodiscard]] virtual bool is_detached() const noexcept { return false; }

  // Says whether a renewal covers the whole lease. `in_part` applies only to a set: the latest
  // renewal of at least one of its resources has failed or is still pending.
  enum class renewed : std::uint8_t { in_part, as_a_whole };
  // Returns false if the holder has already seen the lease expire. The lease is then lost, since an
  // expiry is final (N4).
  [[nodiscard]] virtual bool on_renewed(core::time_point valid_until, renewed how) noexcept = 0;
  virtual void on_renew_failed(failure why) noexcept = 0;
  virtual void on_nodes_held(std::size_t count) noexcept = 0;

  // The observer must fire the stop signal. The lease is still held.
  virtual void on_expiring() noexcept = 0;
  // The validity has passed, but on_lost() has to wait for other work.
  virtual void on_overdue() noexcept {}

  // The observer must end the lease. Unless it has_stopped() then, it must see to the stop signal,
  // and afterwards call session::stop_signalled() or release the lease.
  virtual void on_lost(failure why) noexcept = 0;

  // A requested release has ended. Calling `votes` builds a failure that lists each node's answer.
  virtual void on_released(release_outcome how, const std::function<failure()>& votes) noexcept = 0;

  // The manager is closing while the lease is held. The observer must act as for on_lost(). Returns
  // false if the holder's own release is on its way, which may be a release_after(). A set calls
  // this once for each resource.
  [[nodiscard]] virtual bool on_closing() noexcept = 0;

  // True if no work relies on a lost lease any more, so that it need not keep its keys (R5). That
  // is so once the user has released or destroyed it, or if the user never got it.
  [[nodiscard]] virtual bool is_abandoned() const noexcept { return true; }

  // The session is being destroyed, and must not be called again.
  virtual void on_destroyed() noexcept = 0;
};

class session {
 public:
  // Ends the wait. Does nothing once the lock has been granted.
  virtual void cancel(core::time_point now) noexcept = 0;
  // Like cancel(), but reports the cause of the wait to on_out_of_time().
  virtual void give_up(core::time_point now) noexcept = 0;
  // REQUIRES: is_held().
  virtual void renew(core::time_point now) noexcept = 0;
  // Also deletes the keys that a lost lease has kept. REQUIRES: is_held() or is_lost(), and the
  // observer has_stopped().
  virtual void release(core::time_point now) noexcept = 0;
  // Does nothing unless the observer has_stopped(). A closing manager then releases the lease.
  // Otherwise a lost lease keeps its keys until its validity has ended (R5).
  virtual void stop_signalled(core::time_point now) noexcept = 0;
  // Ends the session without a release if its observer is_detached().
  virtual void notice_detached(core::time_point now) noexcept = 0;

  // Renews the lease with another TTL. Only plain and fenced locks on one resource support this.
  // REQUIRES: is_held().
  virtual void renew_for(core::milliseconds /*ttl*/, core::time_point /*now*/) noexcept {
    core::check(false);
  }
  // Ends the lease, but extends its keys to `ttl` instead of deleting them. Only plain and fenced
  // locks on one resource support this. REQUIRES: is_held(), and the observer has_stopped().
  virtual void release_after(core::milliseconds /*ttl*/, core::time_point /*now*/) noexcept {
    core::check(false);
  }

  // Returns the failure that a waiting acquire would report if it gave up now.
  [[nodiscard]] virtual failure why_waiting() const = 0;

  [[nodiscard]] virtual bool is_held() const noexcept = 0;
  [[nodiscard]] virtual bool is_lost() const noexcept = 0;
  [[nodiscard]] virtual bool is_ended() const noexcept = 0;

 protected:
  ~session() = default;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_SESSION_H
