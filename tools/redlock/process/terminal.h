// terminal: lends the controlling terminal to CMD, which runs in a process group of its own.
//
// An interactive CMD takes the terminal at its start (terminal_listener.h). Otherwise the terminal
// stays ours, and its Ctrl-C comes to us and is passed on, until CMD wants to read from it or to
// change its modes: then the kernel stops CMD, and we lend it. So CMD gets each signal once, a
// pager behind us in a pipe keeps its terminal, and CMD may be an editor all the same.
//
// CMD cannot simply share the caller's process group, as under flock(1). Its `kill 0` would end the
// caller, and it would get each signal to the group twice. The job could also be signalled only
// process by process, and one that keeps forking would outrun that scan.

#ifndef REDLOCK_TOOLS_TERMINAL_H
#define REDLOCK_TOOLS_TERMINAL_H

#include <sys/types.h>
#include <termios.h>

#include <cstdint>
#include <optional>

#include "process/descriptor.h"
#include "redlock/clock.h"

namespace redlock::tool {

// Whether CMD should get the terminal at its start, provided that we are in the foreground by then.
[[nodiscard]] bool may_lend_from_start();

// Makes `to` the foreground group if `from` is that now. REQUIRES: SIGTTOU is blocked.
bool pass_terminal(int tty, pid_t from, pid_t to) noexcept;

// Decides when our own process group must be continued after Ctrl-Z. A program that handles that
// key stops itself later, and only its parent is told. So the group is polled for 10 s.
class ctrl_z_undo {
 public:
  // True if SIGCONT is needed now. `was_pressed`: Ctrl-Z has come since the last call.
  [[nodiscard]] bool is_due(bool was_pressed);
  // The longest time until the next call, if one is needed.
  [[nodiscard]] std::optional<clock::duration> next_scan() const;

 private:
  clock::time_point until_;
};

enum class lending : std::uint8_t {
  done,
  in_background,  // we are still there, but a shell's `fg` may change that
  impossible,     // there is no terminal, or nobody could bring us to the foreground
};

// REQUIRES: SIGTTIN, SIGTTOU and SIGCONT are blocked in every thread (signal_queue).
class terminal {
 public:
  terminal();
  terminal(const terminal&) = delete;
  terminal& operator=(const terminal&) = delete;
  ~terminal() { take_back(); }

  // Makes `group` the one that the terminal serves. In the background, if `may_stop` is set, this
  // process first stops until it is continued, as if it had used the terminal itself.
  [[nodiscard]] lending lend(pid_t group, bool may_stop);

  // Records that `group` has taken the terminal from us.
  void note_lent(pid_t group);

  // True if the group that we lent the terminal to still had it, or a group that has since ended.
  bool take_back() noexcept;

  // True if the terminal's modes differ from those that it had before it was lent.
  [[nodiscard]] bool has_other_modes() const noexcept;

  // Returns to those modes, if we are in the foreground.
  void restore_modes() const noexcept;

  // True if this process has no controlling terminal.
  [[nodiscard]] bool is_absent();

  [[nodiscard]] bool is_lent() const noexcept { return lent_to_ != 0; }

 private:
  bool open();
  [[nodiscard]] bool is_foreground() const noexcept;
  void save_modes() noexcept;

  descriptor tty_;
  pid_t lent_to_ = 0;
  bool was_lent_ = false;
  std::optional<termios> modes_;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_TERMINAL_H
