// The user code that outlasts a manager's loop, or has no manager.

#ifndef REDLOCK_LIB_API_RUNTIME_SHUTDOWN_H
#define REDLOCK_LIB_API_RUNTIME_SHUTDOWN_H

#include "platform/job.h"

namespace redlock::detail {

// A callback that a shutdown runs may start a call, whose callback is the next *step*. The shutdown
// follows each such chain for this many steps, so that one that always retries cannot block it.
inline constexpr int shutdown_steps_max = 100;

// Runs the callback of a call that has no manager: on the executor or among the late jobs that made
// the call, or else among those of the process. Throws std::system_error if there is no thread.
void post_without_manager(platform::job j);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_RUNTIME_SHUTDOWN_H
