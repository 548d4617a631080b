// operation_tracer: sees every input and output of a client's operations. The simulator checks the
// rules of docs/internals/safety.md with it. A production client has none.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_OPERATION_TRACER_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_OPERATION_TRACER_H

#include <cstdint>
#include <string_view>

#include "core/lock_operation.h"

namespace redlock::client {

// A call of the lock_operation member of that name.
struct operation_input {
  enum class kind : std::uint8_t {
    acquire,
    queue,
    attempt_early,
    reach_head,
    adopt,
    release_by_token,
    detach,
    cancel,
    renew,
    renew_for,
    set_config,
    release,
    release_after,
    holder_saw_expiry,
    stop_signalled,
    on_nodes_changed,
    on_clock_step,
    on_reconnected,
    on_wakeup,
    on_prompt,
    on_reply,
    on_timer,
    on_admitted,
    forget_releases
  };
  kind what;
  // Its attempt, fence or node, if it takes one. For a reply: 1 if the operation discounts it (N9).
  // For a timer: `read_until`. For renew_for and release_after: the TTL in milliseconds.
  std::uint64_t number = 0;
  const core::reply* reply = nullptr;
  bool is_discounted = false;
};

class operation_tracer {
 public:
  virtual void on_open(const core::lock_operation& op, std::string_view key, std::string_view owner,
                       std::string_view token) noexcept = 0;
  // Called after the input, before its outputs take effect.
  virtual void on_input(const core::lock_operation& op, const operation_input& input,
                        const core::outbox& out, core::time_point now) noexcept = 0;
  virtual void on_write(const core::lock_operation& op, const core::command& command,
                        core::time_point now) noexcept = 0;
  virtual void on_close(const core::lock_operation& op) noexcept = 0;

 protected:
  ~operation_tracer() = default;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_OPERATION_TRACER_H
