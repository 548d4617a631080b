// claim_tracer: sees every input and output of a client's claims. The simulator checks the rules of
// docs/safety.md with it. A production client has none.

#ifndef REDLOCK_LIB_CLIENT_LOCKS_CLAIM_TRACER_H
#define REDLOCK_LIB_CLIENT_LOCKS_CLAIM_TRACER_H

#include <cstdint>
#include <string_view>

#include "core/claim.h"

namespace redlock::client {

// A call of the core::claim member of that name.
struct claim_input {
  enum class kind : std::uint8_t {
    acquire,
    queue,
    attempt_early,
    admit,
    adopt,
    take_back,
    detach,
    cancel,
    renew,
    keep_under,
    release,
    owner_saw_expiry,
    stop_signalled,
    on_reach,
    on_step,
    on_reconnected,
    on_call,
    on_prompt,
    on_reply,
    on_wake,
    forget_releases
  };
  kind what;
  // Its attempt, fence or node, if it takes one. For a reply: 1 if the claim discounts it (N9).
  std::uint64_t number = 0;
  const core::reply* reply = nullptr;
};

class claim_tracer {
 public:
  virtual void on_open(const core::claim& c, std::string_view key, std::string_view owner,
                       std::string_view token) noexcept = 0;
  // Called after the input, before its outputs take effect.
  virtual void on_input(const core::claim& c, const claim_input& input, const core::outbox& out,
                        core::time_point now) noexcept = 0;
  virtual void on_write(const core::claim& c, const core::command& command,
                        core::time_point now) noexcept = 0;
  virtual void on_close(const core::claim& c) noexcept = 0;

 protected:
  ~claim_tracer() = default;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_LOCKS_CLAIM_TRACER_H
