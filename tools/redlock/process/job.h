// job: CMD and the processes that end with it, as the supervisor sees them.

#ifndef REDLOCK_TOOLS_JOB_H
#define REDLOCK_TOOLS_JOB_H

#include <sys/types.h>

#include <chrono>
#include <optional>
#include <vector>

#include "process/signals.h"

namespace redlock::tool {

// Statuses as from waitpid(). musl lacks W_EXITCODE.
constexpr int status_of_exit(int code) { return code << 8; }
constexpr int status_of_signal(int signal) { return signal; }

struct job_state {
  std::optional<int> status;      // set once the job is over: CMD's, as from waitpid()
  std::optional<int> stopped_by;  // the signal that stopped CMD since the last update
  bool left_children = false;     // CMD has just exited, and the job goes on without it
  std::vector<int> signals = {};  // those that the job got since the last update, but not from us
  pid_t lent_to = 0;              // CMD's group, if it has just taken the terminal at its start
  std::vector<received_signal> overheard = {};            // new reports of the terminal_listener
  std::optional<std::chrono::nanoseconds> update_within;  // empty: no timer is running
  // A process that we were not permitted to send a terminating signal since the last update; 0 if
  // /proc does not show it.
  std::optional<pid_t> refused_by = {};
};

// Main thread only.
class job {
 public:
  job() = default;
  job(const job&) = delete;
  job& operator=(const job&) = delete;
  virtual ~job() = default;

  // CMD's process group.
  [[nodiscard]] virtual pid_t group() const = 0;

  // Readable when update() has work to do; -1 if SIGCHLD is enough.
  [[nodiscard]] virtual int fd() const { return -1; }

  // Passes a signal on. A suspending one goes to CMD alone, since nobody would continue its
  // children.
  virtual void forward(received_signal signal) = 0;

  // Sends SIGCONT to CMD's process group.
  virtual void resume() = 0;

  // Sends `signal` to the whole job, and SIGKILL after the job's grace period.
  virtual void end(int signal) = 0;

  // Reaps children and runs timers. Never waits for the job.
  [[nodiscard]] virtual job_state update() = 0;

  // Returns the rest of job_state::overheard. REQUIRES: the job is over.
  [[nodiscard]] virtual std::vector<received_signal> stop_listening() { return {}; }
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_JOB_H
