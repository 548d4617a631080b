// supervisor: waits for a job, passes signals on to it, lends it the terminal, and decides when it
// must end. Knows neither locks nor servers.

#ifndef REDLOCK_TOOLS_SUPERVISOR_H
#define REDLOCK_TOOLS_SUPERVISOR_H

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "process/job.h"
#include "process/signals.h"
#include "process/terminal.h"
#include "redlock/clock.h"

namespace redlock::tool {

struct supervision {
  // Readable when why_end may have a reason; -1: nothing to wait for.
  int wake = -1;
  // A time at which it has one.
  std::optional<clock::time_point> wake_at = {};
  // Asked until it returns a reason. That is then printed, and the job is ended.
  std::function<std::string()> why_end = [] { return std::string(); };
  // Whether SIGTERM and SIGHUP end the job, instead of only being passed on.
  bool signals_end_it = false;
};

// Not thread-safe; the main thread's.
class supervisor {
 public:
  supervisor(job& what, signal_queue& signals, supervision how);

  // Waits until the job is over, takes the terminal back, and returns the job's exit code. That is
  // exit_code::interrupted if CMD died of a SIGINT from us or from the terminal.
  int wait();

  // Whether we were sent SIGTERM, which was passed on.
  [[nodiscard]] bool was_terminated() const noexcept { return was_terminated_; }

  // Whether why_end gave a reason before the job's end was seen.
  [[nodiscard]] bool had_to_end() const noexcept { return !reason_.empty(); }

 private:
  void ask();
  void take_signals();
  void note(int signal);
  void relay(const std::vector<received_signal>& overheard);
  void yield_terminal();
  void undo_ctrl_z();
  void on_stop(int signal);
  [[nodiscard]] bool may_get_terminal();
  void report_refusal(pid_t process);
  int finish(int status, const std::vector<received_signal>& overheard);
  void begin_to_end(int signal);

  job& job_;
  signal_queue& signals_;
  const supervision how_;
  terminal terminal_;
  ctrl_z_undo ctrl_z_;
  std::string reason_;              // from why_end
  bool may_hide_reason_ = false;    // CMD had changed the terminal's modes, as an editor does
  bool had_left_terminal_ = false;  // CMD has exited with the terminal, and the job has gone on
  std::set<int> suspending_;  // the suspending signals that were passed on and have not stopped CMD
  bool has_listener_ = false;      // CMD got the terminal at its start
  bool group_got_sigint_ = false;  // as the listener has reported, from any sender
  bool was_interrupted_ = false;
  bool was_terminated_ = false;
  bool has_stopped_since_sigterm_ = false;  // for the terminal, in the background
  bool is_ending_ = false;
  std::optional<pid_t> refused_by_;  // as last reported, unless a new signal has been sent since
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_SUPERVISOR_H
