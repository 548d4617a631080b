// The main thread's event loop while a job runs.

#include "process/supervisor.h"

#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <utility>

#include "exit_code.h"
#include "output/streams.h"

namespace redlock::tool {

supervisor::supervisor(job& what, signal_queue& signals, supervision how)
    : job_(what), signals_(signals), how_(std::move(how)) {}

int supervisor::wait() {
  for (;;) {
    ask();
    take_signals();
    const job_state state = job_.update();
    for (const int signal : state.signals) note(signal);
    if (state.status) return finish(*state.status);
    // Background processes of a script ignore Ctrl-C, so it must come to us again.
    if (state.left_children) terminal_.take_back();
    if (state.stopped_by) {
      on_stop(*state.stopped_by);
      continue;
    }
    auto timeout = state.update_within;
    if (how_.wake_at && !had_to_end_) {
      timeout = std::min(timeout.value_or(clock::duration::max()), *how_.wake_at - clock::now());
    }
    signals_.wait(job_.fd(), had_to_end_ ? -1 : how_.wake, timeout);
  }
}

void supervisor::ask() {
  if (had_to_end_ || !how_.must_end()) return;
  had_to_end_ = true;
  begin_to_end(SIGTERM);
}

void supervisor::take_signals() {
  while (const auto signal = signals_.next()) {
    const int number = signal->number;
    note(number);
    if (how_.signals_end_it && (number == SIGTERM || number == SIGHUP) && is_terminating(number)) {
      begin_to_end(number);
    } else {
      job_.forward(*signal);
    }
  }
}

void supervisor::note(int signal) {
  was_terminated_ = was_terminated_ || signal == SIGTERM;
  was_interrupted_ = was_interrupted_ || signal == SIGINT;
  if (is_suspending(signal)) suspending_.insert(signal);
}

// A suspended CMD under a lock that goes on being renewed would look hung, so it is continued. If a
// signal from the terminal is mistaken for one that we passed on, CMD retries and is stopped again.
void supervisor::on_stop(int signal) {
  const bool by_us = suspending_.erase(signal) != 0;
  const bool is_for_terminal = signal == SIGTTIN || signal == SIGTTOU;
  const bool by_ctrl_z = signal == SIGTSTP && terminal_.is_lent();
  if (!by_us && !by_ctrl_z && !is_for_terminal) return;
  if (!by_us && is_for_terminal && !terminal_.is_absent() && !terminal_.lend(job_.group())) {
    if (is_ending_) return;
    // Stopped for good, it would keep the lock for ever.
    warn("the command wants a terminal, and there is none for it: it is ended");
    begin_to_end(SIGHUP);
    return;
  }
  // We may have been stopped ourselves for long. Whoever must end is told so before it continues.
  ask();
  job_.resume();
}

int supervisor::finish(int status) {
  const bool had_terminal = terminal_.take_back();
  if (!WIFSIGNALED(status) || WTERMSIG(status) != SIGINT) return exit_code_of_child(status);
  if (was_interrupted_) return exit_code::interrupted;
  if (!had_terminal) return exit_code_of_child(status);
  // The terminal sent Ctrl-C to CMD's group instead of ours, and a shell abandons its script only
  // if it gets the signal too.
  ::kill(0, SIGINT);
  return exit_code::interrupted;
}

void supervisor::begin_to_end(int signal) {
  is_ending_ = true;
  job_.end(signal);
}

}  // namespace redlock::tool
