// A request to one server, and the two parties that can write it and get its reply.

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_SENDER_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_SENDER_H

#include "core/safety/messages.h"
#include "protocol/replies.h"
#include "protocol/wire.h"

namespace redlock::client {

// Called on the loop thread only. on_result() is called exactly once for each command, never
// inside the call that sent it. The sender must live until then.
class sender {
 public:
  // Asked right before a command is written, and again before it is written a second time because
  // the node did not know the script. A command that is no longer wanted is never sent.
  [[nodiscard]] virtual bool wants(const core::command& c, core::time_point now) noexcept = 0;

  // Called right before each write of a command: from then on the node may have executed it (R1).
  // Returns the words after the script's name, or all words of an inspection; valid
  // until any sender's next on_write().
  [[nodiscard]] virtual const protocol::call_words& on_write(const core::command& c,
                                                             core::time_point now) noexcept = 0;

  // The renewals of all senders are written in the order of these times (A2).
  [[nodiscard]] virtual core::time_point renewal_due() const noexcept { return {}; }

  // The lock that its commands change; empty if they only read.
  [[nodiscard]] virtual std::string_view changed_key() const noexcept { return {}; }

  // The result of the command: the node's reply, `unreachable` or `unsent` (types.h).
  virtual void on_result(const core::command& c, const protocol::node_reply& r,
                         core::time_point now) noexcept = 0;

 protected:
  ~sender() = default;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_SENDER_H
