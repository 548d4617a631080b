// terminal: lends the controlling terminal to CMD, which runs in a process group of its own.
//
// An interactive CMD takes the terminal at its start (terminal_listener.h). Otherwise the terminal
// stays ours, and its Ctrl-C comes to us and is passed on, until CMD wants to read from it or to
// change its modes: then the kernel stops CMD, and we lend it. So CMD gets each signal once, a
// pager behind us in a pipe keeps its terminal, and CMD may be an editor all the same.

#ifndef REDLOCK_TOOLS_TERMINAL_H
#define REDLOCK_TOOLS_TERMINAL_H

#include <sys/types.h>

#include "process/descriptor.h"

namespace redlock::tool {

// Whether CMD should get the terminal at its start, provided that we are in the foreground by then.
[[nodiscard]] bool may_lend_from_start();

// Makes `to` the foreground group if `from` is that now. REQUIRES: SIGTTOU is blocked.
bool pass_terminal(int tty, pid_t from, pid_t to) noexcept;

// REQUIRES: SIGTTIN and SIGTTOU are blocked in every thread (signal_queue).
class terminal {
 public:
  terminal() = default;
  terminal(const terminal&) = delete;
  terminal& operator=(const terminal&) = delete;
  ~terminal() { take_back(); }

  // Makes `group` the one that the terminal serves, once we are it: until somebody (a shell's `fg`)
  // brings us to the foreground, this process is stopped, as if it had used the terminal itself.
  // False if nobody can, or there is no terminal.
  bool lend(pid_t group);

  // Records that `group` has taken the terminal from us.
  void note_lent(pid_t group);

  // True if the group that we lent the terminal to still had it, or a group that has since ended.
  bool take_back() noexcept;

  // True if this process has no controlling terminal.
  [[nodiscard]] bool is_absent();

  [[nodiscard]] bool is_lent() const noexcept { return lent_to_ != 0; }

 private:
  bool open();

  descriptor tty_;
  pid_t lent_to_ = 0;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_TERMINAL_H
