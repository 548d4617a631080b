// The signals that the tool takes as messages instead of dying of them.

#ifndef REDLOCK_TOOLS_SIGNALS_H
#define REDLOCK_TOOLS_SIGNALS_H

#include <sys/types.h>

#include <array>
#include <chrono>
#include <csignal>
#include <functional>
#include <optional>
#include <utility>

#include "process/descriptor.h"

namespace redlock::tool {

// No thread blocks these, since a crash would then skip the handler of a sanitizer or a preloaded
// crash reporter.
inline constexpr std::array fault_signals{SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGTRAP, SIGSYS};

[[nodiscard]] inline sigset_t all_signals_but_faults() noexcept {
  sigset_t all;
  sigfillset(&all);
  for (const int fault : fault_signals) sigdelset(&all, fault);
  return all;
}

// The tool may have been started with them blocked. Call this before any thread is started.
void unblock_fault_signals() noexcept;

struct received_signal {
  int number = 0;
  static constexpr pid_t terminal = -1;
  pid_t sender = 0;  // 0 for a process outside our PID namespace
};

// From its construction on, all catchable signals are read here, by the one thread that asks.
// Crashes still kill the tool, including abort(). SIGPIPE is dropped, and so are the terminal's
// stop signals: a tool that is suspended renews no lock and stops no server, and one that dies of a
// closed pipe cleans up nothing.
//
// The terminal's SIGINT and SIGQUIT are also dropped if they were ignored at the start, as in the
// background job of a script.
//
// REQUIRES: made on the main thread before any other thread is started, once per process.
class signal_queue {
 public:
  signal_queue();

  // Readable when next() has something.
  [[nodiscard]] int fd() const noexcept { return fd_.fd(); }

  // The next signal that arrived, other than SIGCHLD. Never blocks.
  [[nodiscard]] std::optional<received_signal> next();

  // Like next(), but drops no signal and calls no callback.
  [[nodiscard]] std::optional<received_signal> next_unfiltered();

  // True if next() has dropped a SIGTTIN or SIGTTOU since the last call, which means that a process
  // of our group has used the terminal from the background.
  [[nodiscard]] bool take_terminal_demand() { return std::exchange(has_terminal_demand_, false); }

  // True if next() has dropped the terminal's SIGTSTP since the last call.
  [[nodiscard]] bool take_ctrl_z() { return std::exchange(has_ctrl_z_, false); }

  // Like next(), but discards the signals for which is_terminating() is false.
  [[nodiscard]] std::optional<int> next_terminating();

  // next() calls `notify` for each SIGCHLD. An empty function turns that off.
  void on_child(std::function<void()> notify) { on_child_ = std::move(notify); }

  // Waits until a signal arrives, `other` (if not -1) is readable, or the time is over.
  void wait(int other, std::optional<std::chrono::nanoseconds> at_most) const {
    wait(other, -1, at_most);
  }
  void wait(int other, int another, std::optional<std::chrono::nanoseconds> at_most) const;

 private:
  descriptor fd_;
  std::function<void()> on_child_;
  bool has_terminal_demand_ = false;
  bool has_ctrl_z_ = false;
};

// Whether the disposition of `signal` is to ignore it.
[[nodiscard]] bool is_ignored(int signal) noexcept;

// Whether the tool was started with `signal` ignored, as by nohup(1), and passes that on to its
// children. Never true for SIGINT and SIGQUIT, which a shell ignores for its background jobs, nor
// for SIGTERM, SIGPIPE and the signals that do not terminate. Async-signal-safe.
[[nodiscard]] bool stays_ignored(int signal) noexcept;

// Whether `signal` would end a child that has no handler for it.
[[nodiscard]] bool is_terminating(int signal) noexcept;

// Whether a terminating signal other than SIGPIPE has arrived, and no signal_queue has read it.
[[nodiscard]] bool is_termination_pending() noexcept;

// Whether `signal` is SIGTSTP, SIGTTIN or SIGTTOU.
[[nodiscard]] bool is_suspending(int signal) noexcept;

// Sends `signal` to the other processes of our group, as the terminal would. Another redlock among
// them takes it for the terminal's. REQUIRES: a signal_queue exists.
void relay_to_own_group(int signal) noexcept;

// Ends the process by SIGINT, which tells a shell to abandon its script. Returns only in PID 1.
void die_of_interrupt() noexcept;

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_SIGNALS_H
