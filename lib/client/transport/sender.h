// sender: the interface through which a command_pipeline calls back the owner of a command.

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_SENDER_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_SENDER_H

#include "core/safety/messages.h"
#include "protocol/replies.h"
#include "protocol/wire.h"

namespace redlock::client {

// All functions are called on the loop thread. on_result() is called exactly once for each command,
// but never from within the call that queued it. The sender must live until then.
class sender {
 public:
  // Returns false to withdraw a command, which is then never sent. This is asked right before each
  // write, including a resend after the node has rejected the command.
  [[nodiscard]] virtual bool wants(const core::command& c, core::time_point now) noexcept = 0;

  // Called right before each write of a command. From then on, the node may have run the
  // command (R1). Returns the script's arguments, or the complete commands of an inspection. The
  // result must stay valid until the next call of on_write() on any sender.
  [[nodiscard]] virtual const protocol::call_words& on_write(const core::command& c,
                                                             core::time_point now) noexcept = 0;

  // Returns the time by which this sender's renewal is needed. Renewals are written in the order of
  // this time, so that the most urgent lease goes first (A2).
  [[nodiscard]] virtual core::time_point renewal_due() const noexcept { return {}; }

  // Returns the lock key that this sender's commands change; empty if they only read.
  [[nodiscard]] virtual std::string_view changed_key() const noexcept { return {}; }

  // Delivers the command's result: the node's reply, answer::unreachable or answer::unsent.
  virtual void on_result(const core::command& c, const protocol::node_reply& r,
                         core::time_point now) noexcept = 0;

 protected:
  ~sender() = default;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_SENDER_H
