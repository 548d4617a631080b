// The only way in which the C++ tests and benchmarks send a signal to another process.

#ifndef REDLOCK_SUPPORT_SIGNALS_H
#define REDLOCK_SUPPORT_SIGNALS_H

#include <sys/wait.h>

#include <cerrno>
#include <csignal>

namespace redlock::live {

// Like kill(), but only for a child of this process that has not been reaped. Fails with EINVAL for
// a pid below 2, which would mean init, a group or every process, and with ECHILD for a stranger.
inline int send_signal(pid_t child, int signal) noexcept {
  if (child < 2) {
    errno = EINVAL;
    return -1;
  }
  siginfo_t ignored{};
  if (::waitid(P_PID, static_cast<id_t>(child), &ignored, WEXITED | WNOHANG | WNOWAIT) != 0)
    return -1;
  return ::kill(child, signal);
}

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_SIGNALS_H
