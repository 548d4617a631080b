// The main thread's event loop while a job runs.

#include "process/supervisor.h"

#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <utility>

#include "exit_code.h"
#include "output/streams.h"

namespace redlock::tool {
namespace {

bool is_parent_outside() noexcept { return ::getpgid(::getppid()) != ::getpgrp(); }

}  // namespace

supervisor::supervisor(job& what, signal_queue& signals, supervision how)
    : job_(what), signals_(signals), how_(std::move(how)) {}

int supervisor::wait() {
  for (;;) {
    ask();
    take_signals();
    const job_state state = job_.update();
    for (const int signal : state.signals) note(signal);
    if (state.lent_to != 0) {
      terminal_.note_lent(state.lent_to);
      has_listener_ = true;
    }
    if (state.refused_by) report_refusal(*state.refused_by);
    if (state.status) return finish(*state.status, state.overheard);
    relay(state.overheard);
    if (has_listener_ && signals_.take_terminal_demand()) yield_terminal();
    // Background processes of a script ignore Ctrl-C, so it must come to us again.
    if (state.left_children && terminal_.take_back()) had_left_terminal_ = true;
    if (state.stopped_by) {
      on_stop(*state.stopped_by);
      continue;
    }
    undo_ctrl_z();
    auto timeout = state.update_within;
    const auto wake_within = [&timeout](clock::duration t) {
      timeout = std::min(timeout.value_or(t), t);
    };
    if (how_.wake_at && !had_to_end()) wake_within(*how_.wake_at - clock::now());
    if (const auto scan = ctrl_z_.next_scan()) wake_within(*scan);
    signals_.wait(job_.fd(), had_to_end() ? -1 : how_.wake, timeout);
  }
}

void supervisor::ask() {
  if (had_to_end()) return;
  reason_ = how_.why_end();
  if (!had_to_end()) return;
  may_hide_reason_ = terminal_.has_other_modes();
  warn(reason_);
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
  if (is_terminating(signal)) refused_by_.reset();
  if (is_suspending(signal)) suspending_.insert(signal);
}

// A calling script would have got the terminal's signals if we had not lent it.
void supervisor::relay(const std::vector<received_signal>& overheard) {
  for (const auto& signal : overheard) {
    group_got_sigint_ = group_got_sigint_ || signal.number == SIGINT;
    if (signal.sender != received_signal::terminal) continue;
    note(signal.number);
    relay_to_own_group(signal.number);
  }
}

// Another process of our group was stopped for using the terminal, which CMD may not even need. If
// our parent has stopped with it, the user's shell takes the terminal, and we must not compete.
void supervisor::yield_terminal() {
  if (is_parent_outside() && terminal_.take_back()) relay_to_own_group(SIGCONT);
}

// Ctrl-Z stops the rest of our pipeline, but not us. So a shell that has started us shows no prompt
// for `fg`, and CMD would block on the pipe. A parent in our group stops too, which gives a prompt.
void supervisor::undo_ctrl_z() {
  if (ctrl_z_.is_due(signals_.take_ctrl_z() && is_parent_outside())) relay_to_own_group(SIGCONT);
}

// A suspended CMD under a lock that goes on being renewed would look hung, so it is continued. If a
// signal from the terminal is mistaken for one that we passed on, CMD retries and is stopped again.
void supervisor::on_stop(int signal) {
  const bool by_us = suspending_.erase(signal) != 0;
  const bool is_for_terminal = signal == SIGTTIN || signal == SIGTTOU;
  // An editor reads its suspend key itself, and nano then sends SIGSTOP.
  const bool by_ctrl_z = (signal == SIGTSTP || signal == SIGSTOP) && terminal_.is_lent();
  if (!by_us && !by_ctrl_z && !is_for_terminal) return;
  if (!by_us && is_for_terminal && !terminal_.is_absent() && !may_get_terminal()) {
    if (is_ending_) return;
    // Stopped for good, it would keep the lock for ever.
    warn("the command wants a terminal, and there is none for it: it is ended");
    begin_to_end(SIGHUP);
    return;
  }
  // We may have been stopped ourselves for long. Whoever must end is told so before it continues.
  ask();
  take_signals();
  job_.resume();
}

// True if the job has the terminal now, or should be continued so that it asks again. After SIGTERM
// we no longer stop for `fg`, since timeout(1) and `kill %1` continue us only once.
bool supervisor::may_get_terminal() {
  const lending outcome = terminal_.lend(job_.group(), !was_terminated_);
  if (outcome != lending::in_background) return outcome == lending::done;
  // The first stop that is reported after SIGTERM may have come before it.
  return !was_terminated_ || !std::exchange(has_stopped_since_sigterm_, true);
}

void supervisor::report_refusal(pid_t process) {
  if (std::exchange(refused_by_, process) == process) return;
  warn(fmt::format("cannot signal {}: not permitted, so the job may still be running",
                   process == 0 ? "a process" : fmt::format("process {}", process)));
}

int supervisor::finish(int status, const std::vector<received_signal>& overheard) {
  // The terminal returns before the listener ends, so that no Ctrl-C is missed.
  const bool had_terminal = terminal_.take_back();
  // A shell repairs the modes after a job that a signal has killed, but we exit normally.
  if ((had_terminal || had_left_terminal_) && (is_ending_ || status != 0))
    terminal_.restore_modes();
  // A full-screen program has taken the reason with it when it closed its screen.
  if (had_terminal && may_hide_reason_ && ::isatty(STDERR_FILENO) != 0) warn(reason_);
  relay(overheard);
  relay(job_.stop_listening());
  if (!WIFSIGNALED(status) || WTERMSIG(status) != SIGINT) return exit_code_of_child(status);
  if (was_interrupted_) return exit_code::interrupted;
  if (!had_terminal || (has_listener_ && !group_got_sigint_)) return exit_code_of_child(status);
  // The terminal, or a CMD that reads keys itself, sent Ctrl-C to CMD's group instead of ours, and
  // a shell abandons its script only if it gets the signal too.
  relay_to_own_group(SIGINT);
  return exit_code::interrupted;
}

void supervisor::begin_to_end(int signal) {
  is_ending_ = true;
  refused_by_.reset();
  job_.end(signal);
}

}  // namespace redlock::tool
