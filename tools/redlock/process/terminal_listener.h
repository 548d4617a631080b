// terminal_listener: a process in CMD's group, for a CMD that gets the terminal from its start.
//
// The terminal signals only its foreground group, and CMD's exit status does not show a Ctrl-C
// that CMD has handled. The listener reports such signals, so that the watchdog and a calling
// script still learn of them. It also undoes Ctrl-Z, and returns the terminal if redlock is killed.
//
// It is redlock's child, and so not part of the job. The watchdog cannot take its place, because it
// must survive SIGKILL and SIGSTOP to CMD's group.

#ifndef REDLOCK_TOOLS_TERMINAL_LISTENER_H
#define REDLOCK_TOOLS_TERMINAL_LISTENER_H

#include <sys/types.h>

#include <vector>

#include "process/signals.h"
#include "process/watchdog_channel.h"
#include "redlock/clock.h"

namespace redlock::tool {

// The listener's name in ps(1).
inline constexpr const char* listener_name = "job-terminal";

// redlock owns it. The watchdog, and CMD before its exec, use the copies that they get by fork, one
// process at a time. All calls do nothing if there is no listener.
class terminal_listener {
 public:
  // Forks the listener if may_lend_from_start(). Throws failed(system).
  // REQUIRES: no other thread has been started.
  explicit terminal_listener(signal_queue& signals);
  terminal_listener(const terminal_listener&) = delete;
  terminal_listener& operator=(const terminal_listener&) = delete;
  ~terminal_listener() { close(); }

  // For CMD: if redlock is in the foreground, moves the listener and then the terminal to the
  // caller's process group. Waits for the listener as flush() does.
  [[nodiscard]] bool take_terminal(clock::time_point latest);

  // Readable when receive() has something; -1 without a listener.
  [[nodiscard]] int fd() const noexcept { return channel_.fd(); }

  // The signals to CMD's group that the listener has reported since the last call: SIGINT, SIGQUIT,
  // SIGHUP and SIGWINCH, from any sender. Never blocks.
  [[nodiscard]] std::vector<received_signal> receive();

  // Like receive(), but includes all that were sent so far. Gives up at `latest`, or after 5 s.
  [[nodiscard]] std::vector<received_signal> flush(clock::time_point latest);

  // For redlock: takes each result of waitpid().
  void on_child(pid_t child, int status) noexcept;

  // For redlock: ends the listener, which returns the terminal. receive() then has its last
  // reports.
  void close() noexcept;

 private:
  bool ask(message_kind kind, pid_t group, clock::time_point latest);
  bool read_reports();

  const pid_t lender_;  // redlock's process group
  pid_t id_ = 0;        // 0 once it is reaped
  watchdog_channel channel_;
  std::vector<received_signal> heard_;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_TERMINAL_LISTENER_H
