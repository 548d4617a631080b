// The watchdog: the process between redlock and CMD. It starts CMD, adopts the job's orphans,
// passes signals on, and ends the job when redlock says so, dies, or stops extending the deadline.

#ifndef REDLOCK_TOOLS_WATCHDOG_H
#define REDLOCK_TOOLS_WATCHDOG_H

#include "process/job_options.h"
#include "process/program.h"
#include "process/signals.h"
#include "process/terminal_listener.h"
#include "process/watchdog_channel.h"

namespace redlock::tool {

// The watchdog's main function. REQUIRES: a fresh fork of `parent`, which had only one thread.
[[noreturn]] void watchdog_main(pid_t parent, program what, job_options options,
                                watchdog_channel channel, terminal_listener& listener,
                                signal_queue& signals) noexcept;

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_WATCHDOG_H
