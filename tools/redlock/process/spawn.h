// spawn: one fork and exec, fit for a process with threads. Waiting for the child is its caller's.

#ifndef REDLOCK_TOOLS_SPAWN_H
#define REDLOCK_TOOLS_SPAWN_H

#include <sys/types.h>

#include <functional>
#include <string>

#include "process/program.h"

namespace redlock::tool {

// What the child is part of. `group` keeps the terminal within reach and the terminal's signals
// away; `session` has no terminal at all.
enum class belonging : bool { group, session };

struct spawn_options {
  belonging own = belonging::group;  // the child leads a new one of these
  int death_signal = 0;              // the child gets it when we die, however we die
  std::string output = {};           // a file for its output, with no input; empty: ours
  // Runs in the child, in its new group and with our signal mask. Only for a caller with one
  // thread.
  std::function<void()> before_exec = {};
};

// Starts the program with no signal blocked, and all at their defaults unless stays_ignored().
// Returns once the program runs. Throws failed if it cannot be run: not_executable, not_found,
// system.
//
// The kernel sends `death_signal` when the calling thread ends, even if the process goes on.
[[nodiscard]] pid_t spawn(const program& what, const spawn_options& o);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_SPAWN_H
