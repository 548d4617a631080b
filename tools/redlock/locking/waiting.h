// Waiting for a lock while heeding signals: what `run` and `acquire` have in common.

#ifndef REDLOCK_TOOLS_WAITING_H
#define REDLOCK_TOOLS_WAITING_H

#include <functional>
#include <span>
#include <string>
#include <variant>

#include "process/signals.h"
#include "redlock/lock_manager.h"
#include "redlock/options.h"

namespace redlock::tool {

// Whether other holders caused the failure, as opposed to the nodes or to keys that are no locks.
[[nodiscard]] bool is_for_a_holder(const failure& why);

// The message for a failed acquire of `resources`, or of one of their `permits`.
[[nodiscard]] std::string refusal_text(std::span<const std::string> resources,
                                       std::uint32_t permits, const failure& why);

// The same options; but an acquire that waits, and not for whoever holds the lock, says on standard
// error why: nodes that do not answer, a wrong password, a key that is no lock. Unless it
// `is_quiet`, it also names a holder that is an ancestor of this process.
[[nodiscard]] options telling_of_trouble(options o, std::uint32_t permits = 0,
                                         bool is_quiet = false);

// The signal that ended the waiting for the lock.
struct interrupted {
  int signal;
};

struct quorum_wait {
  std::chrono::nanoseconds limit{0};  // from the start, like lock_options::wait
  bool is_quiet = false;
};

// `acquire` asks for the lock, with the options that it is given. It is called again without a
// wait while there is no quorum.
[[nodiscard]] std::variant<interrupted, result<lease>> wait_for_lock(
    const std::function<operation<lease>(const lock_options&)>& acquire, lock_options o,
    quorum_wait patience, signal_queue& signals);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_WAITING_H
