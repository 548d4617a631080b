// How `redlock run` treats the processes of a job.

#ifndef REDLOCK_TOOLS_JOB_OPTIONS_H
#define REDLOCK_TOOLS_JOB_OPTIONS_H

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "redlock/clock.h"

namespace redlock::tool {

// What becomes of the processes that remain after a normal exit of CMD.
enum class child_policy : std::uint8_t {
  wait_after_success,  // the job goes on if CMD has succeeded, and is ended otherwise
  wait_always,         // the job goes on
  leave,               // the job is over, and they run on
};

// How long before the end of the lease SIGKILL is sent, so that it has taken effect by then.
inline constexpr clock::duration time_to_kill = std::chrono::milliseconds{100};

struct job_options {
  clock::duration stop_margin{};     // from SIGTERM to the end of the lease
  clock::duration kill_after{};      // from SIGTERM to SIGKILL
  bool signal_command_only = false;  // forward signals to CMD instead of its process group
  child_policy children = child_policy::wait_after_success;

  // The last moment for SIGKILL. It leaves SIGTERM at least half of a short margin.
  [[nodiscard]] clock::time_point kill_limit(clock::time_point lease_end) const {
    return lease_end - std::min(time_to_kill, stop_margin / 2);
  }
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_JOB_OPTIONS_H
