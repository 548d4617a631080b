// operation_tracer: sees every input and output of a client's operations. The simulator uses it to
// check the rules of docs/internals/safety.md. A production client has no tracer.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_OPERATION_TRACER_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_OPERATION_TRACER_H

#include <cstdint>
#include <string_view>

#include "core/lock_operation.h"

namespace redlock::client {

// Describes one input. Each kind is named after the function of lock_operation or lock_session that
// takes it.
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
  // The input's numeric argument, if it has one: an attempt, a fence, a node, a TTL in
  // milliseconds, or a timer's `read_until`.
  std::uint64_t number = 0;
  const core::reply* reply = nullptr;  // For on_reply: the reply.
  bool is_discounted = false;  // For on_reply: true if its yes does not count as a vote (N9).
};

class operation_tracer {
 public:
  virtual void on_open(const core::lock_operation& op, std::string_view key, std::string_view owner,
                       std::string_view token) noexcept = 0;
  // Called after the operation has handled the input, but before its outputs are carried out.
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
