// holders: who holds a lock that several may hold, as a node keeps them
// (docs/internals/storage.md). A pure function.

#ifndef REDLOCK_LIB_PROTOCOL_HOLDERS_H
#define REDLOCK_LIB_PROTOCOL_HOLDERS_H

#include <hiredis/hiredis.h>

#include <optional>
#include <vector>

#include "core/safety/messages.h"
#include "redlock/status.h"

namespace redlock::protocol {

// Of the reply to HGETALL. `node_time`: the time on the node, since 1970. Whoever stays longest
// comes first. `nullopt` if it is no lock.
[[nodiscard]] std::optional<std::vector<lock_holder>> read_holders(const redisReply& reply,
                                                                   core::milliseconds node_time);

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_HOLDERS_H
