// A process or group id is passed to kill() only while an unreaped child of ours keeps it from
// being reused. All other processes are reached through send_signal().

#include "process/tree_job.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <set>
#include <utility>

#include "exit_code.h"
#include "process/signal_copies.h"

namespace redlock::tool {
namespace {

// Bounds one update, so that a stream of orphans cannot delay the timers.
constexpr int reaps_per_update = 4096;

bool is_stop_request(int signal) {
  return signal == SIGTERM || signal == SIGINT || signal == SIGHUP || signal == SIGQUIT;
}

}  // namespace

tree_job::tree_job(pid_t command, const job_options& options, std::vector<process> strangers)
    : command_(command), options_(options), strangers_(std::move(strangers)) {
  siginfo_t info{};
  if (::waitid(P_PID, static_cast<id_t>(command), &info, WEXITED | WNOHANG | WNOWAIT) != 0) {
    status_ = status_of_exit(exit_code::system);  // its previous parent took the status with it
  }
}

void tree_job::forward(received_signal signal) {
  if (is_terminating(signal.number)) forwarded_.insert(signal.number);
  if (status_) return forward_to_rest(signal.number, 0);
  forward_to_command(signal.number, signal.sender == received_signal::terminal);
}

void tree_job::on_terminal_signal(int signal) {
  if (is_terminating(signal)) forwarded_.insert(signal);
  if (status_) return forward_to_rest(signal, signal);
  if (note_stop_request(signal, true)) signal_group(SIGCONT);
}

void tree_job::resume() { signal_command(SIGCONT, true); }

// Without redlock, the terminal would signal the whole group.
void tree_job::forward_to_command(int signal, bool is_from_terminal) {
  const bool with_group =
      (is_from_terminal || !options_.signal_command_only) && !is_suspending(signal);
  signal_command(signal, with_group);
  if (note_stop_request(signal, with_group)) signal_command(SIGCONT, with_group);
}

// Returns whether the signal asks CMD to end.
bool tree_job::note_stop_request(int signal, bool with_group) {
  if (!is_terminating(signal) || !is_stop_request(signal)) return false;
  stop_request_ = signal;
  group_has_stop_request_ = with_group;
  return true;
}

void tree_job::forward_to_rest(int signal, int group_got) {
  if (is_suspending(signal)) return;
  if (!kill_at_ && (signal == SIGTERM || signal == SIGINT)) {
    // CMD's status would claim success for work that is cut short.
    status_ = status_of_signal(signal);
    return begin_to_end(SIGTERM, group_got);
  }
  if (signal == SIGTERM) {
    // A signal to every process may have ended CMD before it came through redlock.
    const auto sent = std::exchange(terminated_at_, std::nullopt);
    if (sent && clock::now() - *sent <= signal_copy_window) return;
  }
  if (is_terminating(signal) && is_stop_request(signal)) rest_stop_request_ = signal;
  if (!options_.signal_command_only) return signal_all(signal, group_got);
  // The orphans, such as a server that has made itself a daemon, stand in for CMD.
  for (const auto& p : members()) {
    if (p.is_child && (group_got == 0 || p.group != command_)) signal_one(p, signal);
  }
}

// Keeps the first process whose id is known.
void tree_job::note_refusal(int signal, pid_t by) {
  if (is_terminating(signal) && refused_by_.value_or(0) == 0) refused_by_ = by;
}

bool tree_job::signal_one(const process& p, int signal) {
  const delivery outcome = send_signal(p, signal);
  if (outcome == delivery::refused) note_refusal(signal, p.id);
  return outcome == delivery::sent;
}

void tree_job::signal_command(int signal, bool with_group) {
  if (with_group) signal_group(signal);
  const bool needs_its_own = !status_ && (!with_group || ::getpgid(command_) != command_);
  if (needs_its_own && ::kill(command_, signal) != 0) note_refusal(signal, command_);
  if (!with_group || !is_terminating(signal)) return;
  if (const auto member = refusing_member(command_)) note_refusal(signal, *member);
}

void tree_job::end(int signal) {
  if (!kill_at_) begin_to_end(signal, 0);
}

job_state tree_job::update() {
  const auto until_kill = [this] { return std::min(*kill_at_, kill_limit_) - clock::now(); };
  // Killing comes before reaping, because zombies lead to the groups of their living children.
  const bool is_stuck = kill_at_ && until_kill() <= clock::duration::zero() && !kill_all();
  job_state state;
  reap(state);
  const auto is_empty = [this] { return strangers_.empty() ? !has_child() : members().empty(); };
  // A process that is left although SIGKILL has reached none may be hidden in /proc.
  if (is_stuck && !is_empty()) note_refusal(SIGKILL, 0);
  state.refused_by = std::exchange(refused_by_, std::nullopt);
  if (!kill_at_) {
    if (options_.children == child_policy::leave || is_empty()) state.status = final_status();
    return state;
  }
  if (is_empty() || (is_stuck && !waits_for_survivors_)) state.status = final_status();

  // SIGKILL is repeated, less and less often, for processes that were forked during a scan.
  state.update_within = std::clamp<clock::duration>(
      std::chrono::abs(until_kill()), std::chrono::milliseconds{1}, std::chrono::seconds{1});
  return state;
}

bool tree_job::is_stranger(const process& p) const {
  return std::ranges::any_of(strangers_,
                             [&](const process& s) { return s.is(p) || s.group == p.group; });
}

std::vector<process> tree_job::members() const {
  return descendants([this](const process& p) { return is_stranger(p); });
}

// A CMD that traps a signal exits with a status of its choice. After a signal such as SIGUSR1,
// which programs handle and carry on, success counts as a normal exit.
bool tree_job::was_interrupted(int status) const {
  // Servers reload on SIGHUP, which must not cost the children that we are to wait for.
  const bool is_reload = stop_request_ == SIGHUP && options_.children != child_policy::leave;
  if (WIFSIGNALED(status) || (stop_request_ != 0 && !is_reload)) return true;
  const int code = WEXITSTATUS(status);
  return is_stop_request(code - exit_code::signal_base) || (!forwarded_.empty() && code != 0);
}

// Whether an orphan's death can change the job's status. By default, CMD judges the signals that it
// gets, so a service that shuts down in order keeps its status.
bool tree_job::answers_for_orphans() const {
  return options_.children == child_policy::wait_always || (status_ && !kill_at_);
}

// Returns the forwarded signal that cut an orphan's work short, or 0. Other deaths do not count,
// since scripts often kill their own helpers.
int tree_job::signal_that_ended(int status) const {
  const int signal = exit_code_of_child(status) - exit_code::signal_base;
  if (forwarded_.contains(signal)) return signal;
  // A stop request that ended CMD makes us terminate the rest.
  const bool is_ours = kill_at_ && (signal == SIGTERM || signal == SIGKILL);
  if (is_ours && stop_request_ != 0) return stop_request_;
  return WIFEXITED(status) && WEXITSTATUS(status) != 0 ? rest_stop_request_ : 0;
}

std::optional<int> tree_job::final_status() const {
  return status_ == 0 && cut_short_by_ != 0 ? status_of_signal(cut_short_by_) : status_;
}

void tree_job::reap(job_state& state) {
  for (int i = 0; i < reaps_per_update; ++i) {
    int status = 0;
    const pid_t child = ::waitpid(-1, &status, WNOHANG | WUNTRACED);
    if (child <= 0) break;
    const bool is_command = child == command_ && !status_;
    if (WIFSTOPPED(status)) {
      // The children that we wait for may want the terminal as well.
      const bool is_awaited = status_ && !kill_at_ && ::getpgid(child) == command_;
      if (is_command || is_awaited) state.stopped_by = WSTOPSIG(status);
    } else if (is_command) {
      on_command_exit(status);
      state.left_children = !kill_at_;
    } else if (answers_for_orphans() && cut_short_by_ == 0) {
      cut_short_by_ = signal_that_ended(status);
    }
  }
}

void tree_job::on_command_exit(int status) {
  if (!kill_at_) catch_up_();
  status_ = status;
  if (kill_at_) return;
  if (!was_interrupted(status)) {
    if (options_.children == child_policy::wait_always) return;
    forwarded_.clear();  // CMD has judged them
    if (status == 0 || options_.children == child_policy::leave) return;
  }
  if (stop_request_ != 0) {
    return begin_to_end(SIGTERM, group_has_stop_request_ ? stop_request_ : 0);
  }
  // Ctrl-C reaches the group without us while CMD has the terminal.
  const bool by_ctrl_c = exit_code_of_child(status) == exit_code::signal_base + SIGINT;
  begin_to_end(SIGTERM, by_ctrl_c ? SIGINT : 0);
  terminated_at_ = clock::now();
}

bool tree_job::signal_group(int signal) {
  if (command_ == 0 || !has_child(command_)) return false;
  if (::kill(-command_, signal) == 0) return true;
  if (errno == EPERM) note_refusal(signal, 0);
  return false;
}

// Many programs take a second signal as an order to quit without cleaning up. So this spares the
// processes that have already received `group_got` (0: none), and the jobs of nested runs, whose
// own redlock forwards the signal.
void tree_job::signal_all(int signal, int group_got) {
  // The scan comes first, so that it does not find the commands that signal handlers start.
  const auto all =
      descendants([this](const process& p) { return is_stranger(p) || p.name == watchdog_name; });
  const bool group_is_done = group_got == 0 && signal_group(signal);
  for (const auto& p : all) {
    const bool has_it =
        p.group == command_ && (group_is_done || (group_got != 0 && !p.ignores(group_got)));
    if (!has_it) {
      signal_one(p, signal);
    } else if (send_signal(p, 0) == delivery::refused) {
      note_refusal(signal, p.id);
    }
  }
}

void tree_job::begin_to_end(int signal, int group_got) {
  // Longer periods would overflow the clock.
  kill_at_ = clock::now() + std::min<clock::duration>(options_.kill_after, std::chrono::years{100});
  signal_all(signal, group_got);
  signal_all(SIGCONT, 0);
}

// Returns whether it reached a process whose end is worth waiting for.
bool tree_job::kill_all() {
  bool reached = signal_group(SIGKILL);
  std::set<pid_t> groups_done{0, 1, command_, ::getpgrp(), ::getpgid(::getppid())};
  const auto all = members();
  for (const auto& p : all) {
    // A process can outrun a scan by forking, but not a signal to its group.
    if (p.is_child && groups_done.insert(p.group).second && has_child(p.group)) {
      ::kill(-p.group, SIGKILL);
    }
    if (signal_one(p, SIGKILL) && (p.is_child || !p.is_zombie)) reached = true;
  }
  return reached;
}

}  // namespace redlock::tool
